import { namesOf, type PinReport, pinReport, rollbackTarget, writePin } from "../../../addons/index.ts";
import { KeelsonError } from "../../../base/errors/index.ts";
import type { Settings } from "../../settings/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import { readEffect } from "../preview/stored.ts";
import { versionInRevision } from "../status/addon-name.ts";
import { isUnattended } from "../status/status.ts";
import { addonWithHistory } from "./addon-names.ts";
import {
  type HistoryPorts,
  type HistorySet,
  historyPorts,
  isoOf,
  type Request,
  readHistorySet,
  requestOf,
} from "./history-ports.ts";
import { isAlreadyActive } from "./imported-revision.ts";
import { readRestorable, type Wanted } from "./restorable.ts";

const RESCUE = 'No daemon runs. To apply the rollback without any files, run keelson apply "$(mktemp -d)" --yes --wait';

/** The target of a rollback: the set or an add-on, and a revision. */
export interface RollbackTarget extends Wanted {
  readonly reason?: string | undefined;
  /** Whether the user has confirmed the rollback. Required if the revision was imported from an older Keelson release. */
  readonly isAgreed?: boolean;
}

/** Pins the set or one add-on to a revision. */
export function rollback(settings: Settings, to: RollbackTarget, io: OperationIo): Promise<PinReport> {
  return withClient(settings, io, async (client) => {
    const pin = await requestRollback(historyPorts(settings, client, io), { ...(await requestOf(client, io)), ...to });
    // The pin is stored, so a failure of this check must not fail the command.
    const isAlone = pin.wasRunning !== true && (await isUnattended(client, settings.set, io.signal).catch(() => false));
    return isAlone ? { ...pin, warnings: [...(pin.warnings ?? []), RESCUE] } : pin;
  });
}

/** Asks the leader to apply a revision and to pin it. Rejects like {@link readRestorable}. */
export async function requestRollback(ports: HistoryPorts, request: Request & RollbackTarget): Promise<PinReport> {
  const { client, signal } = ports;
  const { revision, by, now, reason } = request;
  const set = await readHistorySet(ports);
  const { addon, target, warnings } = await readRestorable(ports, set, request);
  const { contents, isImported } = target;
  if (isImported && request.isAgreed !== true && !(await isAlreadyActive(ports, set, contents))) {
    const message = `revision ${revision} comes from a namespace where others may write: review it (keelson show ${revision}), then pass --yes`;
    throw new KeelsonError("Refused", message, { object: `revision ${revision}` });
  }
  const effect = await readEffect(ports, set, { addon, target });
  await writePin(client, namesOf(ports.set), { addon, revision, by, at: isoOf(now), reason, signal });
  const version = addon && (target.charts?.[addon]?.version ?? versionInRevision(target, addon));
  return {
    ...pinReport({ revision, by, at: now, reason, ...(addon !== undefined && { addon }) }),
    ...(version && { version }),
    ...effect,
    ...(warnings.length > 0 && { warnings: [...warnings, ...(effect.warnings ?? [])] }),
  };
}

/**
 * The revision that `keelson rollback ADDON` pins: that of the active version if the files are ahead of it, or else that of
 * the last earlier version which was applied and not rejected.
 */
export function previousRevision(settings: Settings, addon: string, io: OperationIo): Promise<number> {
  return withClient(settings, io, async (client) =>
    previousRevisionIn(await readHistorySet(historyPorts(settings, client, io)), addon),
  );
}

/** See {@link previousRevision}. */
export function previousRevisionIn(set: HistorySet, text: string): number {
  const { name } = addonWithHistory(set, text);
  const pin = set.control.pins?.find(({ addon }) => addon === name) ?? set.control.setPin;
  if (pin?.rejected !== undefined) {
    const message = `${name} was already rolled back to revision ${pin.revision}: fix its files, or name an older revision from keelson history ${name}`;
    throw new KeelsonError("Refused", message);
  }
  const target = rollbackTarget(set.situation, name);
  if (target !== undefined) return target;
  const advice = pin === undefined ? "fix or restore its files" : `it is already pinned to revision ${pin.revision}`;
  throw new KeelsonError("Refused", `the history has no earlier version of ${name} to return to: ${advice}`);
}
