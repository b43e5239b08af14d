import type { Settings } from "../config/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { addonSource, toolingOf, withClient } from "../setup/index.ts";
import { type AdoptOptions, adoptPass } from "./adopt.ts";
import type { AdoptReport } from "./reports.ts";

/** Takes over the members of kubectl's ApplySet that the directory declares. */
export async function adopt(
  settings: Settings,
  what: Pick<AdoptOptions, "parent" | "fieldManager" | "isDryRun">,
  io: OperationIo,
): Promise<AdoptReport> {
  // `-n` is where the parent is, as kubectl has it; a manifest without a namespace means what it means to the daemon.
  const { namespace, ...kubectl } = settings.kubectl;
  return withClient({ ...settings, kubectl }, io, (client) => {
    const ports = { client, log: io.log, source: addonSource(settings) };
    const options = { ...what, namespace, set: settings.set, tooling: toolingOf(io) };
    return adoptPass(ports, options, io.signal);
  });
}
