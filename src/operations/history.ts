import type { Settings } from "../config/index.ts";
import { holdReport } from "../controllers/addon/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { withClient } from "../setup/index.ts";
import type { HistoryPorts } from "./history-ports.ts";
import { controlOf, historyPorts, storeOf } from "./history-ports.ts";
import type { HistoryReport } from "./reports.ts";

/** The revisions of the set. */
export function history(settings: Settings, io: OperationIo): Promise<HistoryReport> {
  return withClient(settings, io, (client) => readHistory(historyPorts(settings, client, io)));
}

/** The revisions of a set, oldest first, and what is held. */
export async function readHistory(ports: HistoryPorts): Promise<HistoryReport> {
  const [revisions, { hold }] = await Promise.all([storeOf(ports).list(ports.signal), controlOf(ports)]);
  return { revisions, ...(hold === undefined ? {} : { hold: holdReport(hold) }) };
}
