// The other changes that an object may rely on. Makes no request.
import { type Engine, isMarkedToStay, type LiveRecord } from "../../../engine/index.ts";
import type { ManifestObject } from "../../../kubernetes/manifest/index.ts";
import { type ObjectRef, parseRefKey } from "../../../kubernetes/object/index.ts";
import {
  activeOf,
  changedBy,
  mayDisplace,
  memberOf,
  type Named,
  named,
  type Reason,
  type Situation,
  type State,
  type Version,
  wantedOf,
} from "../../decide/index.ts";
import type { SetView } from "../../situation/view.ts";

/** An object that is about to be created, changed or deleted. */
export interface Supplier {
  readonly ref: ObjectRef;
  readonly addon: string;
  /** Undefined if the object is about to be deleted. */
  readonly manifest: ManifestObject | undefined;
  /** The manifest that the change replaces. Undefined if there is none, or if it is not loaded. */
  readonly before?: ManifestObject | undefined;
  readonly isNew: boolean;
  /** The object is removed, and is deleted first if a webhook denies its successor because of it. */
  readonly mayGoFirst?: boolean;
  /** The cluster IPs and node ports that the live object has now. */
  readonly addresses: readonly string[];
}

type Change = Pick<Supplier, "addon" | "manifest" | "before" | "mayGoFirst"> & { readonly key: string };

/** With these reasons, an add-on's new version is known, and may still begin without a user. */
const COMING: ReadonlySet<Reason["kind"] | undefined> = new Set([
  "checking",
  "unanswered",
  "refused",
  "hooks",
] as const);

/** With these reasons, an add-on's new version is on its way, but is no supplier yet. */
const UNKNOWN: ReadonlySet<Reason["kind"] | undefined> = new Set(["rendering", "before-trial"] as const);

/**
 * The changes of a version, and the changes that the rest of the set has yet to make. One commit often changes a policy
 * or a CRD in one add-on, and the objects that need it in another add-on.
 */
export function suppliersOf(
  { view, engine }: { readonly view: SetView; readonly engine: Pick<Engine, "objects"> },
  situation: Situation,
  own: { readonly addon: string; readonly version: Version } | undefined,
): readonly Supplier[] {
  const coming = [...situation.state.addons].flatMap(([name, addon]) => {
    if (name === own?.addon) return { name, addon, version: own.version };
    const version = COMING.has(view.choiceOf(name)?.reason.kind) ? wantedOf(situation, { name, addon }) : undefined;
    return version === undefined ? [] : { name, addon, version };
  });
  const changes = [...unwritten(view, engine), ...coming.flatMap((each) => changesOf(view, situation, each))];
  return [...new Map(changes.map((change) => [change.key, change])).values()]
    .map((change) => supplierOf(view, change))
    .filter(({ manifest, isNew }) => manifest !== undefined || !isNew);
}

/** A package whose new objects are not known yet, and that does not wait for the add-on `own`. */
export function unknownSupplierOf(view: SetView, own: string): string | undefined {
  const isComing = (name: string, seen: readonly string[]): boolean => {
    const { reason } = view.choiceOf(name) ?? {};
    if (seen.includes(name) || view.situation.leader.hasFailed?.(name) === true) return false;
    if (reason?.kind !== "dependency") return seen.length > 1 || UNKNOWN.has(reason?.kind);
    return reason.after.every((each) => isComing(each, [...seen, name]));
  };
  return view.state.addons.keys().find((name) => isComing(name, [own]));
}

/** The changes that have become active since the set had the inventory `earlier`, whether or not they are written. */
export function changesSince(view: SetView, earlier: State["inventory"]): readonly Supplier[] {
  const { inventory } = view.state;
  const items = inventory === earlier ? [] : new Map([...earlier, ...inventory]);
  return [...items].flatMap(([key, { addon }]) => {
    const before = memberOf(earlier.get(key));
    const member = memberOf(inventory.get(key));
    if (member?.digest === before?.digest) return [];
    return supplierOf(view, { key, addon, manifest: view.manifestOf(member), before: view.manifestOf(before) });
  });
}

function supplierOf(view: SetView, { key, ...change }: Change): Supplier {
  const { live } = view.rowOf(key) ?? {};
  return { ...change, ref: parseRefKey(key), isNew: !live, addresses: live?.addresses ?? [] };
}

/** The changes of active versions that the engine has yet to make, and that have not failed. */
function* unwritten(view: SetView, engine: Pick<Engine, "objects">): Iterable<Change> {
  for (const { key: own, desired, live, failure } of engine.objects) {
    const isDue = live === undefined || (desired?.mode === "Reconcile" && live.applied !== desired.digest);
    if (desired !== undefined && (!isDue || failure?.isQuick === false)) continue;
    const key = view.keyOf(own);
    const { addon = "", removal } = view.state.inventory.get(key) ?? {};
    if (desired === undefined && removal === undefined) continue;
    const earlier = view.state.addons.get(addon)?.history.map(({ version }) => version.manifests.members.get(key));
    const before = view.manifestOf(earlier?.findLast((member) => member?.digest === live?.applied));
    const owner = named(view.state, addon);
    const mayGoFirst = owner !== undefined && !isKept(live) && mayDisplace(view.situation, owner, key);
    yield { key, addon, manifest: desired?.manifest, before, mayGoFirst };
  }
}

function isKept(live: LiveRecord | undefined): boolean {
  return live === undefined || isMarkedToStay(live) || live.isAdopted;
}

function changesOf(view: SetView, situation: Situation, coming: Named & { readonly version: Version }): Change[] {
  const { name: addon, version } = coming;
  const removed = [...activeOf(coming.addon).manifests.members.keys()].filter(
    (key) => !version.manifests.members.has(key),
  );
  const changed = [...changedBy(situation, { ...coming, cause: "files" })];
  return [
    ...removed.map((key) => ({ key, addon, manifest: undefined, mayGoFirst: !isKept(view.rowOf(key)?.live) })),
    ...changed.map(([key, member]) => {
      const before = view.manifestOf(memberOf(situation.state.inventory.get(key)));
      return { key, addon, manifest: view.manifestOf(member), before };
    }),
  ];
}
