import { afterAll, beforeAll } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { Admin } from "./addon-fixture/index.ts";
import { adoptionCases } from "./adoption.case.ts";
import { droppedValuesCases } from "./dropped-values.case.ts";
import { kubectlParityCases } from "./kubectl-parity.case.ts";
import { realStateCases } from "./real-state.case.ts";

describeWithControlPlane("adoptions and upgrades", (plane) => {
  let admin: Admin;
  beforeAll(async () => {
    admin = await Admin.of(plane());
  });
  afterAll(() => admin.close());

  for (const cases of [droppedValuesCases, adoptionCases, kubectlParityCases, realStateCases])
    cases(plane, () => admin);
});
