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
  /** How many runs of this manifest failed in a row. Absent if the Job succeeded. */
  readonly failures?: number;
  /** Of the last run that failed. */
  readonly uid?: string;
  /** When (wall clock, milliseconds) it may run again. */
  readonly retryAt?: number;
}

/** A failed Job that its TTL removed, and that waits for its next run. */
export interface JobBackoff {
  /** For the status. */
  readonly detail: string;
  /** Monotonic. */
  readonly untilMs: number;
}

const FIRST_RETRY_MS = 60_000;
const LONGEST_RETRY_MS = 60 * 60_000;
/** The expiry of a Job that is running again after a failure. */
const NEVER = Number.MAX_SAFE_INTEGER;

/** Whether an object is a failed Job, also while it is being deleted. */
export function isFailedJob({ kind, status }: KubeObject): boolean {
  const conditions = kind === "Job" ? fieldOf(status, "conditions") : undefined;
  return (
    Array.isArray(conditions) &&
    conditions.some((each) => fieldOf(each, "type") === "Failed" && fieldOf(each, "status") === "True")
  );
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
 * A failed Job runs again after a back-off.
 */
export class FinishedJobs {
  readonly #clock: Pick<Clock, "now" | "monotonic">;
  readonly #jobs: Map<string, FinishedJob>;

  constructor(clock: Pick<Clock, "now" | "monotonic">, jobs: readonly FinishedJob[] = []) {
    this.#clock = clock;
    this.#jobs = new Map(jobs.map((job) => [job.key, job]));
  }

  /** A desired object is there, in this state. */
  seen({ key, mode, digest }: DesiredObject, { applied, expires, hasFailed, uid }: LiveRecord): void {
    // What is to exist only is as desired whatever it was made from.
    const of = mode === "Reconcile" ? applied : digest;
    const known = this.#jobs.get(key);
    const failed = known?.digest === of && known?.failures !== undefined ? known : undefined;
    if (failed !== undefined && (expires === undefined || failed.uid === uid))
      this.#jobs.set(key, { ...failed, expires: expires ?? NEVER });
    else if (expires === undefined || of === undefined) this.#jobs.delete(key);
    else if (hasFailed !== true) this.#jobs.set(key, { key, digest: of, expires });
    else {
      const before = failed?.failures ?? 0;
      const retryAt = this.#clock.now() + Math.min(LONGEST_RETRY_MS, FIRST_RETRY_MS * 2 ** before);
      this.#jobs.set(key, { key, digest: of, expires, failures: before + 1, uid, retryAt });
    }
  }

  /** The back-off of a desired object that is not there; undefined if it has none, or if that is over. */
  backoffOf({ key, digest }: DesiredObject): JobBackoff | undefined {
    const job = this.#jobs.get(key);
    if (job?.digest !== digest || job.retryAt === undefined) return undefined;
    const now = this.#clock.now();
    const waitMs = job.retryAt - now;
    // A wait beyond the longest means that the wall clock was set back.
    if (job.expires > now || !(waitMs > 0 && waitMs < 2 * LONGEST_RETRY_MS)) return undefined;
    const at = new Date(job.retryAt).toISOString().replace(/\.\d+/, "");
    const detail = `the Job failed (run ${job.failures}) and its TTL removed it: it runs again at ${at}, or when its manifest changes`;
    return { detail, untilMs: this.#clock.monotonic() + waitMs };
  }

  /** Whether a desired object that is not there has done its work. */
  isDone({ key, digest }: DesiredObject): boolean {
    const job = this.#jobs.get(key);
    if (job === undefined || job.expires <= this.#clock.now())
      return job?.digest === digest && job.failures === undefined;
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
