// Reads whether a ready successor has been ready for long enough. A Pod without a probe is ready as soon as it starts, also if it
// exits a moment later. The Pods' own timestamps tell that to a single `apply` and to a new leader too.
import { type Clock, formatDuration, Limiter, throwIfAborted } from "../../base/async/index.ts";
import { isKeelsonError } from "../../base/errors/index.ts";
import { defineResource, type KubeClient, selectorText } from "../../kubernetes/client/index.ts";
import { treeOf } from "../../kubernetes/manifest/index.ts";
import { fieldOf, type KubeObject, listOf } from "../../kubernetes/object/index.ts";
import type { DesiredObject } from "../desired.ts";
import type { Sides } from "./facts.ts";
import { describeFailure } from "./owner-graph.ts";

const PODS = defineResource("v1", "Pod", "pods");
/** A workload is healthy once one of its Pods has been ready for this long. */
const HEALTHY_MS = 10_000;
const PARALLEL = 8;

/** Why a ready workload is not healthy yet, and the monotonic time at which that may end. */
interface Start {
  readonly why: string;
  readonly untilMs: number;
}

/** One read of a workload's Pods, for one version of its live object. */
interface Reading {
  readonly resourceVersion: string;
  readonly done: Promise<void>;
  start?: Start | undefined;
}

/** Knows which of the successors that were read have only just started. */
export class Starts {
  readonly #client: KubeClient;
  readonly #clock: Clock;
  readonly #limiter: Limiter = new Limiter(PARALLEL);
  readonly #readings: WeakMap<DesiredObject, Reading> = new WeakMap();

  constructor({ client, clock }: { readonly client: KubeClient; readonly clock: Clock }) {
    this.#client = client;
    this.#clock = clock;
  }

  /** Why a ready workload is not healthy yet, as far as {@link read} has found. */
  whyStarting(row: Sides | undefined): string | undefined {
    const start = row?.desired && this.#readings.get(row.desired)?.start;
    return start !== undefined && this.#clock.monotonic() < start.untilMs ? start.why : undefined;
  }

  /** Reads the Pods of a ready workload, unless the last result still holds. Rejects only with `Aborted`. */
  async read({ desired, live }: Sides, signal: AbortSignal): Promise<void> {
    if (desired === undefined || live?.readiness !== "Current" || !live.pods?.ready) return;
    const { resourceVersion } = live;
    const known = this.#readings.get(desired);
    if (known?.resourceVersion === resourceVersion && this.#clock.monotonic() < (known.start?.untilMs ?? Infinity))
      return known.done;
    const done = this.#limiter
      .run(() => this.#startOf(desired, signal), signal)
      .then(
        (start) => {
          reading.start = start;
        },
        (error: unknown) => {
          this.#readings.delete(desired);
          throw error;
        },
      );
    const reading: Reading = { resourceVersion, done };
    this.#readings.set(desired, reading);
    return done;
  }

  async #startOf({ ref: { namespace }, manifest }: DesiredObject, signal: AbortSignal): Promise<Start | undefined> {
    const labelSelector = selectorText(fieldOf(treeOf(manifest).spec, "selector"));
    const waitFor = (ms: number, why: string): Start => ({ why, untilMs: this.#clock.monotonic() + ms });
    let since: number | undefined;
    try {
      for await (const { objects } of this.#client.list(PODS, { namespace, labelSelector, signal })) {
        // A renamed workload may have the labels of its predecessor.
        for (const pod of objects.filter((each) => isPodOf(each, manifest)))
          since = Math.min(since ?? Infinity, readySince(pod));
        if (this.#clock.now() - (since ?? Infinity) >= HEALTHY_MS) break;
      }
    } catch (error) {
      throwIfAborted(signal);
      if (!isKeelsonError(error)) throw error;
      return waitFor(HEALTHY_MS, describeFailure(error, "pods"));
    }
    const leftMs = since === undefined ? 0 : Math.min(HEALTHY_MS, since + HEALTHY_MS - this.#clock.now());
    return leftMs <= 0
      ? undefined
      : waitFor(leftMs, `none of its Pods has been ready for ${formatDuration(HEALTHY_MS)}`);
  }
}

/** The ReplicaSet of a Deployment has that Deployment's name, followed by a hash. */
function isPodOf({ metadata }: KubeObject, { kind, name }: DesiredObject["manifest"]): boolean {
  const owner = metadata.ownerReferences?.find(({ controller }) => controller);
  if (owner === undefined) return true;
  if (kind !== "Deployment") return owner.kind === kind && owner.name === name;
  return owner.kind === "ReplicaSet" && owner.name.replace(/-[^-]+$/, "") === name;
}

/** Since when a Pod has been ready without a restart, in milliseconds since the epoch. Infinity if it is not ready. */
function readySince({ metadata, status }: KubeObject): number {
  const ready = listOf(fieldOf(status, "conditions")).find((each) => fieldOf(each, "type") === "Ready");
  if (fieldOf(ready, "status") !== "True" || metadata.deletionTimestamp !== undefined) return Infinity;
  const starts = listOf(fieldOf(status, "containerStatuses")).map((each) =>
    ["state", "running", "startedAt"].reduce(fieldOf, each),
  );
  return Math.max(...[fieldOf(ready, "lastTransitionTime"), ...starts].map((time) => Date.parse(String(time)) || 0));
}
