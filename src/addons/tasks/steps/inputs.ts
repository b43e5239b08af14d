import { type Digest, digestOf } from "../../../kubernetes/object/index.ts";
import type { Addon } from "../../decide/index.ts";
import {
  confidentialValues,
  type FoundPackage,
  givenOf,
  hasStrayFiles,
  mergedInputOf,
  ownReleaseName,
  type PackageWithValues,
  referencesOf,
} from "../../source/index.ts";
import { formerReadingsOf, hasFormerValues, isMadeFrom, type KnownInput } from "../../state/migration/index.ts";
import type { RenderDetails } from "../../state/secret-storage/index.ts";

/** A package whose `input` is the digest that the state uses for the package's files. */
export interface IdentifiedPackage extends PackageWithValues, Pick<RenderDetails, "secrets" | "given">, KnownInput {
  /** The stored render has other values than these files give now. The package keeps them until its next upgrade. */
  readonly hasDueValues?: boolean;
}

/** The digest of the secret values of a package that has none. */
export const NO_SECRETS: Digest = digestOf([]);

/** Identifies a package with the values that `resolve` adds from the cluster. */
export function identifiedWith(
  written: FoundPackage,
  resolve: (found: FoundPackage) => FoundPackage,
): FoundPackage | IdentifiedPackage {
  const found = resolve(written);
  if (found.kind !== "valid" || written.kind !== "valid") return found;
  const { tree } = written;
  const own = identified(found);
  if (tree === undefined || written.descriptor.spec.chart === undefined) return own;
  const { packages, valuesRead, differs } = formerReadingsOf(written, found.descriptor, tree);
  const formers = packages.map(resolve).flatMap((each) => (each.kind === "valid" ? identified(each) : []));
  // The digest of the files does not show what quotes do to a variable from the cluster.
  const input = differs && referencesOf(found).length > 0 ? digestOf([own.input, valuesRead]) : own.input;
  return { ...own, input, formers, valuesRead };
}

/** Adds the digests of a package's merged input and of its secret values. */
function identified(found: PackageWithValues): IdentifiedPackage {
  const { descriptor, tree } = found;
  if (tree === undefined) return found;
  const values = confidentialValues(found);
  const isSameAsInput = referencesOf(found).length === 0 && !hasStrayFiles(descriptor, tree);
  return {
    ...found,
    dropped: descriptor.spec.valuesFiles && digestOf(descriptor.droppedValues ?? []),
    merged: isSameAsInput ? undefined : mergedInputOf(descriptor, tree),
    secrets: values.length === 0 ? undefined : digestOf([...new Set(values)].sort()),
    given: values.length === 0 ? undefined : givenOf(found),
  };
}

/**
 * Gives a package its merged input, so that moving a value to another source changes nothing. If a stored render has another
 * digest for the same files, the package gets that digest.
 */
export function withStoredInput(found: IdentifiedPackage, addon: Addon | undefined): IdentifiedPackage {
  const merged = found.merged ?? found.input;
  const { renders = [] } = addon ?? {};
  const same = renders.findLast((render) => isMadeFrom(render, found));
  const former = same === undefined ? renders.findLast((render) => hasFormerValues(render, found)) : undefined;
  if (former !== undefined) return { ...found, input: former.input, merged, hasDueValues: true };
  return { ...found, input: same?.input ?? merged, merged };
}

/** The details that a new render copies from its package. */
export function detailsOf(found: IdentifiedPackage): RenderDetails {
  const { folder, input, legacyInput, merged, optionalValues, tree, descriptor } = found;
  const { namespace } = descriptor.metadata;
  const releaseName = ownReleaseName(descriptor);
  return {
    folder,
    input,
    legacyInput,
    namespace,
    ...(releaseName !== undefined && { releaseName }),
    merged: merged === input ? undefined : merged,
    files: tree?.size,
    optionalValues,
    given: found.given,
    dropped: found.dropped,
    valuesRead: found.valuesRead,
  };
}
