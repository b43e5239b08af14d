import { eventually } from "../../control-plane/index.ts";
import { PATIENT, startWebhook } from "../fixture/index.ts";
import { type Disruption, type DisruptionFixture, untilFollowed, untilMet, untilPruned } from "./disruption.ts";

const WEBHOOKS = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations";

/** Faults of the control plane. */
export const clusterDisruptions: readonly Disruption[] = [
  {
    kind: "API server",
    what: "it is killed",
    begin: async (fixture) => {
      await fixture.plane.stopApiServer("SIGKILL");
      await allMet(fixture);
      return () => fixture.plane.startApiServer();
    },
  },
  {
    kind: "API server",
    what: "it hangs, with its connections open",
    begin: async (fixture) => {
      fixture.plane.signalApiServer("SIGSTOP");
      await allMet(fixture);
      return async () => fixture.plane.signalApiServer("SIGCONT");
    },
  },
  {
    kind: "etcd",
    what: "it is killed",
    begin: async (fixture) => {
      await fixture.plane.stopEtcd("SIGKILL");
      await allMet(fixture);
      return () => fixture.plane.startEtcd();
    },
  },
  {
    kind: "etcd",
    what: "it is restored from an older backup",
    begin: async ({ plane, subjects }) => {
      plane.copyEtcd();
      // Make changes after the backup, so that the restore loses them.
      for (const { declared } of subjects) {
        await declared.change();
        await declared.disturb();
      }
      await Promise.all(subjects.map(untilFollowed));
      return async () => {
        await plane.restoreEtcd();
        // An object that was pruned after the backup is back, and in no inventory.
        await Promise.all(subjects.map(untilPruned));
      };
    },
  },
  {
    kind: "webhooks",
    what: "one rejects all of their writes",
    begin: async ({ admin, subjects }) => {
      const webhook = await startWebhook("disrupted", "deny", { user: "keelson" });
      await admin.create(WEBHOOKS, webhook.configuration);
      for (const { name, declared } of subjects) {
        const before = webhook.asked;
        const isRefused = async (): Promise<boolean> => {
          // Cause new drift on each attempt, because the API server takes a moment to start calling a new webhook.
          await declared.disturb();
          return webhook.asked > before;
        };
        await eventually(`a write of ${name} is rejected`, isRefused, { ...PATIENT, intervalMs: 250 });
      }
      return async () => {
        await admin.delete(`${WEBHOOKS}/disrupted.faults.dev`);
        await webhook.stop();
      };
    },
  },
];

async function allMet({ subjects }: DisruptionFixture): Promise<void> {
  await Promise.all(subjects.map((subject) => untilMet(subject, () => subject.proxy.requests().length)));
}
