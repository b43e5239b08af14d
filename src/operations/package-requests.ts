import { systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import { namesOf, packageFoldersOf, readOwn, releaseSecrets, writePackageRequest } from "../controllers/addon/index.ts";
import { KeelsonError } from "../errors/index.ts";
import type { KubeClient } from "../kube/index.ts";
import { type OperationIo, whoAsks, withClient } from "../setup/index.ts";

/** A request that the leader, or the next `keelson apply`, follows. */
export interface PackageRequestReport {
  readonly package: string;
  /** The Helm release that was accepted. */
  readonly release?: { readonly namespace: string; readonly revision: number };
}

/** Asks for a new render of a package. */
export function refresh(settings: Settings, name: string, io: OperationIo): Promise<PackageRequestReport> {
  const names = namesOf(settings.set);
  return withClient(settings, io, async (client) => {
    const known = [...packageFoldersOf(await readOwn(client, names.statusConfigMap, io.signal)).keys()];
    if (!known.includes(name))
      throw notFound(`no package ${name} is installed; installed packages: ${known.join(", ") || "none"}`);
    await writePackageRequest(client, names, { ...(await statement(client, io)), request: "refresh", addon: name });
    return { package: name };
  });
}

/** Accepts the package of the same name as an upgrade of the current revision of a Helm release. */
export function adoptRelease(
  settings: Settings,
  { name, isDryRun }: { readonly name: string; readonly isDryRun: boolean },
  io: OperationIo,
): Promise<PackageRequestReport> {
  return withClient(settings, io, async (client) => {
    const { namespace } = settings.kubectl;
    const secrets = /^[a-z0-9][-.a-z0-9]*$/.test(name)
      ? await releaseSecrets({ name, namespace }, { client, signal: io.signal })
      : [];
    const namespaces = [...new Set(secrets.map(({ metadata }) => metadata.namespace))];
    const newest = secrets.at(-1)?.metadata;
    if (newest === undefined)
      throw notFound(`there is no Helm release ${name}; it may be migrated already: see keelson status`);
    if (namespaces.length > 1)
      throw new KeelsonError(
        "InvalidFlag",
        `there are Helm releases ${name} in ${namespaces.join(" and ")}: choose one with -n`,
      );
    const request = { request: "adopt", addon: name, release: newest.uid } as const;
    if (!isDryRun)
      await writePackageRequest(client, namesOf(settings.set), { ...(await statement(client, io)), ...request });
    return { package: name, release: { namespace: newest.namespace ?? "", revision: Number(newest.labels?.version) } };
  });
}

async function statement(
  client: KubeClient,
  io: OperationIo,
): Promise<{ readonly by: string; readonly at: string; readonly signal: AbortSignal }> {
  return {
    by: await whoAsks(client, io.environment, io.signal),
    at: new Date(systemClock.now()).toISOString(),
    signal: io.signal,
  };
}

function notFound(message: string): KeelsonError {
  return new KeelsonError("NotFound", message, { disposition: "user" });
}
