import { afterAll, beforeAll, describe } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { Admin } from "../integration/addon-fixture/index.ts";
import { installNodeCrds } from "../integration/sriov-nodes/cluster.ts";
import { addon } from "./controllers/addon.ts";
import { controllerCases } from "./controllers/cases.ts";
import { sriovConfig } from "./controllers/sriov-config.ts";
import { sriovNodeControllers } from "./controllers/sriov-nodes.ts";
import { tiny } from "./controllers/tiny.ts";

describeWithControlPlane(
  "every controller",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await Admin.of(plane());
      await installNodeCrds(plane());
      // Create the default ServiceAccount, which the add-on controller waits for. This control plane has no
      // kube-controller-manager to create it.
      const metadata = { name: "default", namespace: "kube-system" };
      await admin.create("/api/v1/namespaces/kube-system/serviceaccounts", {
        apiVersion: "v1",
        kind: "ServiceAccount",
        metadata,
      });
    });
    afterAll(() => admin.close());

    for (const subject of [tiny, sriovConfig, addon, ...sriovNodeControllers]) {
      describe(subject.name, () => controllerCases(subject, { plane, admin: () => admin }));
    }
  },
  { controllerManager: false },
);
