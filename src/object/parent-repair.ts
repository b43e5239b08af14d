import type { JsonPatch } from "./json-patch.ts";
import { replaceParentPatches } from "./replace-parent.ts";
import type { KubeObject } from "./types.ts";

/** Enough attempts to widen the patch level by level, from a list item in a container up to the Pod template. */
const MOST_PATCHES = 6;

type Causes = readonly { readonly field?: string }[];

/**
 * Chooses which parent fields a repair replaces after each rejection. If the server rejects the patch, nothing was
 * written, and a wider one is tried. If it accepts the patch but rejects the following apply, the repair widens only
 * for the original causes, so that an unrelated error does not overwrite other managers' fields.
 */
export class ParentRepair {
  readonly #desired: KubeObject;
  readonly #known: ReadonlySet<string>;
  readonly #tried: Set<string> = new Set();
  #causes: Causes;
  #paths = "";

  /** `causes` are those of the rejected apply. */
  constructor(desired: KubeObject, causes: Causes) {
    this.#desired = desired;
    this.#known = new Set(causes.map(withoutIndices));
    this.#causes = causes;
  }

  /** The paths that the last patch from {@link next} replaces. */
  get paths(): string {
    return this.#paths;
  }

  /** The narrowest patch not yet rejected, guarded by the version of `live`; undefined if none is left. */
  next(live: KubeObject): JsonPatch | undefined {
    if (this.#tried.size === MOST_PATCHES) return undefined;
    const patches = replaceParentPatches(live, this.#desired, this.#causes);
    const patch = patches.find((each) => !this.#tried.has(pathsOf(each)));
    this.#paths = patch === undefined ? "" : pathsOf(patch);
    return patch;
  }

  patchRefused(causes: Causes): void {
    this.#tried.add(this.#paths);
    this.#causes = [...this.#causes, ...causes];
  }

  applyRefused(causes: Causes): void {
    this.#tried.add(this.#paths);
    this.#causes = causes.filter((cause) => cause.field !== undefined && this.#known.has(withoutIndices(cause)));
  }
}

/** The paths that a guarded patch replaces: its first operation is the guard. */
function pathsOf(patch: JsonPatch): string {
  return patch
    .slice(1)
    .map(({ path }) => path)
    .join(", ");
}

/** Removes the list indices from a cause's path. They refer to the server's merged list, which the client never sees. */
function withoutIndices({ field = "" }: { readonly field?: string }): string {
  return field.replaceAll(/\[\d+\]/g, "[]");
}
