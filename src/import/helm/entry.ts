// Prepares the packages of Helm releases.

import { join } from "node:path";
import { isAborted, isKeelsonError } from "../../errors/index.ts";
import { equalJson, isJsonObject, type KubeObject } from "../../object/index.ts";
import { unmatchedEntries } from "../../render/index.ts";
import { type FoundPackage, releaseNameOf, type ValidPackage } from "../../source/index.ts";
import { describeOwn } from "../argo-cd/left-out.ts";
import { argoInRelease, deletionsOf } from "../argo-cd/own-objects.ts";
import { filesOf, ownSecret } from "../draft-files.ts";
import { type Context, type Entry, failed, idOfRelease, inNamespace, planPackage, secretOfExisting } from "../entry.ts";
import type { ImportedRelease } from "../report.ts";
import type { Copy, UnitInputs } from "../unit.ts";
import { parseDocuments } from "../values-text.ts";
import { findChart } from "./chart.ts";
import { type Installed, readInstalled } from "./installed.ts";
import { chooseIntegers } from "./integers.ts";
import { linksOf, type Nesting, readNesting } from "./nested.ts";
import { type Comparison, compare, draftOf, omittedPatches, type Parts, requireOpenDefaults } from "./package.ts";
import { idOf, type ListedRelease, type ReleaseName } from "./releases.ts";

/** The entry of a release. */
export interface ReleaseEntry extends Entry<ImportedRelease> {
  /** The ids of the releases that it depends on. */
  readonly needs?: readonly string[];
}

/** What a release's package depends on, besides the release. */
interface Surroundings {
  /** Another selected release has the same name. */
  readonly hasTwin: boolean;
  readonly sops: UnitInputs["sops"];
}

type Packaged = Pick<Entry, "packages"> &
  Comparison &
  Pick<ImportedRelease, "secretValues" | "existed"> & { readonly notes: readonly string[] };

/** The package of a release among those of a directory. */
export function packageOfRelease(release: ReleaseName, packages: readonly FoundPackage[]): ValidPackage | undefined {
  return packages
    .flatMap((each) => (each.kind === "valid" && each.descriptor.spec.chart !== undefined ? each : []))
    .find(
      ({ descriptor }) =>
        releaseNameOf(descriptor) === release.name && descriptor.metadata.namespace === release.namespace,
    );
}

/** Compares a release with its package, which is built if the directory has none. Writes nothing. */
export async function prepareRelease(
  listed: ListedRelease,
  surroundings: Surroundings,
  context: Context,
): Promise<ReleaseEntry> {
  const { name, namespace } = listed;
  const id = idOfRelease(listed);
  try {
    const read = await readInstalled(listed, context.cluster);
    const nesting = await readNesting(read, context.cluster, context);
    const { revision, declared, release } = read;
    const row = {
      name,
      namespace,
      chart: `${revision.chart.metadata.name} ${revision.chart.metadata.version}`,
      ...(declared.controller && { controller: declared.controller }),
      ...(nesting.parent && { parent: idOf(nesting.parent) }),
    };
    const links = { id, linked: linksOf(nesting), needs: declared.dependencies.map(idOfRelease) };
    if (nesting.isOnlyParent) {
      const message = `it has only the HelmReleases of ${nesting.children.map(idOf).join(", ")}`;
      return {
        ...links,
        row: { ...row, message, storage: release.storage },
        packages: [],
        differences: [],
        managers: [],
      };
    }
    // A package would bring Argo CD and its Applications back. A release with nothing else is here only if it was named.
    const argo = argoInRelease(revision.manifest, namespace);
    const ofArgo = argo.isAll ? [] : argo.own;
    const {
      packages,
      differences,
      managers,
      unready = [],
      next,
      notes,
      ...kept
    } = await packaged(withPatches(read, [...nesting.patches, ...deletionsOf(ofArgo)]), surroundings, context);
    const copies = copiesOf(read).map((copy) => ({ name: copy.name, of: copy.of }));
    const isOtherTool = declared.controller === undefined && release.controller !== undefined;
    const warnings = [
      ...declared.notes,
      ...read.values.notes,
      ...describeNextUpgrade(next),
      ...notes,
      ...describeOwn(ofArgo),
      ...nesting.children.map(
        (each) => `a patch leaves out the HelmRelease of ${idOf(each)}, which becomes a package: keep that patch`,
      ),
      ...(isOtherTool ? [`${release.controller} manages it: stop that without uninstalling the release`] : []),
    ];
    const needsAdopt = release.controller !== undefined || release.storage !== namespace;
    const details = { needsAdopt, ...kept, ...(copies.length > 0 && { copies }), warnings };
    return { ...links, row: { ...row, ...details }, packages, differences, managers, unready };
  } catch (error) {
    if (!isKeelsonError(error) || isAborted(error)) throw error;
    const chart = "release" in listed ? listed.release.newest.chart.metadata : undefined;
    return failed(id, { name, namespace, ...(chart && { chart: `${chart.name} ${chart.version}` }) }, error.message);
  }
}

