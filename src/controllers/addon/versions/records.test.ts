import { expect, it } from "vitest";
import { EMPTY_CONTROL } from "../state/control.ts";
import { AddonRecords, type RecordsPorts } from "./records.ts";

it("a renamed add-on has the rejected and resumed versions of its former name, unless it lists them itself", async () => {
  const healthy = new Map([["pg/", { version: "v", revision: 1, formerNames: ["db/"] }]]);
  const records = new AddonRecords({ healthy } as unknown as RecordsPorts);
  const rejected = new Map([
    ["db/", { rejected: ["barred", "resumed", "resumed later"], barred: ["barred", "resumed later"] }],
    ["pg/", { rejected: ["resumed later"] }],
  ]);

  await records.load({ ...EMPTY_CONTROL, rejected });

  expect(records.recordOf("pg/", false)).toMatchObject({ rejected: ["barred"], resumed: ["resumed", "resumed later"] });
});
