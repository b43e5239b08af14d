import { throwIfAborted, withTimeout } from "../../../base/async/index.ts";
import { KeelsonError } from "../../../base/errors/index.ts";
import type { KubeObject } from "../../../kubernetes/object/index.ts";
import { jobFacts, podFacts } from "../../../kubernetes/readiness/index.ts";
import type { ObjectFacts } from "../judge/facts.ts";
import type { DesiredRow } from "./addon-rows.ts";
import type { HealthPorts } from "./ports.ts";
import { JOBS, podsOf } from "./workload-pods.ts";

type Jobs = NonNullable<ObjectFacts["jobs"]>;

interface Reading {
  /** The CronJob's resourceVersion when the read began. */
  readonly resourceVersion: string | undefined;
  /** Monotonic milliseconds. */
  readonly at: number;
  readonly jobs?: Jobs;
  readonly error?: KeelsonError;
}

const WITHIN_MS = 10_000;
/** A Job whose Pod has not started after this time cannot start, for example because of a quota. */
const STARTS_WITHIN_MS = 60_000;

/** Reads the Jobs of CronJobs, also those that a user has created from one. It opens no watch, and reads only on request. */
export class JobReader {
  readonly #ports: Pick<HealthPorts, "client" | "clock" | "signal">;
  readonly #readings: Map<string, Reading> = new Map();

  constructor(ports: Pick<HealthPorts, "client" | "clock" | "signal">) {
    this.#ports = ports;
  }

  /** The milliseconds until a read is due: at once if the CronJob has changed, and otherwise after `maxAgeMs`. */
  dueInMs({ key, live }: DesiredRow, maxAgeMs: number): number {
    const last = this.#readings.get(key);
    if (last === undefined || last.resourceVersion !== live?.resourceVersion) return 0;
    return last.at + (last.error ? STARTS_WITHIN_MS : maxAgeMs) - this.#ports.clock.monotonic();
  }

  /** The Jobs as last read, unless the CronJob has changed since. None if they may not be listed. */
  current({ key, live }: DesiredRow): Jobs | undefined {
    const last = this.#readings.get(key);
    if (last?.resourceVersion !== live?.resourceVersion) return undefined;
    return last?.error?.code === "Forbidden" ? [] : last?.jobs;
  }

  errorOf({ key }: DesiredRow): KeelsonError | undefined {
    return this.#readings.get(key)?.error;
  }

  retain(isKept: (key: string) => boolean): void {
    for (const key of this.#readings.keys()) if (!isKept(key)) this.#readings.delete(key);
  }

  async read({ key, live, desired }: DesiredRow): Promise<void> {
    const { client, clock } = this.#ports;
    const signal = withTimeout(this.#ports.signal, WITHIN_MS);
    const reading = { resourceVersion: live?.resourceVersion, at: clock.monotonic() };
    try {
      const own: KubeObject[] = [];
      for await (const { objects } of client.list(JOBS, { namespace: desired.ref.namespace, signal, once: true }))
        own.push(...objects.filter(({ metadata }) => metadata.ownerReferences?.some(({ uid }) => uid === live?.uid)));
      const jobs: Jobs[number][] = [];
      for (const job of own) jobs.push({ ...jobFacts(job), cannotStart: await this.#cannotStart(job, signal) });
      this.#readings.set(key, { ...reading, jobs });
    } catch (error) {
      throwIfAborted(this.#ports.signal);
      if (!(error instanceof KeelsonError)) throw error;
      this.#readings.set(key, { ...reading, error });
    }
  }

  async #cannotStart(job: KubeObject, signal: AbortSignal): Promise<boolean> {
    const { client, clock } = this.#ports;
    const { outcome, createdAt } = jobFacts(job);
    if (outcome !== "running") return false;
    const pods = (await podsOf(client, job, signal)).map(podFacts).filter(({ isFinished }) => !isFinished);
    const isLate = clock.now() > createdAt + STARTS_WITHIN_MS;
    return (
      pods.some(({ hasProblem }) => hasProblem) ||
      (isLate && pods.every(({ node }) => node === "") && !pods.some(({ isReady }) => isReady))
    );
  }
}
