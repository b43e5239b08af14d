// The API requests of automatic rollback. None is sent unless an upgrade is unhealthy.

import { type Clock, throwIfAborted, withTimeout } from "../../../async/index.ts";
import { isKeelsonError, KeelsonError, messageOf } from "../../../errors/index.ts";
import type { ObjectRef } from "../../../object/index.ts";
import { conditionOf } from "../../../readiness/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { readUnreadyCause } from "./unready-cause.ts";
import { NODES } from "./workload-pods.ts";

/** The page size for listing nodes. It is small, because one ready node is enough and the first page usually has one. */
const NODES_PER_PAGE = 10;
const WITHIN_MS = 10_000;
/** A check may need a new connection. If that fails, the next attempt finds an open one that was busy before. */
const ATTEMPTS = { count: 3, withinMs: 5_000, pauseMs: 200 } as const;

/** The outage in which the API server responds, but every node is down. */
export const NO_READY_NODE = "no node is ready";

/** Describes the cluster outage that prevents judging an upgrade. Undefined if the API server responds and a node is ready. */
export async function clusterOutage(
  term: Term,
  { clock, isAnswering }: { readonly clock: Clock; readonly isAnswering: () => boolean },
): Promise<string | undefined> {
  for (let attempt = 1; ; attempt += 1) {
    try {
      return (await hasReadyNode(term)) ? undefined : NO_READY_NODE;
    } catch (error) {
      throwIfAborted(term.signal);
      if (isKeelsonError(error, "Forbidden"))
        return "Keelson may not list nodes: apply the output of keelson rbac --rollback-after 5m";
      const isUnanswered = error instanceof KeelsonError && error.httpStatus === undefined;
      if (attempt === ATTEMPTS.count || !isUnanswered || !isAnswering())
        return `nodes cannot be listed: ${messageOf(error)}`;
    }
    await clock.sleep(ATTEMPTS.pauseMs, term.signal);
  }
}

async function hasReadyNode({ client, signal }: Term): Promise<boolean> {
  const options = { limit: NODES_PER_PAGE, once: true, signal: withTimeout(signal, ATTEMPTS.withinMs) };
  for await (const { objects } of client.list(NODES, options))
    if (objects.some((node) => conditionOf(node, "Ready").status === "True")) return true;
  return false;
}

/** Reads why a workload's Pods do not start, before the rollback replaces them. Undefined if the cause cannot be read. */
export async function podError({ client, signal }: Term, ref: ObjectRef | undefined): Promise<string | undefined> {
  // Skip Events and logs: the result goes into the status, whose readers may not be allowed to read container logs.
  return ref && readUnreadyCause(client, ref, { signal: withTimeout(signal, WITHIN_MS), readsEventsAndLogs: false });
}
