// What the cluster says about all Kustomizations together: which objects each has, and what they share.

import { MANAGER_KINDS, releaseOfHelmRelease } from "../../../controllers/addon/index.ts";
import { type KubeObject, managerMarksOf, type ObjectRef, refKey } from "../../../object/index.ts";
import { type ClusterObjects, listAt, textAt, valueAt } from "../declaration.ts";
import { idOf, type ReleaseName } from "../releases.ts";
import type { Manager } from "../unit.ts";
import { fluxChartOf, isFluxKind, isInstallation, mayBeInstallation, type UsedNamespaces } from "./own-objects.ts";

/** One Kustomization, with what is known about its objects. */
export interface Surveyed extends ReleaseName {
  readonly object: KubeObject;
  readonly children: readonly Manager[];
  /** The objects that it runs and that its package should have. */
  readonly kept: readonly ObjectRef[];
  /** The objects that it declares, but that another Kustomization has applied last. */
  readonly shared: readonly { readonly ref: ObjectRef; readonly owner: string }[];
}

/** All Kustomizations and HelmReleases of the cluster. */
export interface Survey {
  readonly cluster: ClusterObjects;
  readonly all: readonly Surveyed[];
  readonly helmReleases: readonly KubeObject[];
  readonly used: UsedNamespaces;
}

export async function survey(cluster: ClusterObjects): Promise<Survey> {
  const objects = await cluster.list(MANAGER_KINDS.Kustomization);
  if (objects.length === 0) return { cluster, all: [], helmReleases: [], used: new Set() };
  const helmReleases = (await cluster.list(MANAGER_KINDS.HelmRelease)).filter((each) => !fluxChartOf(each));
  const managers = [...objects, ...helmReleases, ...(await cluster.list(MANAGER_KINDS.HelmChart))];
  const inventories = new Map(objects.map((each) => [each, inventoryOf(each)]));
  const declarers = new Map<string, readonly string[]>();
  for (const [object, refs] of inventories)
    for (const key of refs.map(refKey)) declarers.set(key, [...(declarers.get(key) ?? []), idOf(nameOf(object))]);

  const found: (Surveyed & { readonly labelled: readonly KubeObject[] })[] = [];
  for (const [object, refs] of inventories) {
    const own = refs.filter((ref) => !isFluxKind(ref) && !isK3sChart(ref));
    const installation = await installationAmong(own, cluster);
    const rest = own.filter((ref) => !installation.has(ref));
    const shared = await sharedAmong(rest, { id: idOf(nameOf(object)), declarers }, cluster);
    const kept = rest.filter((ref) => !shared.some((each) => each.ref === ref));
    const children = childrenOf(object, refs, managers);
    found.push({ ...nameOf(object), object, children, kept, shared, labelled: [...installation.values()] });
  }
  const used = new Set([
    ...found.flatMap(({ kept }) => kept.map(({ namespace }) => namespace)),
    ...helmReleases.map((each) => releaseOfHelmRelease(each).namespace),
  ]);
  const all = found.map(({ labelled, ...each }) => {
    const names = labelled.filter((one) => !isInstallation(one, used)).map((one) => nameOf(one).name);
    return {
      ...each,
      kept: [...each.kept, ...names.map((name) => ({ group: "", kind: "Namespace", namespace: "", name }))],
    };
  });
  return { cluster, all, helmReleases, used };
}

export function nameOf({ metadata: { namespace = "", name = "" } }: KubeObject): ReleaseName {
  return { namespace, name };
}

/** The Kustomization that has applied an object last, according to the object's labels. */
export function ownerOf(object: KubeObject): ReleaseName | undefined {
  return managerMarksOf(object)?.find(({ kind }) => kind === "Kustomization");
}

/** The Ready condition of one of Flux's objects. */
export function readinessOf(object: KubeObject): { readonly isReady: boolean; readonly reason: string } {
  const ready = listAt(object, "status.conditions").find((each) => textAt(each, "type") === "Ready");
  return { isReady: textAt(ready, "status") === "True", reason: textAt(ready, "reason") };
}

/** An entry is `NAMESPACE_NAME_GROUP_KIND`. A colon in the name is written as two underscores. */
export function inventoryOf(kustomization: KubeObject): readonly ObjectRef[] {
  return listAt(kustomization, "status.inventory.entries").flatMap((entry) => {
    const [, namespace = "", name, group = "", kind = ""] =
      /^([^_]*)_(.+)_([^_]*)_([^_]+)$/.exec(textAt(entry, "id")) ?? [];
    return name === undefined ? [] : { group, kind, namespace, name: name.replaceAll("__", ":") };
  });
}

function isK3sChart({ group, kind }: ObjectRef): boolean {
  return group === MANAGER_KINDS.HelmChart.group && kind === "HelmChart";
}

/** The inventory of a Kustomization that is not ready can lack objects that it has applied. */
function childrenOf(parent: KubeObject, refs: readonly ObjectRef[], managers: readonly KubeObject[]): Manager[] {
  const listed = new Set(refs.map(refKey));
  const isComplete = readinessOf(parent).isReady && valueAt(parent, "status.inventory") !== undefined;
  return managers.flatMap((each) => {
    const kind = each.kind as Manager["kind"];
    const owner = ownerOf(each);
    const isLabelled = owner !== undefined && idOf(owner) === idOf(nameOf(parent));
    const isListed = listed.has(refKey({ group: MANAGER_KINDS[kind].group, kind, ...nameOf(each) }));
    return each !== parent && (isListed || (isLabelled && !isComplete)) ? { kind, ...nameOf(each) } : [];
  });
}

/** Only a Kustomization with Flux's CRDs installs Flux, so the objects of all others cost no request. */
async function installationAmong(
  refs: readonly ObjectRef[],
  cluster: ClusterObjects,
): Promise<ReadonlyMap<ObjectRef, KubeObject>> {
  const found = new Map<ObjectRef, KubeObject>();
  const isFluxCrd = ({ kind, name }: ObjectRef): boolean =>
    kind === "CustomResourceDefinition" && isFluxKind({ group: name.replace(/^[^.]*\./, "") });
  for (const ref of refs.some(isFluxCrd) ? refs.filter(mayBeInstallation) : []) {
    const live = await cluster.get(ref, ref);
    if (live !== undefined && isInstallation(live, new Set())) found.set(ref, live);
  }
  return found;
}

async function sharedAmong(
  refs: readonly ObjectRef[],
  { id, declarers }: { readonly id: string; readonly declarers: ReadonlyMap<string, readonly string[]> },
  cluster: ClusterObjects,
): Promise<Surveyed["shared"]> {
  const shared: Surveyed["shared"][number][] = [];
  for (const ref of refs) {
    const ids = declarers.get(refKey(ref)) ?? [];
    if (ids.length < 2) continue;
    const live = await cluster.get(ref, ref);
    const labelled = live && ownerOf(live);
    const owner = ids.find((each) => labelled !== undefined && each === idOf(labelled)) ?? ids[0] ?? id;
    if (owner !== id) shared.push({ ref, owner });
  }
  return shared;
}
