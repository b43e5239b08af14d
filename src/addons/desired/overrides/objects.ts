import { isKeelsonError } from "../../../base/errors/index.ts";
import type { FileWarning, ManifestObject, ManifestSnapshot, Problem } from "../../../kubernetes/manifest/index.ts";
import { addonOf, buildProblem, namespaceOf } from "../../../kubernetes/manifest/index.ts";
import { haveSameItems } from "../../../kubernetes/object/index.ts";
import { Expansion } from "../../source/index.ts";
import type { ReadOverrides } from "./last-good.ts";
import { type MergedObject, mergeObject } from "./merge-object.ts";
import {
  describeTarget,
  isDisabledBy,
  isForAddon,
  kindAndName,
  mergedOf,
  type Override,
  overrideProblem,
  type PackageVariables,
  problemAt,
  targetKey,
} from "./override.ts";
import { bound } from "./variables.ts";

/** Cached merge results. They are reused because the engine recognises an unchanged object by reference equality. */
export type MergeCache = WeakMap<
  ManifestObject,
  { readonly overrides: readonly Override[]; readonly result: MergedObject | Problem }
>;

/** The context for matching overrides to their target objects. */
interface ObjectsContext {
  /** Undefined when running without a cluster. An object with no namespace then matches overrides in any namespace. */
  readonly defaultNamespace: string | undefined;
  /** True if only some of the objects are known. An override that matches no object is then not reported. */
  readonly isPartial: boolean;
  /** The objects of disabled add-ons. An override that targets such an object is not an error. */
  readonly hidden: readonly ManifestObject[];
  readonly cache?: MergeCache | undefined;
  /** The variables of a package. */
  readonly variablesOf?: (name: string) => PackageVariables | undefined;
  /** Default: none. */
  readonly doubted?: ReadOverrides["doubted"];
}

/** Merges overrides into a snapshot's objects. An object whose merge fails is neither applied nor pruned. */
export function overrideObjects(
  snapshot: ManifestSnapshot,
  all: readonly Override[],
  context: ObjectsContext,
): ManifestSnapshot {
  const overrides = all.filter((each) => !isForAddon(each));
  if (overrides.length === 0 && !context.doubted?.size) return snapshot;
  const { byTarget, ambiguous, warnings } = findTargets(snapshot, overrides, context);
  const problems = [...snapshot.problems];
  const merge = boundedMerge(context.cache);
  const objects = snapshot.objects.flatMap((target) => {
    const error = doubtOf(target, context) ?? ambiguous.get(target);
    const given = byTarget.get(target);
    if (error === undefined && given === undefined) return target;
    const variables = target.package && context.variablesOf?.(target.package.name);
    const own = mergedOf(given ?? []).map((each) => bound(each, variables));
    if (error === undefined && isDisabledBy(given ?? [])) return [];
    if (error === undefined && own.length === 0) return target;
    const result = error ?? merge(target, own);
    if ("message" in result) {
      const { apiVersion, kind, name } = target;
      const identity = { apiVersion, kind, name, namespace: namespaceOf(target) };
      problems.push({ ...buildProblem({ ...result, identity, named: undefined }), addon: addonOf(target) });
      return [];
    }
    warnings.push(...result.warnings);
    return result.manifest;
  });
  return { ...snapshot, objects, problems, warnings: [...snapshot.warnings, ...warnings] };
}

/** Returns a function that merges until variables have added too much to the objects of the target's package. */
function boundedMerge(
  cache: ObjectsContext["cache"],
): (target: ManifestObject, overrides: readonly Override[]) => MergedObject | Problem {
  const expansions = new Map<string | undefined, Expansion>();
  return (target, overrides) => {
    const first = overrides.find(({ variables }) => variables !== undefined);
    if (first === undefined) return cachedMerge(target, overrides, cache);
    const expansion = expansions.get(target.package?.name) ?? new Expansion("package");
    expansions.set(target.package?.name, expansion);
    try {
      expansion.requireRoom();
      const result = cachedMerge(target, overrides, cache);
      if ("manifest" in result) expansion.count(target.body, result.manifest.body);
      return result;
    } catch (error) {
      if (!isKeelsonError(error, "LimitExceeded")) throw error;
      return overrideProblem(first.origin, error.message);
    }
  };
}

/** An object after its overrides: merged, left as it is because of an error, or undefined because it is disabled. */
export type Overridden = { readonly manifest: ManifestObject; readonly error?: string } | undefined;

