// The prune rules of the life cycle that need manifests, which the core does not read.
import { type Found, type RuleName, untilFixed } from "../../engine/index.ts";
import { type ObjectRef, PRUNE_ANNOTATION, PRUNE_CONFIRM, refKey } from "../../kubernetes/object/index.ts";
import { activeOf, type Item, isEmptied, isInstalled, type Named, pinOf, renderOf } from "../decide/index.ts";
import { isUpgradeHook } from "../tasks/hooks/hooks.ts";
import { cachedRender } from "../tasks/steps/stored-render.ts";
import { losesGeneratedValue } from "./generated-secrets.ts";
import type { RemovalsPorts } from "./ports.ts";

/** An object that the engine does not reconcile, with the add-on that had it. */
interface Candidate {
  readonly ref: ObjectRef;
  readonly item: Item | undefined;
  readonly owner: Named | undefined;
  /** Describes a document that may be the object's manifest with a typo. */
  readonly unresolved: string | undefined;
}

interface PackageRule {
  readonly name: RuleName;
  /** The rule's row in docs/reference/prune.md. */
  readonly doc?: readonly [condition: string, outcome: string];
  readonly find: (candidate: Candidate, ports: RemovalsPorts) => Found | undefined;
}

const IGNORE: Found = { effect: "ignore", message: "" };

export const PACKAGE_RULES: readonly PackageRule[] = [
  { name: "taking-over", find: ({ owner }) => (owner?.addon.adopted === undefined ? undefined : IGNORE) },
  {
    name: "became-a-hook",
    doc: ["Its chart now declares it as an upgrade hook.", "stays"],
    find: ({ ref, owner }, { view }) => {
      const render = owner && renderOf(owner.addon, activeOf(owner.addon).render);
      return isUpgradeHook(cachedRender(render, view.bodies), ref) ? IGNORE : undefined;
    },
  },
  {
    name: "unresolved",
    doc: [
      "A document with its name has a mistyped `kind`, or an `apiVersion` that is not served.",
      "deleted when the document is fixed or removed (held)",
    ],
    find: ({ unresolved }) => (unresolved === undefined ? undefined : { ...untilFixed(unresolved), doubt: "first" }),
  },
  {
    name: "package-data",
    find: ({ ref, owner, item }, { view }) => {
      if (
        ref.kind !== "Secret" ||
        owner === undefined ||
        item?.removal === undefined ||
        item.member?.isGenerated !== true
      )
        return undefined;
      const message = `the files of package ${owner.name} cannot give back its generated values`;
      return losesGeneratedValue(owner.addon, refKey(ref), view.bodies.get(item.member))
        ? { effect: "confirm", message, isLeftOver: true, isData: true }
        : undefined;
    },
  },
  {
    name: "prune-confirm",
    doc: [
      "Its package's descriptor has `keelson.dev/prune: confirm`, and the whole package is removed.",
      "needs confirmation",
    ],
    find: ({ owner }, { view: { situation } }) => {
      if (owner?.addon.settings.confirmsRemoval !== true) return undefined;
      const isLeaving = isEmptied(situation) && pinOf(situation, owner.name) === undefined;
      const message = `package ${owner.name} is marked ${PRUNE_ANNOTATION}: ${PRUNE_CONFIRM}`;
      return isLeaving || !isInstalled(activeOf(owner.addon)) ? { effect: "confirm", message } : undefined;
    },
  },
];
