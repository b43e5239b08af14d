import { tmpdir } from "node:os";
import { join, resolve } from "node:path";
import { systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import { dialAny } from "../kube/index.ts";
import type { Source } from "../source/index.ts";
import { type DirectorySourceOptions, isArtifactPath, openArtifact, parseReference } from "../source/index.ts";
import type { Environment } from "./io.ts";

/**
 * Creates the source for `--addon-path oci://…`. `isCached` is true only for the daemon, which caches the artifact on disk
 * across restarts.
 */
export function artifactSource(
  settings: Settings,
  files: Omit<DirectorySourceOptions, "root">,
  { environment, isCached }: { readonly environment: Environment; readonly isCached: boolean },
): Source {
  const { clock = systemClock } = files;
  const name = settings.set === "" ? "artifact" : `artifact.${settings.set}`;
  return openArtifact({
    reference: parseReference(settings.addonPath),
    keys: settings.verifyKeys,
    config: settings.registryConfig,
    environment,
    // The longest `Retry-After` delay to accept from the registry. A one-shot command waits longer, because it has only one
    // attempt. The daemon can report a failure and try again later.
    maxWaitMs: isCached ? 5_000 : 60_000,
    isPlainHttp: settings.registryPlainHttp,
    dial: dialAny(environment, settings.registryCa, clock),
    caches: isCached ? settings.stateDirs.map((folder) => join(folder, "artifacts", name)) : [],
    temporaryFolder: environment.TMPDIR || tmpdir(),
    intervalMs: settings.intervalMs,
    clock,
    files,
  });
}

/**
 * The name by which Keelson recognises the add-on source between runs. `--source` sets it. The default is the directory's
 * absolute path or, for an OCI artifact, its repository without the tag.
 */
export function sourceName({ source, addonPath }: Settings): string {
  if (source !== undefined || !isArtifactPath(addonPath)) return source ?? resolve(addonPath);
  const { host, repository } = parseReference(addonPath);
  return `oci://${host}/${repository}`;
}
