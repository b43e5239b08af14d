// The API requests of automatic rollback. None is sent unless an upgrade is unhealthy.

import { throwIfAborted, withTimeout } from "../../../async/index.ts";
import { isKeelsonError, messageOf } from "../../../errors/index.ts";
import type { ObjectRef } from "../../../object/index.ts";
import { conditionOf } from "../../../readiness/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { readUnreadyCause } from "./unready-cause.ts";
import { NODES } from "./workload-pods.ts";

/** The page size for listing nodes. It is small, because one ready node is enough and the first page usually has one. */
const NODES_PER_PAGE = 10;
const WITHIN_MS = 10_000;

/** Describes the cluster outage that prevents judging an upgrade. Undefined if the API server responds and a node is ready. */
export async function clusterOutage({ client, signal }: Term): Promise<string | undefined> {
  try {
    for await (const { objects } of client.list(NODES, {
      limit: NODES_PER_PAGE,
      once: true,
      signal: withTimeout(signal, WITHIN_MS),
    }))
      if (objects.some((node) => conditionOf(node, "Ready").status === "True")) return undefined;
    return "no node is ready";
  } catch (error) {
    throwIfAborted(signal);
    if (isKeelsonError(error, "Forbidden"))
      return "Keelson may not list nodes: apply the output of keelson rbac --rollback-after 5m";
    return `nodes cannot be listed: ${messageOf(error)}`;
  }
}

/** Reads why a workload's Pods do not start, before the rollback replaces them. Undefined if the cause cannot be read. */
export async function podError({ client, signal }: Term, ref: ObjectRef | undefined): Promise<string | undefined> {
  // Skip Events and logs: the result goes into the status, whose readers may not be allowed to read container logs.
  return ref && readUnreadyCause(client, ref, { signal: withTimeout(signal, WITHIN_MS), readsEventsAndLogs: false });
}
