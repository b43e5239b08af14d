// What a rollback makes of the directory's desired objects. Pure.

import type { Declared, DesiredInput } from "../../../converge/index.ts";
import type { Revision } from "../../../history/index.ts";
import { addonOf, namespaceOf } from "../../../manifest/index.ts";
import { parseApiVersion } from "../../../object/index.ts";
import type { Hold } from "../control/control.ts";

/** A rollback with its revision: of one add-on, or of the whole set. */
export interface Pinned {
  readonly hold: Hold;
  readonly revision: Revision;
}

const NOTHING: DesiredInput = { declared: [], mentioned: [], broken: [], isMissing: false, reduced: new Map() };

/**
 * A revision as the whole desired set. What is `broken` in the directory is noted all the same, so that on resume it hides
 * nothing: it was broken while the objects were desired.
 */
export function heldInput({ contents }: Revision, cause: string, directory: DesiredInput = NOTHING): DesiredInput {
  const { snapshot, broken } = directory;
  return { ...NOTHING, snapshot, broken, declared: withNewestCrds(contents, directory.declared), isHeld: true, cause };
}

/** A desired set in which some add-ons are as their revisions have them. */
export function withPins(input: DesiredInput, pins: ReadonlyMap<string, Revision>): DesiredInput {
  if (pins.size === 0) return input;
  const stored = [...pins].flatMap(([addon, { contents }]) =>
    contents.filter(({ manifest }) => addonOf(manifest) === addon),
  );
  const following = input.declared.filter(({ manifest }) => !pins.has(addonOf(manifest)));
  // An object that has moved to another add-on since the revision follows that add-on.
  const taken = new Set(following.map(nameOf));
  const pinned = withNewestCrds(stored, input.declared).filter((each) => !taken.has(nameOf(each)));
  const packages = new Map(
    [...(input.packages ?? [])].map(([name, facts]) => [
      name,
      pins.has(name) ? { ...facts, state: "current" as const } : facts,
    ]),
  );
  return { ...input, declared: [...following, ...pinned], packages, pinned: new Set(pins.keys()) };
}

/** A package's CRDs stay as its active render has them: users' objects may have the newer fields. */
function withNewestCrds(stored: readonly Declared[], current: readonly Declared[]): readonly Declared[] {
  const packages = new Set(stored.flatMap(({ manifest }) => manifest.package?.name ?? []));
  const newest = current.filter(
    ({ manifest }) => manifest.kind === "CustomResourceDefinition" && packages.has(manifest.package?.name ?? ""),
  );
  const replaced = new Set(newest.map(nameOf));
  return [...stored.filter((each) => !replaced.has(nameOf(each))), ...newest];
}

function nameOf({ manifest }: Declared): string {
  const { apiVersion, kind, name } = manifest;
  const isClusterScoped = kind === "Namespace" || kind === "CustomResourceDefinition";
  return [parseApiVersion(apiVersion).group, kind, isClusterScoped ? "" : namespaceOf(manifest), name].join(" ");
}

/** A rollback in words, as a cause: `rollback of dns/ to 7 by alice: the new DNS is broken`. */
export function describeRollback({ addon, revision, by, reason }: Hold): string {
  return `rollback${addon === undefined ? "" : ` of ${addon}`} to ${revision} by ${by}${reason === undefined ? "" : `: ${reason}`}`;
}
