import { afterAll, beforeAll } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { Admin } from "./addon-bed/index.ts";
import { droppedValuesCases } from "./dropped-values.case.ts";

describeWithControlPlane("adoptions and upgrades", (plane) => {
  let admin: Admin;
  beforeAll(async () => {
    admin = await Admin.of(plane());
  });
  afterAll(() => admin.close());

  droppedValuesCases(plane, () => admin);
});
