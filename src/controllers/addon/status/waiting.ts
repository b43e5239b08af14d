import type { Declared } from "../../../engine/index.ts";
import { compareSets, type SetMember } from "../../../history/index.ts";
import type { ManifestObject } from "../../../manifest/index.ts";
import { groupVersionKindOf, refKey } from "../../../object/index.ts";
import type { WaitingObject, WaitingReport } from "./status-reports.ts";

/** The maximum number of objects to list. The counts still include all objects. */
const SHOWN = 100;

interface Member extends SetMember {
  readonly manifest: ManifestObject;
}

/**
 * How the source differs from a pinned revision. Manifests are compared as written, so an omitted namespace never equals an
 * explicit one. Pure.
 */
export function waitingReport(declared: readonly Declared[], pinned: readonly Declared[]): WaitingReport {
  const before = membersOf(pinned);
  const after = membersOf(declared);
  const { added, changed, removed } = compareSets(before, after);
  const objects = [
    ...added.map((key) => waitingObject("added", after.get(key))),
    ...changed.map((key) => waitingObject("changed", after.get(key))),
    ...removed.map((key) => waitingObject("removed", before.get(key))),
  ];
  return {
    added: added.length,
    changed: changed.length,
    removed: removed.length,
    objects: objects.flat().slice(0, SHOWN),
  };
}

function membersOf(
  declared: readonly { readonly manifest: ManifestObject; readonly mode: string }[],
): ReadonlyMap<string, Member> {
  const members = new Map<string, Member>();
  for (const { manifest, mode } of declared) {
    const key = refKey(refAsWritten(manifest));
    if (!members.has(key)) members.set(key, { mode, digest: manifest.digest, manifest });
  }
  return members;
}

function refAsWritten(manifest: ManifestObject): WaitingObject["object"] {
  const { group, kind } = groupVersionKindOf(manifest);
  return { group, kind, namespace: manifest.namespace ?? "", name: manifest.name };
}

function waitingObject(action: WaitingObject["action"], member: Member | undefined): readonly WaitingObject[] {
  if (member === undefined) return [];
  return [{ action, object: refAsWritten(member.manifest), ...member.manifest.origin }];
}
