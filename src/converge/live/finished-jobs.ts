import type { Clock } from "../../async/index.ts";
import { type Digest, fieldOf, type KubeObject } from "../../object/index.ts";
import type { DesiredObject } from "../desired.ts";
import type { LiveRecord } from "./record.ts";

/** A Job that is done, and that the cluster deletes by itself. JSON. */
export interface FinishedJob {
  readonly key: string;
  /** Of the manifest that it did the work of. */
  readonly digest: Digest;
  /** See {@link expiryOf}. */
  readonly expires: number;
}

/**
 * When (wall clock, milliseconds) the cluster deletes an object because its work is done: a finished Job with
 * `ttlSecondsAfterFinished`. 0: it is doing so. undefined: never, or somebody else has deleted it before.
 */
export function expiryOf(object: KubeObject): number | undefined {
  if (object.kind !== "Job") return undefined;
  const ttl = fieldOf(object.spec, "ttlSecondsAfterFinished");
  const conditions = fieldOf(object.status, "conditions");
  if (typeof ttl !== "number" || !Array.isArray(conditions)) return undefined;
  const end: unknown = conditions.find(
    (condition: unknown) =>
      ["Complete", "Failed"].includes(String(fieldOf(condition, "type"))) && fieldOf(condition, "status") === "True",
  );
  const finished = fieldOf(end, "lastTransitionTime");
  if (typeof finished !== "string") return undefined;
  const expires = Date.parse(finished) + ttl * 1_000;
  const { deletionTimestamp } = object.metadata;
  if (deletionTimestamp === undefined) return expires;
  return Date.parse(deletionTimestamp) >= expires ? 0 : undefined;
}

/**
 * Remembers which Jobs have done what their manifests ask for, as long as the manifests do not change: one that is gone
 * because its time was over is not to run again. One that went before was deleted by somebody, who wants it to run again.
 */
export class FinishedJobs {
  readonly #clock: Pick<Clock, "now">;
  readonly #jobs: Map<string, FinishedJob>;

  constructor(clock: Pick<Clock, "now">, jobs: readonly FinishedJob[] = []) {
    this.#clock = clock;
    this.#jobs = new Map(jobs.map((job) => [job.key, job]));
  }

  /** A desired object is there, in this state. */
  seen({ key, mode, digest }: DesiredObject, { applied, expires }: LiveRecord): void {
    // What is to exist only is as desired whatever it was made from.
    const of = mode === "Reconcile" ? applied : digest;
    if (expires === undefined || of === undefined) this.#jobs.delete(key);
    else this.#jobs.set(key, { key, digest: of, expires });
  }

  /** Whether a desired object that is not there has done its work. */
  isDone({ key, digest }: DesiredObject): boolean {
    const job = this.#jobs.get(key);
    if (job === undefined || job.expires <= this.#clock.now()) return job?.digest === digest;
    this.#jobs.delete(key);
    return false;
  }

  /** Takes in what another process has seen; what is known here is newer. */
  remember(jobs: readonly FinishedJob[]): void {
    for (const job of jobs) if (!this.#jobs.has(job.key)) this.#jobs.set(job.key, job);
  }

  /** Forgets those whose manifest has left for good. */
  retain(isMeant: (key: string) => boolean): void {
    for (const key of this.#jobs.keys()) if (!isMeant(key)) this.#jobs.delete(key);
  }

  /** What has to survive a restart. */
  get state(): readonly FinishedJob[] {
    return [...this.#jobs.values()].sort((a, b) => (a.key < b.key ? -1 : 1));
  }
}
