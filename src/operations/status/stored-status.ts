import { systemClock } from "../../async/index.ts";
import type { SetNames, StatusReport } from "../../controllers/addon/index.ts";
import {
  askForAnswer,
  KUBE_SYSTEM,
  namesOf,
  readOwn,
  STATUS_KEY,
  withFenceExplained,
  withGroupedAddons,
} from "../../controllers/addon/index.ts";
import { isKeelsonError, KeelsonError } from "../../errors/index.ts";
import type { HistoryPorts } from "../history/history-ports.ts";

type SetPorts = Pick<HistoryPorts, "client" | "set" | "signal">;

/**
 * A set's status, and the names of the set's ConfigMaps. `names.statusConfigMap` is the ConfigMap that had the status, if
 * one was found.
 */
export interface StoredStatus {
  readonly names: SetNames;
  /** Undefined if none has been written. */
  readonly report: StatusReport | undefined;
  /** True if the status was found in kube-system, where Keelson's first release stored it. */
  readonly isOlder: boolean;
}

/**
 * Reads a set's status. If there is none in Keelson's own namespace, falls back to the status that the first release stored
 * in kube-system. That status is less trustworthy, because many users can write to kube-system.
 */
export async function findStatus({ client, set, signal }: SetPorts): Promise<StoredStatus> {
  const names = namesOf(set);
  const own = (await readOwn(client, names.statusConfigMap, signal))?.data[STATUS_KEY];
  if (own !== undefined) return { names, report: parseStatus(own, names), isOlder: false };
  const older = { ...names, statusConfigMap: `${KUBE_SYSTEM}/${names.statusConfigMap}` };
  try {
    const text = (await readOwn(client, older.statusConfigMap, signal))?.data[STATUS_KEY];
    if (text !== undefined) return { names: older, report: parseStatus(text, older), isOlder: true };
  } catch (error) {
    if (!isKeelsonError(error, "Forbidden", "InvalidManifest")) throw error;
  }
  return { names, report: undefined, isOlder: false };
}

/**
 * Like {@link findStatus}, but treats a forbidden or invalid status as absent. For commands that must work without the
 * status.
 */
export async function findStatusIfReadable(ports: SetPorts): Promise<StoredStatus> {
  try {
    return await findStatus(ports);
  } catch (error) {
    if (!isKeelsonError(error, "Forbidden", "InvalidManifest")) throw error;
    return { names: namesOf(ports.set), report: undefined, isOlder: false };
  }
}

/** Parses a status of any release. Keelson's first release wrote neither `asDeclared` nor `healthy`. */
export function parseStatus(text: string, { statusConfigMap }: SetNames): StatusReport {
  try {
    const report = withFenceExplained(withGroupedAddons(JSON.parse(text) as StatusReport));
    const {
      asDeclared = report.phase === "converged",
      healthy = (report.files ?? []).every(({ ready, objects }) => ready === objects),
    } = report;
    return { ...report, asDeclared, healthy };
  } catch (cause) {
    throw new KeelsonError("InvalidManifest", `ConfigMap ${statusConfigMap}: ${STATUS_KEY} is not a valid status`, {
      cause,
    });
  }
}

/**
 * Throws `AnotherInstance` if a daemon is running Keelson's first release. That daemon would ignore requests from this
 * version of the CLI.
 */
export async function rejectOlderDaemon(ports: SetPorts): Promise<void> {
  const { client, signal } = ports;
  const { names, report, isOlder } = await findStatusIfReadable(ports);
  if (
    !isOlder ||
    report?.leader === undefined ||
    (await askForAnswer({ client, clock: systemClock, names }, signal)) === false
  )
    return;
  const message = `${report.instance} runs an older release of Keelson on this set: upgrade it, or use the keelson command of that release; nothing was changed`;
  throw new KeelsonError("AnotherInstance", message);
}