/** Merges overrides into each object. `used` are the overrides that have a target. */
export function overrideEach(
  objects: readonly ManifestObject[],
  overrides: readonly Override[],
  defaultNamespace: string,
): { readonly results: readonly Overridden[]; readonly used: ReadonlySet<Override> } {
  const context = { defaultNamespace, isPartial: true, hidden: [] };
  const { byTarget, ambiguous } = findTargets({ objects, problems: [] }, overrides, context);
  const results = objects.map((manifest): Overridden => {
    const given = byTarget.get(manifest) ?? [];
    const error = ambiguous.get(manifest);
    if (error === undefined && isDisabledBy(given)) return undefined;
    const result = error ?? mergeObject(manifest, mergedOf(given));
    return "message" in result ? { manifest, error: result.message } : result;
  });
  return { results, used: new Set([...byTarget.values()].flat()) };
}

/**
 * Returns an error if an override for the object was just added to an invalid file (see `ReadOverrides.doubted`). The error
 * keeps the object from being applied. A package's objects need no error, because the package is not rendered again until
 * the file is fixed.
 */
function doubtOf(target: ManifestObject, { doubted }: ObjectsContext): Problem | undefined {
  const file = doubted?.get(kindAndName(target));
  if (file === undefined || target.package !== undefined) return undefined;
  return overrideProblem({ file }, `${describeTarget(target)} is left unchanged until this file is fixed`);
}

interface Targets {
  readonly byTarget: Map<ManifestObject, readonly Override[]>;
  readonly ambiguous: Map<ManifestObject, Problem>;
  readonly warnings: FileWarning[];
}

function findTargets(
  { objects, problems }: Pick<ManifestSnapshot, "objects" | "problems">,
  overrides: readonly Override[],
  { defaultNamespace, isPartial, hidden }: ObjectsContext,
): Targets {
  const found: Targets = { byTarget: new Map(), ambiguous: new Map(), warnings: [] };
  const byName = new Map<string, ManifestObject[]>(overrides.map(({ name }) => [name, []]));
  for (const object of objects) byName.get(object.name)?.push(object);
  const hiddenKeys = new Set(hidden.map(targetKey));
  const placeOf = (object: ManifestObject): string | undefined => namespaceOf(object) ?? defaultNamespace;
  for (const override of overrides) {
    const { namespace, kind, name, origin } = override;
    const similar = byName.get(name)?.filter((object) => object.kind.toLowerCase() === kind.toLowerCase()) ?? [];
    const targets = similar.filter(
      (object) =>
        targetKey(object) === targetKey(override) &&
        (namespace === undefined || (placeOf(object) ?? namespace) === namespace),
    );
    // An override without a namespace is ambiguous if it matches objects in different namespaces. If none of their manifests
    // names a namespace, the objects may all be cluster-scoped, so report no ambiguity.
    const isAmbiguous =
      namespace === undefined &&
      new Set(targets.map(placeOf)).size > 1 &&
      targets.some((each) => each.namespace !== undefined);
    for (const target of targets) {
      found.byTarget.set(target, [...(found.byTarget.get(target) ?? []), override]);
      if (isAmbiguous)
        found.ambiguous.set(
          target,
          problemAt(
            override,
            [],
            `it exists in several namespaces: add metadata.namespace, such as ${placeOf(target) ?? "default"}`,
          ),
        );
    }
    if (targets.length === 0 && !isPartial && !hiddenKeys.has(targetKey(override)))
      found.warnings.push({ ...origin, message: describeMissing(override, similar[0], problems[0]) });
  }
  return found;
}

function describeMissing(override: Override, similar: ManifestObject | undefined, error: Problem | undefined): string {
  if (error !== undefined && similar === undefined)
    return `${describeTarget(override)} was not found, so the override has no effect: fix ${error.file} first, which may declare it`;
  const advice =
    similar === undefined ? "correct or remove it" : `did you mean ${similar.apiVersion} ${describeTarget(similar)}?`;
  return `${describeTarget(override)} is not in any add-on, so the override has no effect: ${advice}`;
}

function cachedMerge(
  target: ManifestObject,
  overrides: readonly Override[],
  cache: MergeCache | undefined,
): MergedObject | Problem {
  const known = cache?.get(target);
  if (known !== undefined && haveSameItems(overrides, known.overrides)) return known.result;
  const result = mergeObject(target, overrides);
  cache?.set(target, { overrides, result });
  return result;
}
