import { throwIfAborted, withTimeout } from "../async/index.ts";
import type { StatusReport, UnreadyReport } from "../controllers/addon/index.ts";
import { eventsAbout, podsOf, readLogEnd, workloadResource } from "../controllers/addon/index.ts";
import { KeelsonError } from "../errors/index.ts";
import type { KubeClient } from "../kube/index.ts";
import type { KubeObject, ObjectRef } from "../object/index.ts";
import { type NextEvidence, nextEvidence, whyUnready } from "../readiness/index.ts";

/** Workloads that are looked into, each with four requests at most. */
const MAX_WORKLOADS = 10;
const WITHIN_MS = 5_000;
const LOG_LINES = 5;

/**
 * Adds to what is not ready why its Pods do not start, as far as `client` may see that. Asks nothing where all is healthy,
 * and little where much is not.
 */
export async function explainUnready<T extends StatusReport>(
  client: KubeClient,
  report: T,
  signal: AbortSignal,
): Promise<T> {
  const unready = (report.files ?? []).flatMap((file) => file.unready ?? []).map(({ object }) => object);
  const workloads = unready.filter((ref) => workloadResource(ref) !== undefined).slice(0, MAX_WORKLOADS);
  if (report.healthy || workloads.length === 0) return report;
  const soon = withTimeout(signal, WITHIN_MS);
  const found = await Promise.all(workloads.map((ref) => lookUp(client, ref, soon)));
  throwIfAborted(signal);
  const reasons = new Map(workloads.map((ref, at) => [ref, found[at]]));
  const explained = (each: UnreadyReport): UnreadyReport => {
    const why = reasons.get(each.object);
    return why === undefined ? each : { ...each, why };
  };
  const files = (report.files ?? []).map((file) =>
    file.unready === undefined ? file : { ...file, unready: file.unready.map(explained) },
  );
  return { ...report, files };
}

async function lookUp(client: KubeClient, ref: ObjectRef, signal: AbortSignal): Promise<string | undefined> {
  const resource = workloadResource(ref);
  if (resource === undefined) return undefined;
  const workload = await ifAllowed(client.get(resource, ref, { signal, once: true }));
  if (workload === undefined) return undefined;
  const pods = await ifAllowed(podsOf(client, workload, signal));
  const next = nextEvidence({ workload, pods });
  const more = next === undefined ? {} : await ifAllowed(readEvidence(client, next, signal));
  return whyUnready({ workload, pods, ...more });
}

/** What may not be seen, or does not answer, tells nothing; the rest still does. */
async function ifAllowed<T>(answer: Promise<T>): Promise<T | undefined> {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof KeelsonError) return undefined;
    throw error;
  }
}

async function readEvidence(
  client: KubeClient,
  next: NextEvidence,
  signal: AbortSignal,
): Promise<{ readonly events: readonly KubeObject[] } | { readonly log: string }> {
  if (next.kind === "events") return { events: await eventsAbout(client, next.about, signal) };
  return { log: await readLogEnd(client, { ...next, lines: LOG_LINES, signal }) };
}
