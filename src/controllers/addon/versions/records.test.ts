import { expect, it } from "vitest";
import { EMPTY_CONTROL } from "../state/control.ts";
import { AddonRecords, type RecordsPorts } from "./records.ts";

const rejected = new Map([
  ["db/", { rejected: ["barred", "resumed", "resumed later"], barred: ["barred", "resumed later"], versions: ["v"] }],
  ["pg/", { rejected: ["resumed later"] }],
]);

async function recordsWith(healthy = new Map()) {
  const records = new AddonRecords({ healthy } as unknown as RecordsPorts);
  await records.load({ ...EMPTY_CONTROL, rejected });
  return records;
}

it("a version is rejected or resumed whichever name lists it, and resumed if the lists disagree", async () => {
  const records = await recordsWith();

  for (const addon of ["db/", "pg/", "new/"])
    expect(records.recordOf(addon, false)).toMatchObject({
      rejected: ["barred"],
      resumed: ["resumed", "resumed later"],
    });
});

it("a rejected version counts as recovered if it is healthy under another name", async () => {
  const records = await recordsWith(new Map([["new/", { version: "v", revision: 1 }]]));

  expect(records.recoveries).toEqual([["db/", "v"]]);
});
