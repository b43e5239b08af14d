import type { GroupKind, JsonObject, KubeObject } from "../object/index.ts";
import { entryOf, PACKAGE_LABEL } from "../object/index.ts";

/**
 * What makes a set of objects one set: how its objects are found in the cluster and how they are proven to be its own.
 * The add-ons and the operands of the SR-IOV operator are two such sets on the same engine.
 */
export interface SetIdentity {
  /** Field manager of every server-side apply; the proof of ownership for prune. At most 128 bytes. */
  readonly manager: string;
  /**
   * Field manager for the objects of packages. Releases that do not know packages leave such objects alone. Default: `manager`.
   */
  readonly packageManager?: string;
  /**
   * Label selectors that together find every object of the set, and look-alikes. Disjoint: no object matches two.
   * One watch each for every kind.
   */
  readonly selectors: readonly string[];
  /** The labels by which an object counts as one that may be pruned: their keys, as far as they are on the object; empty means not of the class. */
  readonly classLabels: (labels: Readonly<Record<string, string>>) => readonly string[];
  /** Label keys that a release takes off. */
  readonly releasedLabels: readonly string[];
  /**
   * Namespaced kinds are looked at in this namespace alone, for sets that live in one and whose rights end there.
   * Default: in all of them.
   */
  readonly namespace?: string;
  /**
   * The kind whose objects control the set's own: a controller owner reference to one of them keeps nothing from being
   * pruned, as any other one does.
   */
  readonly controller?: GroupKind;
  /** Whether a field manager is that of another set of this program: what it applies is in good hands. Default: none is. */
  readonly isOtherSet?: (manager: string) => boolean;
  /**
   * Field managers of the program that kept this set before: what they own is folded into our entry before the first
   * apply, so that a field that leaves the set leaves the object.
   */
  readonly predecessors?: readonly string[];
  /** Which label says that an object is ensured rather than reconciled, where the set knows such objects. */
  readonly modeLabel: string | undefined;
  /** Changes an object before it is sent, for marks that every object of the set carries. */
  readonly decorate?: (object: JsonObject) => JsonObject;
}

/** A set's identity for one object: {@link SetIdentity.manager} is the field manager of that object. */
export interface ObjectIdentity extends SetIdentity {
  /** The set's other field manager. If an object moves into or out of a package, that manager's entries are migrated. */
  readonly sibling?: string;
}

/** The identity under which a plain object, or one of a package, is written. */
export function identityFor(identity: ObjectIdentity, isPackaged: boolean): ObjectIdentity {
  const { manager, packageManager, sibling } = identity;
  if (packageManager === undefined || sibling !== undefined) return identity;
  return {
    ...identity,
    manager: isPackaged ? packageManager : manager,
    sibling: isPackaged ? manager : packageManager,
  };
}

/** The package that a live object was written for; undefined for any other object. */
export function packageOf({ metadata }: KubeObject, { packageManager }: SetIdentity): string | undefined {
  const name = metadata.labels?.[PACKAGE_LABEL];
  if (name === undefined || packageManager === undefined) return undefined;
  return metadata.managedFields?.some(({ manager }) => manager === packageManager) === true ? name : undefined;
}

/** Whether the set has applied a live object, under either of its field managers. */
export function isAppliedBy(object: KubeObject, { manager, packageManager = manager }: SetIdentity): boolean {
  return (entryOf(object, manager, "Apply") ?? entryOf(object, packageManager, "Apply")) !== undefined;
}
