// Gives a DaemonSet the strategy `OnDelete` for a trial: see `decide/trial.ts`.
import { type ManifestObject, treeOf } from "../../kubernetes/manifest/index.ts";
import {
  type Digest,
  digestOf,
  equalJson,
  FIRST_NODE_ANNOTATION,
  fieldOf,
  firstNodeMsOf,
  groupKindKey,
  groupVersionKindOf,
  type JsonObject,
  pathOf,
} from "../../kubernetes/object/index.ts";
import type { PodCounts } from "../../kubernetes/readiness/index.ts";
import { type Addon, type Member, UNKNOWN_TEMPLATE } from "../decide/index.ts";
import { type Bodies, memberFor } from "../state/store/index.ts";
import { edited } from "./edited-manifest.ts";

/** Decisions ask for the same manifest again and again. */
const STAGED = new WeakMap<ManifestObject, ManifestObject>();
const TEMPLATES = new WeakMap<ManifestObject, Digest>();
/** The fields of a Pod's spec that choose a DaemonSet's nodes. */
const PLACEMENT = [["nodeSelector"], ["nodeName"], ["tolerations"], ["affinity", "nodeAffinity"]] as const;

/** Whether two manifests of a DaemonSet may choose other nodes. One that is not in memory may. */
export function changesNodes(before: ManifestObject | undefined, after: ManifestObject | undefined): boolean {
  if (before === undefined || after === undefined) return true;
  const [old, now] = [before, after].map((each) => pathOf(treeOf(each), "spec", "template", "spec"));
  return PLACEMENT.some((path) => !equalJson(pathOf(old, ...path) ?? null, pathOf(now, ...path) ?? null));
}

/** Whether a live DaemonSet keeps a rollout back. If its manifest asks for a trial and has another strategy, that is a trial. */
export function isHeldBack(counts: PodCounts | undefined): boolean {
  return counts?.isOnDelete === true && counts.outdated > 0;
}

/** For how long a manifest's new Pod template runs on one node first; 0 if it does not. */
export function trialMsOf(
  manifest: ManifestObject,
  settings: Pick<Addon["settings"], "firstNodeMs"> | undefined,
): number {
  if (groupKindKey(groupVersionKindOf(manifest)) !== "DaemonSet.apps") return 0;
  return firstNodeMsOf(manifest.annotations[FIRST_NODE_ANNOTATION]) ?? settings?.firstNodeMs ?? 0;
}

/** The digest of a workload's Pod template. */
export function templateDigestOf(manifest: ManifestObject): Digest {
  const digest = TEMPLATES.get(manifest) ?? digestOf(fieldOf(treeOf(manifest).spec, "template") ?? null);
  TEMPLATES.set(manifest, digest);
  return digest;
}

/** See `Situation.stagedOf`. A running manifest that is not in memory counts as having another template. */
export function stagedOf(
  bodies: Bodies,
  addon: Addon,
  [member, running]: readonly [Member, Member | undefined],
): Member | undefined {
  const manifest = bodies.getAsStored(member);
  if (manifest === undefined || member.isEnsureExists === true || trialMsOf(manifest, addon.settings) === 0)
    return undefined;
  const before = running && bodies.getAsStored(running);
  const stagedFrom = running?.stagedFrom ?? (before === undefined ? UNKNOWN_TEMPLATE : templateDigestOf(before));
  const object = STAGED.get(manifest) ?? withOnDelete(manifest);
  STAGED.set(manifest, object);
  if (stagedFrom === templateDigestOf(manifest) || object.digest === manifest.digest) return undefined;
  const { body: _, ...rest } = member;
  const staged = { ...rest, ...memberFor(object), file: member.file, stagedFrom };
  if (bodies.getAsStored(staged) === undefined) bodies.add([object]);
  return staged;
}

function withOnDelete(manifest: ManifestObject): ManifestObject {
  const strategy = fieldOf(treeOf(manifest).spec, "updateStrategy") as JsonObject | undefined;
  if (fieldOf(strategy, "type") === "OnDelete") return manifest;
  const updateStrategy = { ...strategy, type: "OnDelete" };
  return edited(manifest, (tree) => ({ ...tree, spec: { ...(tree.spec as JsonObject), updateStrategy } }));
}
