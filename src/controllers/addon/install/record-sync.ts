// Updates a package's record for changes that do not affect the input digest, and so need no render. Does no I/O.

import type { PackageRecord, Render, RenderDetails } from "../../../history/index.ts";
import { inPackage, type ManifestObject, type PackageRef } from "../../../manifest/index.ts";
import { type Digest, digestOf, equalJson, type KubeObject, parseJson } from "../../../object/index.ts";
import {
  confidentialValues,
  hasStrayFiles,
  inputPartsOf,
  mergedInputOf,
  type PackageWithValues,
  referencesOf,
  renderManifests,
} from "../../../source/index.ts";
import { isFromProgram } from "./records.ts";

/** The number of input aliases that a record keeps. */
const MAX_ALIASES = 20;

/**
 * A package with the digests that are compared with its record. `input` may be an alias: a different digest under which the
 * record already knows the same files.
 */
export interface AliasedPackage extends PackageWithValues, Pick<RenderDetails, "merged" | "secrets"> {
  /** If `input` is an alias, the package's real input digest. */
  readonly aliasOf?: Digest;
  /**
   * Set if an earlier Keelson release computed different chart values from the same files. The package keeps the old values
   * until its next upgrade. This field is the `merged` digest that the package will have after that upgrade.
   */
  readonly dueMerged?: Digest;
}

/**
 * Returns the package with two digests added: `merged` for its input with all values merged in, and `secrets` for its
 * secret values.
 */
export function identified(found: PackageWithValues): AliasedPackage {
  const { descriptor, tree } = found;
  if (tree === undefined) return found;
  const values = confidentialValues(found);
  const isSameAsInput = referencesOf(found).length === 0 && !hasStrayFiles(descriptor, tree);
  return {
    ...found,
    merged: isSameAsInput ? undefined : mergedInputOf(descriptor, tree),
    secrets: values.length === 0 ? undefined : digestOf([...new Set(values)].sort()),
  };
}

/** The digest of a package's or render's input, regardless of where its values came from. */
export function mergedOf({ merged, input }: Pick<RenderDetails, "merged" | "input">): Digest {
  return merged ?? input;
}

/**
 * Replaces a package's input digest with an alias, which is the digest that its record already uses for the same files:
 * - A stored render may have the same input once all values are merged. The alias is then that render's input digest.
 * - An earlier Keelson release may have stored the render. The alias is then the digest as that release computed it
 *   (`legacyInput`), because its pins and revisions refer to that digest.
 *
 * The next write of the record stores the alias in a form that earlier releases can read too.
 */
export function withAlias(found: AliasedPackage, record: PackageRecord): AliasedPackage {
  const { aliases, earlier = [], active, next } = record;
  const merged = mergedOf(found);
  const former = [active, next].find((render) => render?.merged === undefined && render?.input === found.formerInput);
  if (former !== undefined) return { ...found, input: former.input, merged: undefined, dueMerged: merged };
  const same = [...earlier, active, next].findLast((render) => render !== undefined && mergedOf(render) === merged);
  const alias = same?.input ?? aliases?.[found.input] ?? (hasLegacyRender(record) ? found.legacyInput : found.input);
  return alias === found.input ? found : { ...found, input: alias, aliasOf: found.input, merged };
}

/** Whether a record has a render from an earlier Keelson release that has not been matched to the current files yet. */
export function hasLegacyRender({ active, next }: PackageRecord): boolean {
  return [active, next].some((render) => render !== undefined && render.legacyInput === undefined);
}

/** Returns the record with the package's input alias added, if it has one. */
export function keepingAlias(record: PackageRecord, { input, aliasOf }: AliasedPackage): PackageRecord {
  if (aliasOf === undefined) return record;
  const others = Object.entries(record.aliases ?? {}).filter(([digest]) => digest !== aliasOf);
  return { ...record, aliases: Object.fromEntries([...others, [aliasOf, input]].slice(-MAX_ALIASES)) };
}

/** The details that a new render copies from its package. */
export function detailsOf(found: AliasedPackage): RenderDetails {
  const {
    folder,
    input,
    legacyInput,
    merged,
    optionalValues,
    tree,
    descriptor: { metadata, spec },
  } = found;
  const flags = { skipsHooks: spec.hooks === "Skip", isEnsureExists: spec.mode === "EnsureExists" };
  return {
    folder,
    input,
    legacyInput,
    namespace: metadata.namespace,
    ...flags,
    merged: merged === input ? undefined : merged,
    files: tree?.size,
    optionalValues,
  };
}

/**
 * Whether {@link synced} must update a render: its input digest is current, but other details are outdated. Comparing
 * `legacyInput` detects any edit of `keelson.yaml`, because that digest covers the whole file.
 */
export function isBehind(render: Render | undefined, found: AliasedPackage): boolean {
  if (render?.input !== found.input) return false;
  return (
    render.legacyInput !== found.legacyInput ||
    mergedOf(render) !== mergedOf(found) ||
    (found.tree !== undefined && !isFromProgram(render)) ||
    !equalJson(render.optionalValues ?? {}, found.optionalValues ?? {}) ||
    needsMasking(render, found)
  );
}

/** Whether some of a render's values have become secret since it was rendered, by being encrypted or moved into a Secret. */
export function needsMasking(render: Render | undefined, { input, secrets }: AliasedPackage): boolean {
  return render?.input === input && secrets !== undefined && render.secrets !== secrets;
}

/**
 * Updates a render with its package's folder and `hooks` setting. If the render was made from the same inputs, also updates
 * `mode` and line numbers.
 */
export function synced(render: Render | undefined, found: AliasedPackage): Render | undefined {
  if (render === undefined) return undefined;
  const details = detailsOf(found);
  const moved = { ...movedTo(found.folder, render), skipsHooks: details.skipsHooks };
  if (render.input !== found.input) return moved;
  if (found.tree === undefined) return { ...moved, ...details, objects: renderManifests(found) };
  const isEnsureExists = details.isEnsureExists || render.owesUpgrade === true;
  const mode = isEnsureExists ? "EnsureExists" : "Reconcile";
  const isSameMode = moved.objects.every((object) => object.package?.mode === mode);
  return {
    ...moved,
    ...details,
    isEnsureExists,
    parts: moved.parts ?? inputPartsOf(found),
    objects: isSameMode ? moved.objects : moved.objects.map((object) => inMode(object, mode)),
  };
}

/** Recomputes the digest and labels of a package's object from its body, for this mode. */
export function inMode(
  object: ManifestObject,
  mode: PackageRef["mode"] | undefined = object.package?.mode,
): ManifestObject {
  if (object.package === undefined || mode === undefined) return object;
  const tree = parseJson(object.body) as KubeObject;
  return inPackage(
    { ...object, labels: tree.metadata.labels ?? {}, digest: digestOf(tree) },
    { ...object.package, mode },
  );
}

function movedTo(folder: string, render: Render): Render {
  if (render.folder === folder) return render;
  const moved = (file: string): string => folder + file.slice(render.folder.length);
  const move = (each: ManifestObject): ManifestObject => ({
    ...each,
    origin: { ...each.origin, file: moved(each.origin.file) },
  });
  return {
    ...render,
    folder,
    objects: render.objects.map(move),
    hooks: render.hooks.map(move),
    blank: render.blank?.map(moved),
  };
}
