import type { Settings } from "../../config/index.ts";
import { isAbout, namesOf, type Pin, pinReport, targetId, writeResume } from "../../controllers/addon/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import type { HistoryPorts, Request } from "../history/history-ports.ts";
import { controlOf, historyPorts, isoOf, requestOf } from "../history/history-ports.ts";
import { findAddon, findByAnyName } from "../status/addon-name.ts";
import { pinnedName } from "../status/addon-status.ts";
import { findStatusIfReadable, rejectOlderDaemon } from "../status/stored-status.ts";
import { knownAddon } from "./pause-target.ts";
import type { ResumeReport } from "./reports.ts";

/** Unpins one add-on, or all add-ons, from the revision that a rollback pinned them to. */
export function resume(settings: Settings, io: OperationIo, addon?: string): Promise<ResumeReport> {
  return withClient(settings, io, async (client) =>
    requestResume(historyPorts(settings, client, io), await requestOf(client, io), addon),
  );
}

/** Asks the leader to remove the revision pin that a rollback created, and to apply the add-on directory again. */
export async function requestResume(ports: HistoryPorts, { by, now }: Request, given?: string): Promise<ResumeReport> {
  const { client, signal } = ports;
  await rejectOlderDaemon(ports);
  const { suspended, setPin: hold = suspended, pins = [], invalid } = await controlOf(ports);
  const broken = invalid.filter(({ kind }) => kind === "pin" || kind === "rejected");
  const named = [...pins.map((pin) => pin.addon), ...broken.map(({ target }) => target && targetId(target))].flatMap(
    (name) => name ?? [],
  );
  const text = given && (findAddon(given, named) ?? (await formerName(ports, given, pins)));
  const addon = text === undefined ? undefined : findAddon(text, named);
  if (text !== undefined && hold !== undefined && addon === undefined) {
    const message = `the whole set is pinned to revision ${hold.revision}, not ${text} alone: run keelson resume without an add-on`;
    throw new KeelsonError("Refused", message);
  }
  const name = addon ?? (text === undefined ? undefined : await knownAddon(ports, text));
  const removed = broken
    .filter((entry) => name === undefined || isAbout(entry, { kind: "addon", addon: name }))
    .map(({ key }) => key);
  const ended = pins.filter((pin) => text === undefined || pin.addon === addon).map(pinReport);
  const was = text === undefined ? hold : undefined;
  if (was === undefined && ended.length + removed.length === 0) return {};
  await writeResume(client, namesOf(ports.set), { addon: name, by, at: isoOf(now), signal });
  return {
    ...(was && { was: pinReport(was) }),
    ...(ended.length > 0 && { pins: ended }),
    ...(removed.length > 0 && { removed }),
  };
}

/**
 * The name under which a renamed add-on is pinned; `text` if there is none. The status lacks the new name while the add-on is
 * removed or the leader's files are outdated, but the pin has it if the rename came first.
 */
async function formerName(ports: HistoryPorts, text: string, pins: readonly Pin[]): Promise<string> {
  const { report } = await findStatusIfReadable(ports);
  const name = pinnedName(report, text);
  const declared = report?.addons?.flatMap((each) => (each.objects > 0 ? each.name : [])) ?? [];
  const alias = findByAnyName(
    name,
    pins.map(({ aliases = [] }) => aliases),
  );
  const pin = pins.find(({ aliases }) => alias !== undefined && aliases?.includes(alias));
  // Once the leader has seen the pin, the status lists the objects under the pin's name. Any under this name are another add-on's.
  const isTaken = report?.pins?.some(({ addon }) => addon === pin?.addon) && findAddon(name, declared) !== undefined;
  return isTaken ? name : (pin?.addon ?? name);
}
