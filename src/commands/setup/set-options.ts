import { hostname } from "node:os";
import type { SetOptions } from "../../addons/index.ts";
import { isRemotePath } from "../../addons/source/index.ts";
import type { PrunePolicy } from "../../engine/index.ts";
import { defaultPruneList, prunableKinds, type Settings } from "../settings/index.ts";
import { sourceName } from "./artifact.ts";
import type { OperationIo } from "./io.ts";
import { renderSettings } from "./render-settings.ts";

/** Builds the options of an add-on set from the settings. Used by both the daemon and one-shot commands. */
export function setOptions(
  settings: Settings,
  instance: string,
  io: Pick<OperationIo, "version" | "environment">,
): SetOptions {
  return {
    path: settings.addonPath,
    source: sourceName(settings),
    set: settings.set,
    environment: settings.environment,
    ...nodeOf(settings, io),
    isRemote: isRemotePath(settings.addonPath),
    instance,
    intervalMs: settings.intervalMs,
    render: renderSettings(settings, io),
    prune: prunePolicy(settings),
    isUnelected: settings.leaderElect === "always",
    admissionWait: settings.admissionWait,
    revisions: { namespace: settings.revisionNamespace, limit: settings.revisions },
    rollbackAfterMs: settings.rollbackAfterMs,
    tooling: settings.applySet ? toolingOf(io) : undefined,
  };
}

/** The name of this host or Pod. Only with leader election does Keelson compare its files with those of others. */
function nodeOf(
  { leaderElect, hostname: name }: Settings,
  { environment }: Pick<OperationIo, "environment">,
): Pick<SetOptions, "host" | "node" | "isPod"> {
  const host = name === "" ? hostname() : name;
  if (leaderElect === "always") return { host };
  return { host, node: host, isPod: leaderElect === "lease" && Boolean(environment.KUBERNETES_SERVICE_HOST) };
}

/** Keelson's name and version, for the tooling annotation of an ApplySet parent. */
export function toolingOf({ version }: Pick<OperationIo, "version">): string {
  return `keelson/v${version}`;
}

function prunePolicy(settings: Settings): PrunePolicy {
  return {
    kinds: prunableKinds(settings),
    allKinds: settings.pruneAllKinds,
    isOff: !settings.prune,
    ...(settings.legacyPrune === "ignore" ? { legacy: "hold", ignoresLegacy: true } : { legacy: settings.legacyPrune }),
    limit: settings.pruneLimit,
    settleMs: settings.pruneSettleMs,
    isListExplicit: JSON.stringify(settings.pruneList) !== JSON.stringify(defaultPruneList()),
  };
}
