import { hostname } from "node:os";
import type { Settings } from "../config/index.ts";
import type { SetOptions } from "../controllers/addon/index.ts";
import { isArtifactPath } from "../source/index.ts";
import { sourceName } from "./artifact.ts";
import type { OperationIo } from "./io.ts";
import { prunePolicy } from "./prune-policy.ts";
import { renderSettings } from "./render-settings.ts";

/** The options of a set, for both the daemon and a one-shot run. */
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
    node: nodeOf(settings),
    isRemote: isArtifactPath(settings.addonPath),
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
 * This node's name, if the source is a local directory on each control-plane node. That is assumed only if Keelson's leader
 * follows the kube-controller-manager leader; otherwise returns undefined.
 */
function nodeOf({ leaderElect, hostname: name }: Settings): string | undefined {
  if (leaderElect !== "follow") return undefined;
  return name === "" ? hostname() : name;
}

/** Keelson's name and version, for the tooling annotation of an ApplySet parent. */
export function toolingOf({ version }: Pick<OperationIo, "version">): string {
  return `keelson/v${version}`;
}
