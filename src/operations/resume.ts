import type { Settings } from "../config/index.ts";
import { holdReport, namesOf, writeResume } from "../controllers/addon/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { withClient } from "../setup/index.ts";
import type { HistoryPorts, Request } from "./history-ports.ts";
import { controlOf, historyPorts, isoOf, requestOf } from "./history-ports.ts";
import type { ResumeReport } from "./reports.ts";
/** Ends a hold. */
export function resume(settings: Settings, io: OperationIo): Promise<ResumeReport> {
  return withClient(settings, io, async (client) =>
    requestResume(historyPorts(settings, client, io), await requestOf(client, io)),
  );
}

/** Asks the leader to keep the directory again. */
export async function requestResume(ports: HistoryPorts, { by, now }: Request): Promise<ResumeReport> {
  const { client, signal } = ports;
  const { hold } = await controlOf(ports);
  if (hold === undefined) return {};
  await writeResume(client, namesOf(ports.set), { by, at: isoOf(now), signal });
  return { was: holdReport(hold) };
}
