import { hostname } from "node:os";
import type { Settings } from "../config/index.ts";
import type { SetOptions } from "../controllers/addon/index.ts";
import { isRemotePath } from "../source/index.ts";
import { sourceName } from "./artifact.ts";
import type { OperationIo } from "./io.ts";
import { prunePolicy } from "./prune-policy.ts";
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
    node: nodeOf(settings, io),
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

/**
 * This host's name, which Keelson uses to compare the copies of the add-on directory on different hosts. Undefined in two
 * cases:
 * - Leader election is disabled.
 * - Keelson runs in a Pod and uses its own Lease. All such Pods read the same source, so there is nothing to compare. Their
 *   names also change with every rollout.
 */
function nodeOf(
  { leaderElect, hostname: name }: Settings,
  { environment }: Pick<OperationIo, "environment">,
): string | undefined {
  if (leaderElect === "always" || (leaderElect === "lease" && environment.KUBERNETES_SERVICE_HOST)) return undefined;
  return name === "" ? hostname() : name;
}

/** Keelson's name and version, for the tooling annotation of an ApplySet parent. */
export function toolingOf({ version }: Pick<OperationIo, "version">): string {
  return `keelson/v${version}`;
}
