import { afterAll, beforeAll } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { directoryCases, hostileCases, type LocalBed } from "./directory.case.ts";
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
    const bed: LocalBed = {
      admin: () => admin,
      start: (context, options) => startKeelson(context, { kubeconfig: plane().kubeconfigFor("keelson"), ...options }),
      deleted: async (set) => {
        const requests = await plane().requests({ user: "keelson" });
        return requests
          .filter(({ verb, resource, name }) => verb === "delete" && resource === "configmaps" && name.startsWith(set))
          .map(({ name }) => name);
      },
    };
    directoryCases(bed);
    hostileCases(bed);
    machineCases(bed);
  },
  { controllerManager: false, auditLog: true },
);
