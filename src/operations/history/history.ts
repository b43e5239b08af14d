import { type PinReport, pinReport, type StatusReport } from "../../addons/index.ts";
import type { Settings } from "../../config/index.ts";
import type { RevisionSummary } from "../../history/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import { revisionsOfAddon, unappliedOfAddon, type VersionReading } from "./addon-history.ts";
import { addonWithHistory } from "./addon-names.ts";
import { type HistorySet, historyPorts, readHistorySet } from "./history-ports.ts";
import type { HistoryReport } from "./reports.ts";

/** The revisions of the set. If `addon` is set, only that add-on's revisions, plus its upgrades that were not applied. */
export function history(settings: Settings, io: OperationIo, addon?: string): Promise<HistoryReport> {
  return withClient(settings, io, async (client) => {
    const ports = historyPorts(settings, client, io);
    const status = addon === undefined ? undefined : (await findStatusIfReadable(ports)).report;
    return historyOf(await readHistorySet(ports), { addon, status, signal: io.signal });
  });
}

interface HistoryQuery extends VersionReading {
  readonly addon?: string | undefined;
  readonly status?: StatusReport | undefined;
}

/** The revisions of a set or of one add-on, oldest first, with the pins. `status` tells why an upgrade is not applied. */
export async function historyOf(
  set: HistorySet,
  { addon: text, status, ...reading }: HistoryQuery,
): Promise<HistoryReport> {
  const { setPin, pins = [] } = set.control;
  const reportOf = (shown: readonly PinReport[]): Pick<HistoryReport, "hold" | "pins"> => ({
    ...(setPin && { hold: pinReport(setPin) }),
    ...(shown.length > 0 && { pins: shown }),
  });
  if (text === undefined) {
    const pinned = new Set([setPin ?? [], pins].flat().map(({ revision }) => revision));
    return { revisions: set.revisions.list(pinned), ...reportOf(pins.map(pinReport)) };
  }
  const subject = addonWithHistory(set, text);
  const own = pins.filter(({ addon }) => addon === subject.name);
  return {
    addon: subject.name,
    revisions: await revisionsOfAddon(set, subject, { pin: (own[0] ?? setPin)?.revision, ...reading }),
    ...reportOf(own.map(pinReport)),
    ...unappliedOfAddon(set, subject, status),
  };
}

/** The add-ons whose version in each revision was rolled back automatically. Omits the revisions that have none. */
export function rejectedRevisions(
  { state, revisions }: HistorySet,
  summaries: readonly RevisionSummary[],
): ReadonlyMap<number, readonly string[]> {
  const rejected = new Set(state.rejected);
  const found = summaries.map(({ revision }) => {
    const names = [...state.addons.keys()].filter((name) => {
      const entry = revisions.entryOf(name, revision);
      return entry !== undefined && entry.wasHealthy !== true && rejected.has(entry.version.content);
    });
    return [revision, names] as const;
  });
  return new Map(found.filter(([, names]) => names.length > 0));
}
