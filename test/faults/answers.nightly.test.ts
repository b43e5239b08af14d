import { afterAll, beforeAll } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { answerCases, type ProxiedFixture } from "./answers.case.ts";
import { type Admin, adminOf, startKeelson } from "./fixture/index.ts";
import { permissionCases } from "./permissions.case.ts";
import { startUpCases } from "./start-up.case.ts";
import { watchCases } from "./watches.case.ts";

describeWithControlPlane(
  "an API server whose responses fail",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await adminOf(plane());
    });
    afterAll(() => admin?.close());
    const fixture: ProxiedFixture = {
      admin: () => admin,
      proxy: () => plane().startFaultProxy(),
      start: (context, through, { user = "keelson", ...options }) =>
        startKeelson(context, { kubeconfig: plane().kubeconfigThrough(through, user), ...options }),
      writes: async () => {
        const answers = new Map<string, string[]>();
        for (const { verb, resource, name, namespace, code } of await plane().requests({ user: "keelson" })) {
          if (resource !== "configmaps" || !["create", "patch", "delete"].includes(verb)) continue;
          // Identify a create by its namespace, because a POST has no object name in its path. Each object has its own
          // namespace.
          const key = verb === "create" ? namespace : name;
          answers.set(key, [...(answers.get(key) ?? []), `${verb} ${code}`]);
        }
        return answers;
      },
    };
    answerCases(fixture);
    permissionCases(fixture);
    watchCases(fixture);
    startUpCases(fixture);
  },
  { controllerManager: false, auditLog: true },
);
