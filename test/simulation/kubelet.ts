import type { Live } from "../integration/addon-fixture/admin.ts";
import { isSubject } from "./effects.ts";
import type { Machine } from "./machine/machine.ts";

type Report = (object: Live, status: object) => Promise<void>;

/** In the past for the virtual clock and for the real one. Otherwise a TTL of 0 would not have expired. */
const AT = "2025-01-01T00:00:00Z";
const condition = (type: string, reason: string, status = "True") => ({
  type,
  status,
  reason,
  message: reason,
  lastTransitionTime: AT,
});

/**
 * Reports the status of workloads, and binds PersistentVolumeClaims. The image tag determines a workload's
 * outcome.
 */
export class Kubelet {
  readonly #machine: Machine;
  readonly #report: Report;
  /** For each workload's uid, the last `metadata.generation` whose rollout this kubelet has started. */
  readonly #started: Map<string, number> = new Map();
  /** The uids of the Deployments that have ready Pods. */
  readonly #serving: Set<string> = new Set();
  #running = 0;

  constructor(machine: Machine, report: Report) {
    this.#machine = machine;
    this.#report = report;
  }

  /** Whether a workload of an add-on under test is about to change its status. */
  get isBusy(): boolean {
    return this.#running > 0;
  }

  observe(object: Live, isDeleted: boolean): void {
    const { uid, generation } = object.metadata;
    if (!isDeleted && object.status?.phase === "Pending") void this.#report(object, { phase: "Bound" });
    if (isDeleted) this.#started.delete(uid);
    if (isDeleted || object.spec?.template === undefined || this.#started.get(uid) === generation) return;
    if (object.kind === "Job" && this.#started.has(uid)) return;
    this.#started.set(uid, generation);
    // The charts' StatefulSets have no replicas.
    if (object.kind === "StatefulSet")
      return void this.#report(object, { observedGeneration: generation, replicas: 0 });
    const tag = object.spec.template.spec.containers[0].image.split(":")[1];
    const weight = isSubject(object) ? 1 : 0;
    this.#running += weight;
    void (object.kind === "Job" ? this.#runJob(object, tag) : this.#rollOut(object, tag)).then(() => {
      this.#running -= weight;
    });
  }

  /** Lets a stuck rollout finish, as if its missing image had been pushed. */
  async pushImage(deployment: Live): Promise<void> {
    await this.#rollOut(deployment, "pushed");
  }

  async #rollOut(deployment: Live, tag: string): Promise<void> {
    const { uid, generation } = deployment.metadata;
    await this.#machine.sleep(400);
    if (this.#started.get(uid) !== generation) return;
    const { replicas } = deployment.spec;
    const isStuck = tag === "missing";
    if (!isStuck) this.#serving.add(uid);
    // Simulate a stuck rolling update: 25% of the new Pods have started (rounded up), and 25% of the old Pods have stopped
    // (rounded down).
    const old = isStuck && this.#serving.has(uid) ? replicas - Math.floor(replicas / 4) : 0;
    const total = old > 0 ? replicas + Math.ceil(replicas / 4) : replicas;
    const ready = isStuck ? old : replicas;
    await this.#report(deployment, {
      observedGeneration: generation,
      replicas: total,
      updatedReplicas: total - old,
      unavailableReplicas: total - ready,
      readyReplicas: ready,
      availableReplicas: ready,
      conditions: [
        condition("Available", "MinimumReplicas", ready > 0 ? "True" : "False"),
        condition("Progressing", isStuck ? "ReplicaSetUpdated" : "NewReplicaSetAvailable"),
      ],
    });
  }

  async #runJob(job: Live, tag: string): Promise<void> {
    // Report a hanging or slow hook Job as active. The Pod of a hanging hook never becomes ready.
    if (tag === "hangs" || tag === "slow")
      await this.#report(job, { startTime: AT, active: 1, ready: tag === "slow" ? 1 : 0 });
    if (tag === "hangs") return;
    await this.#machine.sleep({ slow: 25_000, long: 6_000 }[tag] ?? 600);
    const ended = { startTime: AT, active: 0, ready: 0 };
    const all = (reason: string, ...types: string[]) => types.map((type) => condition(type, reason));
    await this.#report(
      job,
      tag === "fails"
        ? { ...ended, failed: 1, conditions: all("BackoffLimitExceeded", "FailureTarget", "Failed") }
        : {
            ...ended,
            succeeded: 1,
            completionTime: AT,
            conditions: all("CompletionsReached", "SuccessCriteriaMet", "Complete"),
          },
    );
  }
}
