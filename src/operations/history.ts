import type { Settings } from "../config/index.ts";
import { pinReport } from "../controllers/addon/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { withClient } from "../setup/index.ts";
import { failureOfAddon, historyOfAddon } from "./addon-history.ts";
import type { HistoryPorts } from "./history-ports.ts";
import { controlOf, historyPorts, storeOf } from "./history-ports.ts";
import type { HistoryReport } from "./reports.ts";

/** The revisions of the set, or those of one add-on and its current failure. */
export function history(settings: Settings, io: OperationIo, addon?: string): Promise<HistoryReport> {
  return withClient(settings, io, async (client) => {
    const ports = historyPorts(settings, client, io);
    const report = await readHistory(ports, addon);
    const failure = report.addon === undefined ? undefined : await failureOfAddon(ports, report.addon);
    return { ...report, ...(failure && { failure }) };
  });
}

/** The revisions of a set or of one add-on, oldest first, and what is pinned. */
export async function readHistory(ports: HistoryPorts, addon?: string): Promise<HistoryReport> {
  const [revisions, control] = await Promise.all([storeOf(ports).list(ports.signal), controlOf(ports)]);
  const pinned = (name: string): number | undefined =>
    (control.pins?.find((pin) => pin.addon === name) ?? control.setPin)?.revision;
  const report: HistoryReport =
    addon === undefined ? { revisions } : await historyOfAddon(ports, revisions, { text: addon, pinned });
  const pins = (control.pins ?? []).filter((pin) => addon === undefined || pin.addon === report.addon).map(pinReport);
  return { ...report, ...(control.setPin && { hold: pinReport(control.setPin) }), ...(pins.length > 0 && { pins }) };
}
