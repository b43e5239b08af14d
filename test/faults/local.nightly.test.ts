import { afterAll, beforeAll } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { directoryCases, hostileCases, type LocalFixture } from "./directory.case.ts";
import { type Admin, adminOf, startKeelson } from "./fixture/index.ts";
import { machineCases } from "./machine.case.ts";

describeWithControlPlane(
  "faults of the directory and of the machine",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await adminOf(plane());
    });
    afterAll(() => admin?.close());
    const fixture: LocalFixture = {
      admin: () => admin,
      start: (context, options) => startKeelson(context, { kubeconfig: plane().kubeconfigFor("keelson"), ...options }),
      deleted: async (set) => {
        const requests = await plane().requests({ user: "keelson" });
        return requests
          .filter(({ verb, resource, name }) => verb === "delete" && resource === "configmaps" && name.startsWith(set))
          .map(({ name }) => name);
      },
    };
    directoryCases(fixture);
    hostileCases(fixture);
    machineCases(fixture);
  },
  { controllerManager: false, auditLog: true },
);
