import { systemClock } from "../../async/index.ts";
import type { Settings } from "../../config/index.ts";
import { namesOf, parseControl, readOwn, type Unrecorded, unrecordedOf } from "../../controllers/addon/index.ts";
import { ifForbidden } from "../../errors/index.ts";
import { RevisionStore } from "../../history/index.ts";
import type { KubeClient } from "../../kube/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { requesterOf } from "../../setup/index.ts";

/** The client and settings that history operations need to read and write one set's state. */
export interface HistoryPorts {
  readonly client: KubeClient;
  /** The set's name; "" for the default set. */
  readonly set: string;
  /** Namespace of the revisions. */
  readonly revisionNamespace: string;
  readonly signal: AbortSignal;
}

/** The author and time of a request. */
export interface Request {
  /** The user as the journal, history and status show it: `alice (alice@cp-1)`. */
  readonly by: string;
  /** The time of the request, in milliseconds since the epoch. */
  readonly now: number;
  readonly reason?: string | undefined;
}

/** Builds the {@link HistoryPorts} for the set that `settings` selects. */
export function historyPorts(settings: Settings, client: KubeClient, io: OperationIo): HistoryPorts {
  const { set, revisionNamespace } = settings;
  return { client, set, revisionNamespace, signal: io.signal };
}

/** The current user and time. */
export async function requestOf(client: KubeClient, io: OperationIo): Promise<Request> {
  return { by: await requesterOf(client, io.environment, io.signal), now: systemClock.now() };
}

/** The rollbacks, pauses and confirmations in the control ConfigMap. */
export async function controlOf({ client, set, signal }: HistoryPorts): Promise<ReturnType<typeof parseControl>> {
  return parseControl(await readOwn(client, namesOf(set).controlConfigMap, signal));
}

/** What has been applied but not stored as a revision. Undefined if there is nothing, or the user may not read the status. */
export async function readUnrecorded({ client, set, signal }: HistoryPorts): Promise<Unrecorded | undefined> {
  return unrecordedOf(await readOwn(client, namesOf(set).statusConfigMap, signal).catch(ifForbidden));
}

/** The set's revisions. */
export function storeOf({ client, set, revisionNamespace }: HistoryPorts): RevisionStore {
  return new RevisionStore({ client, set, namespace: revisionNamespace });
}

/** Milliseconds since the epoch as RFC 3339. */
export function isoOf(time: number): string {
  return new Date(time).toISOString();
}
