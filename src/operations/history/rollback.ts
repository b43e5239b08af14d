import type { Settings } from "../../config/index.ts";
import type { PinReport } from "../../controllers/addon/index.ts";
import { namesOf, pinReport, writePin } from "../../controllers/addon/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import { revisionOfAddon, versionInRevision } from "../status/addon-name.ts";
import { rejectOlderDaemon } from "../status/stored-status.ts";
import { readRollbackScope } from "./addon-lineage.ts";
import type { HistoryPorts, Request } from "./history-ports.ts";
import { historyPorts, isoOf, requestOf, storeOf } from "./history-ports.ts";
import { isAlreadyActive } from "./imported-revision.ts";
import { requireRestorable } from "./restorable.ts";
import { readEffect } from "./rollback-effect.ts";

/** The target of a rollback: the set or an add-on, and a revision. */
export interface RollbackTarget {
  readonly revision: number;
  /** The add-on to roll back. If undefined, the whole set is rolled back. */
  readonly addon?: string | undefined;
  readonly reason?: string | undefined;
  /** Whether the user has confirmed the rollback. Required if the revision was imported from an older Keelson release. */
  readonly isAgreed?: boolean;
}

/** Pins the set or one add-on to a revision. */
export function rollback(settings: Settings, to: RollbackTarget, io: OperationIo): Promise<PinReport> {
  return withClient(settings, io, async (client) =>
    requestRollback(historyPorts(settings, client, io), { ...(await requestOf(client, io)), ...to }),
  );
}

/**
 * Asks the leader to apply a revision and to pin it. Rejects with `NotFound` if there is no such revision, and with `Refused` if
 * it cannot be restored (see {@link requireRestorable}).
 */
export async function requestRollback(ports: HistoryPorts, request: Request & RollbackTarget): Promise<PinReport> {
  const { client, signal } = ports;
  const { revision, by, now, reason } = request;
  await rejectOlderDaemon(ports);
  const stored = await storeOf(ports).load(revision, signal);
  const scope = request.addon === undefined ? undefined : await readRollbackScope(ports, request.addon, revision);
  const addon = scope?.addon;
  const target = revisionOfAddon(stored, addon);
  const { contents, isImported } = target;
  if (isImported && request.isAgreed !== true && !(await isAlreadyActive(ports, contents))) {
    const message = `revision ${revision} comes from a namespace where others may write: review it (keelson show ${revision}), then pass --yes`;
    throw new KeelsonError("Refused", message, { object: `revision ${revision}` });
  }
  await requireRestorable(ports, target, addon);
  const effect = await readEffect(ports, target, scope);
  await writePin(client, namesOf(ports.set), { ...scope, revision, by, at: isoOf(now), reason, signal });
  const version = addon === undefined ? undefined : versionInRevision(stored, addon);
  return {
    ...pinReport({ revision, by, at: now, reason, ...(addon !== undefined && { addon }) }),
    ...(version && { version }),
    ...effect,
  };
}
