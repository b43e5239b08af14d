import { KeelsonError } from "../../../errors/index.ts";
import type { KubeClient } from "../../../kube/index.ts";
import type { KubeObject, ObjectRef } from "../../../object/index.ts";
import type { NextEvidence } from "../../../readiness/index.ts";
import { nextEvidence, whyUnready } from "../../../readiness/index.ts";
import { readPodMask } from "./pod-secrets.ts";
import { eventsAbout, podsOf, readLogEnd, workloadResource } from "./workload-pods.ts";

const LOG_LINES = 5;

/** Why a workload's Pods do not start, as far as `client` has permission to find out. Undefined if `ref` is not a workload. */
export async function readUnreadyCause(
  client: KubeClient,
  ref: ObjectRef,
  { signal, readsEventsAndLogs }: { readonly signal: AbortSignal; readonly readsEventsAndLogs: boolean },
): Promise<string | undefined> {
  const resource = workloadResource(ref);
  if (resource === undefined) return undefined;
  const workload = await ifAllowed(client.get(resource, ref, { signal, once: true }));
  if (workload === undefined) return undefined;
  const pods = await ifAllowed(podsOf(client, workload, signal));
  const next = readsEventsAndLogs ? nextEvidence({ workload, pods }) : undefined;
  const more = next === undefined ? {} : await ifAllowed(readEvidence(client, next, signal));
  const why = whyUnready({ workload, pods, ...more, hidesOutput: !readsEventsAndLogs });
  if (why === undefined || !readsEventsAndLogs) return why;
  const mask = await readPodMask(client, { pod: next?.kind === "log" ? next.pod : pods?.[0], workload }, signal);
  // Mask the log before its last line is shortened, which could cut a value in two.
  const log = more && "log" in more ? mask.text(String(more.log)) : "";
  return mask.text(whyUnready({ workload, pods, ...more, log }) ?? why);
}

/** Resolves to undefined if the request is forbidden or fails. For requests that only add detail to an explanation. */
export async function ifAllowed<T>(answer: Promise<T>): Promise<T | undefined> {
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
