import type { Settings } from "../../config/index.ts";
import { pinReport } from "../../controllers/addon/index.ts";
import { listedRevisions } from "../../history/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import { listedName } from "../status/addon-status.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import { historyOfAddon } from "./addon-history.ts";
import type { HistoryPorts } from "./history-ports.ts";
import { controlOf, historyPorts, storeOf } from "./history-ports.ts";
import { unappliedOfAddon } from "./newer-version.ts";
import type { HistoryReport } from "./reports.ts";

/** The revisions of the set. If `addon` is set, only that add-on's revisions, plus its upgrades that were not applied. */
export function history(settings: Settings, io: OperationIo, addon?: string): Promise<HistoryReport> {
  return withClient(settings, io, async (client) => {
    const ports = historyPorts(settings, client, io);
    const report = await readHistory(ports, addon && listedName((await findStatusIfReadable(ports)).report, addon));
    if (report.addon === undefined) return report;
    const changedIn = report.revisions.at(-1)?.revision ?? 0;
    return { ...report, ...(await unappliedOfAddon(ports, report.addon, changedIn)) };
  });
}

/** The revisions of a set or of one add-on, oldest first, with the pins. */
export async function readHistory(ports: HistoryPorts, addon?: string): Promise<HistoryReport> {
  const [revisions, control] = await Promise.all([storeOf(ports).list(ports.signal), controlOf(ports)]);
  const pinned = (name: string): number | undefined =>
    (control.pins?.find((pin) => pin.addon === name) ?? control.setPin)?.revision;
  const all = new Set([control.setPin ?? [], control.pins ?? []].flat().map(({ revision }) => revision));
  const report: HistoryReport =
    addon === undefined
      ? { revisions: listedRevisions(revisions, all) }
      : await historyOfAddon(ports, revisions, { text: addon, pinned });
  const pins = (control.pins ?? []).filter((pin) => addon === undefined || pin.addon === report.addon).map(pinReport);
  return { ...report, ...(control.setPin && { hold: pinReport(control.setPin) }), ...(pins.length > 0 && { pins }) };
}