async function packaged(installed: Installed, { hasTwin, sops }: Surroundings, context: Context): Promise<Packaged> {
  const { revision, declared, values } = installed;
  const existing = packageOfRelease(installed, context.existing);
  const qualified = `${installed.namespace}-${installed.name}`;
  const name = existing?.name ?? context.names.take(hasTwin ? [qualified] : [installed.name, qualified], ".");
  // The Secrets do not exist yet, and the user may lack the key to an encrypted file. So all secret values come from memory.
  const opening = { ...context, inputs: { sops, copies: [...copiesOf(installed), ownSecret(name, values.secret)] } };
  const objects = objectsOf(installed);
  if (existing !== undefined) {
    const compared = await compare(installed, existing.folder, opening);
    return { ...compared, ...secretOfExisting(existing), existed: true, packages: [{ name, objects }], notes: [] };
  }
  const folder = join(context.settings.addonPath, name);
  const chart = await findChart(revision, declared, { ...context.search, folder });
  requireOpenDefaults({ installed, chart });
  const compareParts = (parts: Parts): Promise<Comparison> =>
    compare(installed, filesOf(draftOf(parts), { name }), opening);
  const { integers, ...compared } = await chooseIntegers(values, (each) =>
    compareParts({ installed, chart, integers: each }),
  );
  const without = await idleEntries(compared, (each) => compareParts({ installed, chart, integers, without: each }));
  // A values file cannot win over `valuesFrom`, so such values need a reference of their own.
  const options = { name, objects, mayEncrypt: !values.isSecretOverriding };
  const draft = draftOf({ installed, chart, integers, without });
  const { planned, notes, ...rest } = await planPackage(draft, options, context);
  const differences = [...omittedPatches(installed), ...compared.differences];
  const idle =
    without.length === 0 ? [] : [`its post-renderers' ${without.join(", ")} match nothing, and are left out`];
  return { ...compared, ...rest, notes: [...notes, ...idle], differences, packages: [planned] };
}

/** Flux accepts a patch or an image that matches nothing, and `keelson lint` does not. A part of such a patch may match. */
async function idleEntries(
  { next }: Comparison,
  compareWithout: (entries: readonly string[]) => Promise<Comparison>,
): Promise<readonly string[]> {
  const entries = next?.kind === "renders" ? [...new Set(unmatchedEntries(next.warnings))] : [];
  if (next?.kind !== "renders" || entries.length === 0) return [];
  const { next: other } = await compareWithout(entries);
  return other?.kind === "renders" && equalJson(other.changes, next.changes) ? entries : [];
}

function withPatches(installed: Installed, added: Nesting["patches"]): Installed {
  const { declared } = installed;
  if (added.length === 0) return installed;
  const patches = [...(declared.spec.patches ?? []), ...added];
  return { ...installed, declared: { ...declared, spec: { ...declared.spec, patches } } };
}

/** The Secrets of `valuesFrom`, with the keys that the release reads. */
function copiesOf({ values: { references } }: Installed): readonly Copy[] {
  const sources = new Map(references.map(({ reference, source }) => [reference.name, idOf(source)]));
  return [...sources].map(([name, of]) => {
    const own = references.filter(({ reference }) => reference.name === name);
    const data = new Map(own.map(({ reference, text }) => [reference.valuesKey ?? "values.yaml", text]));
    return { kind: "Secret", name, of, data };
  });
}

/** Helm's manifest lacks the objects of `crds/`. */
function objectsOf({ revision: { manifest, chart }, namespace }: Installed): readonly KubeObject[] {
  const crds = chart.files.filter(({ name }) => name.startsWith("crds/"));
  const texts = [manifest, ...crds.map(({ data }) => Buffer.from(data, "base64").toString())];
  const isObject = (each: unknown): each is KubeObject =>
    isJsonObject(each) && typeof each.apiVersion === "string" && isJsonObject(each.metadata);
  return inNamespace(texts.flatMap(parseDocuments).filter(isObject), namespace);
}

function describeNextUpgrade(next: Comparison["next"]): readonly string[] {
  if (next === undefined) return [];
  if (next.kind === "fails") return [`its next upgrade would fail: ${next.message}`];
  if (next.changes.length === 0) return [];
  const what = next.isOnlyNewlines
    ? "changes only the newlines at the end of these texts, as Helm 4 does after Helm 3"
    : "also changes these fields, which the package renders differently from the release";
  return [`its next upgrade ${what}: ${next.changes.join("; ")}`];
}
