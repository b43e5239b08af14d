import type { Settings } from "../config/index.ts";
import type { PinReport } from "../controllers/addon/index.ts";
import { namesOf, pinReport, writePin } from "../controllers/addon/index.ts";
import { KeelsonError } from "../errors/index.ts";
import { unservedKinds } from "../history/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { withClient } from "../setup/index.ts";
import { addonsOfRevision, requireAddon, revisionOfAddon, versionInRevision } from "./addon-name.ts";
import { readHistory } from "./history.ts";
import type { HistoryPorts, Request } from "./history-ports.ts";
import { controlOf, historyPorts, isoOf, requestOf, storeOf } from "./history-ports.ts";
import { isAlreadyActive } from "./imported-revision.ts";
import { rejectOlderDaemon } from "./stored-status.ts";
import { storedVersionOf } from "./stored-version.ts";

/** What to roll back, and to which revision. */
export interface RollbackTarget {
  readonly revision: number;
  /** Undefined: the whole set. */
  readonly addon?: string | undefined;
  readonly reason?: string | undefined;
  /** The user has confirmed it, which an imported revision needs. */
  readonly isAgreed?: boolean;
}

/**
 * The revision that `keelson rollback ADDON` goes back to: the newest one with another version of the add-on. That is never a
 * version that was rolled back automatically, nor one that is newer than the current pin.
 */
export function previousRevision(settings: Settings, addon: string, io: OperationIo): Promise<number> {
  return withClient(settings, io, (client) => findPreviousRevision(historyPorts(settings, client, io), addon));
}

/** See {@link previousRevision}. */
export async function findPreviousRevision(ports: HistoryPorts, text: string): Promise<number> {
  const [{ addon = text, revisions }, { pins = [], setPin, rejected }] = await Promise.all([
    readHistory(ports, text),
    controlOf(ports),
  ]);
  const pin = pins.find((each) => each.addon === addon) ?? setPin;
  if (pin?.rejected !== undefined) {
    const message = `${addon} was already rolled back to revision ${pin.revision}: fix its files, or name an older revision from keelson history ${addon}`;
    throw new KeelsonError("Refused", message);
  }
  const versionIn = async (revision: number): Promise<string> =>
    storedVersionOf(addon, await storeOf(ports).members(revision, ports.signal));
  // The last of these is the active version.
  const versions = revisions.filter(({ added, changed, removed }) => added + changed + removed > 0);
  const earlier = versions.filter(({ revision }) => revision <= (pin?.revision ?? revision)).slice(0, -1);
  for (const { revision, objects } of earlier.toReversed())
    if (objects > 0 && rejected?.get(addon)?.versions?.includes(await versionIn(revision)) !== true) return revision;
  const advice =
    "if an upgrade failed before it was applied, the previous version still runs: fix or restore its files";
  throw new KeelsonError("Refused", `the history has no earlier version of ${addon} to return to; ${advice}`);
}

/** Pins the set or one add-on to a revision. */
export function rollback(settings: Settings, to: RollbackTarget, io: OperationIo): Promise<PinReport> {
  return withClient(settings, io, async (client) =>
    requestRollback(historyPorts(settings, client, io), { ...(await requestOf(client, io)), ...to }),
  );
}

/**
 * Asks the leader to go back to a revision and to hold it there. Rejects with `NotFound` where there is no such revision,
 * and with `Refused` where its set cannot exist: the API server no longer serves a kind of it.
 */
export async function requestRollback(ports: HistoryPorts, request: Request & RollbackTarget): Promise<PinReport> {
  const { client, signal } = ports;
  const { revision, by, now, reason } = request;
  await rejectOlderDaemon(ports);
  const stored = await storeOf(ports).load(revision, signal);
  const addon =
    request.addon === undefined
      ? undefined
      : requireAddon(request.addon, addonsOfRevision(stored), `revision ${revision}`);
  const { contents, unserved: never = [], isImported } = revisionOfAddon(stored, addon);
  if (isImported && request.isAgreed !== true && !(await isAlreadyActive(ports, contents))) {
    const message = `revision ${revision} comes from a namespace where others may write: review it (keelson show ${revision}), then pass --yes`;
    throw new KeelsonError("Refused", message, { object: `revision ${revision}` });
  }
  const unserved = await unservedKinds(contents, client.discovery, signal);
  // What was not served when the revision was applied does not make it another set now.
  const lost = unserved.filter((kind) => !never.includes(kind));
  if (lost.length > 0) {
    const message = `rollback ${revision}: the API server no longer serves ${lost.join(", ")}, so the revision cannot be applied; nothing was changed`;
    throw new KeelsonError("Refused", message, { object: `revision ${revision}` });
  }
  await writePin(client, namesOf(ports.set), { revision, addon, by, at: isoOf(now), reason, signal });
  const version = addon === undefined ? undefined : versionInRevision(stored, addon);
  return {
    ...pinReport({ revision, by, at: now, reason, ...(addon !== undefined && { addon }) }),
    ...(version && { version }),
  };
}
