import type { Settings } from "../config/index.ts";
import { describeAbsence, SYSTEM_NAMESPACE } from "../controllers/addon/index.ts";
import { KeelsonError } from "../errors/index.ts";
import type { JsonObject } from "../object/index.ts";
import { loadVariants } from "../operations/index.ts";
import { type OperationIo, withClient } from "../setup/index.ts";
import { mappingAt } from "./declaration.ts";
import { ownSecret } from "./draft-files.ts";
import { type Context, secretOfExisting } from "./entry.ts";
import { packageOfRelease } from "./helm/entry.ts";
import { readInstalled } from "./helm/installed.ts";
import type { ListedRelease } from "./helm/releases.ts";
import { type ImportOptions, select } from "./selection.ts";
import type { Copy, Unit } from "./unit.ts";
import { draftUnit, originOf, packagesOfUnit } from "./unit-entry.ts";

/**
 * Runs `keelson import --secrets`: returns the Secrets and ConfigMaps that the directory's imported packages need, with their
 * Namespace if it is missing. They are read from the cluster again, because `import` stores them nowhere. Writes nothing.
 *
 * @throws KeelsonError `NotFound` if no package needs one
 */
export async function importSecrets(
  settings: Settings,
  options: ImportOptions,
  io: OperationIo,
): Promise<readonly JsonObject[]> {
  const { snapshot, packages: existing } = await loadVariants(settings, io);
  const absence = describeAbsence(snapshot);
  if (absence !== undefined) throw new KeelsonError("Unreadable", absence);
  return withClient(settings, io, async (client) => {
    const { context, releases, units } = await select(options, { client, signal: io.signal, settings, io, existing });
    const all: JsonObject[] = [];
    for (const listed of releases) all.push(...(await ofRelease(listed, context)));
    for (const unit of units) all.push(...(await ofUnit(unit, context)));
    if (all.length === 0) {
      const message = `no package in ${settings.addonPath} needs a Secret from a Helm release, Flux or Argo CD: run keelson import first, and check --addon-path`;
      throw new KeelsonError("NotFound", message, { disposition: "user" });
    }
    const system = { namespace: "", name: SYSTEM_NAMESPACE };
    const isMissing = (await context.cluster.get({ group: "", kind: "Namespace" }, system)) === undefined;
    return [
      ...(isMissing ? [{ apiVersion: "v1", kind: "Namespace", metadata: { name: SYSTEM_NAMESPACE } }] : []),
      ...new Map(all.map((each) => [JSON.stringify([each.kind, each.metadata]), each])).values(),
    ];
  });
}

/** A copy has all keys, as other packages may need them. */
async function ofRelease(listed: ListedRelease, { cluster, existing }: Context): Promise<readonly JsonObject[]> {
  const found = packageOfRelease(listed, existing);
  const wanted = (found?.descriptor.spec.valuesFrom ?? []).flatMap(({ kind, name }) => (kind === "Secret" ? name : []));
  if (found === undefined || wanted.length === 0) return [];
  const { values } = await readInstalled(listed, cluster);
  const own = ownSecret(found.name, values.secret);
  const all = wanted.includes(own.name) ? [objectOf(own)] : [];
  for (const { source, reference } of values.references)
    if (source.namespace !== SYSTEM_NAMESPACE && wanted.includes(reference.name)) {
      const data = mappingAt(await cluster.get({ group: "", kind: "Secret" }, source), "data");
      all.push({ ...objectOf({ ...own, name: reference.name }), data });
    }
  return all;
}

async function ofUnit(unit: Unit, context: Context): Promise<readonly JsonObject[]> {
  const packages = packagesOfUnit(unit, context.existing);
  if (packages.length === 0) return [];
  const inputs = await unit.inputs();
  const reading = packages.filter((each) => secretOfExisting(each).secretValues !== undefined);
  const drafts = reading.length === 0 ? [] : (await draftUnit(unit, inputs, context)).packages;
  const own = reading.flatMap((found) =>
    drafts
      .filter(({ suffix }) => suffix === originOf(found)[1])
      .map((each) => ownSecret(found.name, each.secretValues)),
  );
  return [...inputs.copies.filter(({ of, name }) => of !== `${SYSTEM_NAMESPACE}/${name}`), ...own].map(objectOf);
}

function objectOf({ kind, name, data }: Copy): JsonObject {
  const stored = (text: string): string => (kind === "Secret" ? Buffer.from(text).toString("base64") : text);
  return {
    apiVersion: "v1",
    kind,
    metadata: { namespace: SYSTEM_NAMESPACE, name },
    data: Object.fromEntries([...data].map(([key, text]) => [key, stored(text)])),
  };
}
