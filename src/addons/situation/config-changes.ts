// Which keys of its ConfigMaps and Secrets a version changes, and what that means for the Pods that read them. Pure.
import { identityOf, type ManifestObject, treeOf } from "../../kubernetes/manifest/index.ts";
import {
  fieldOf,
  formatPath,
  isJsonObject,
  type ObjectRef,
  ON_CONFIG_CHANGE_ANNOTATION,
  type OnConfigChange,
  onConfigChangeOf,
  parseRefKey,
} from "../../kubernetes/object/index.ts";
import { type ConfigUse, configUsesOf } from "../../kubernetes/readiness/index.ts";
import { type Addon, renderOf, type Version } from "../decide/index.ts";
import type { Bodies } from "../state/store/index.ts";

/** A ConfigMap or Secret whose data differs between two versions. */
export interface ConfigChange {
  readonly key: string;
  readonly ref: ObjectRef;
  /** Undefined if one of the manifests is missing or not in memory, so that any key may have changed. */
  readonly keys: ReadonlySet<string> | undefined;
  /** Set if only one of the versions has the object. That matters only to an optional reference. */
  readonly presence?: "added" | "removed";
}

/** The kinds that replace their Pods when their template changes. */
const ROLLING: readonly string[] = ["Deployment", "DaemonSet", "StatefulSet"];

/** Whether an object is a Deployment, DaemonSet or StatefulSet. */
export function isRolling({ group, kind }: Pick<ObjectRef, "group" | "kind">): boolean {
  return group === "apps" && ROLLING.includes(kind);
}

/**
 * The changes from one version of an add-on to another. A looked-up field is none.
 *
 * @param wasInSet whether the set had an object before, for example in another add-on
 */
export function configChangesOf(
  addon: Addon,
  [before, after]: readonly [Version, Version],
  bodies: Pick<Bodies, "get">,
  wasInSet: (key: string) => boolean,
): readonly ConfigChange[] {
  const passwords = after.passwords ?? renderOf(addon, after.render)?.details?.passwords;
  const all = new Map([...before.manifests.members, ...after.manifests.members]);
  return [...all].flatMap(([key, { isEnsureExists }]): ConfigChange | [] => {
    const [earlier, member] = [before, after].map(({ manifests }) => manifests.members.get(key));
    if (earlier?.digest === member?.digest || isEnsureExists === true) return [];
    const ref = parseRefKey(key);
    if (ref.group !== "" || (ref.kind !== "ConfigMap" && ref.kind !== "Secret")) return [];
    if (member === undefined) return { key, ref, keys: undefined, presence: "removed" };
    if (earlier === undefined) return wasInSet(key) ? [] : { key, ref, keys: undefined, presence: "added" };
    const old = dataOf(bodies.get(earlier));
    const now = dataOf(bodies.get(member));
    if (old === undefined || now === undefined) return { key, ref, keys: undefined };
    const place = identityOf({ apiVersion: "v1", ...ref });
    const isChanged = (name: string): boolean =>
      old.get(name) !== now.get(name) && passwords?.[`${place} ${formatPath(["data", name])}`]?.isLookedUp !== true;
    const keys = new Set([...old.keys(), ...now.keys()].filter(isChanged));
    return keys.size === 0 ? [] : { key, ref, keys };
  });
}

/** How a workload reads a change. Empty if it does not. Under `restart`, it may fetch the keys that it does not name. */
export function usesOf(
  { ref, keys, presence }: ConfigChange,
  workload: ObjectRef,
  manifest: ManifestObject,
  addon: Addon | undefined,
): readonly ConfigUse[] {
  if (workload.namespace !== ref.namespace || !manifest.body.includes(ref.name)) return [];
  const changed = policyOf(manifest, addon) === "restart" ? undefined : keys;
  return configUsesOf(treeOf(manifest)).filter(
    ({ kind, name, key, isOptional }) =>
      kind === ref.kind &&
      name === ref.name &&
      (presence === undefined ? key === undefined || changed?.has(key) !== false : isOptional),
  );
}

/** The `keelson.dev/on-config-change` of a workload, or else of its add-on. */
export function policyOf({ annotations }: ManifestObject, addon: Addon | undefined): OnConfigChange | undefined {
  return onConfigChangeOf(annotations[ON_CONFIG_CHANGE_ANNOTATION]) ?? addon?.settings.onConfigChange;
}

function dataOf(manifest: ManifestObject | undefined): ReadonlyMap<string, string> | undefined {
  if (manifest === undefined) return undefined;
  const tree = treeOf(manifest);
  const entries = ["data", "binaryData", "stringData"].flatMap((field) => {
    const data = fieldOf(tree, field);
    const isEncoded = field === (manifest.kind === "Secret" ? "data" : "binaryData");
    return Object.entries(isJsonObject(data) ? data : {}).map(
      ([name, value]) =>
        [name, Buffer.from(String(value ?? ""), isEncoded ? "base64" : "utf8").toString("latin1")] as const,
    );
  });
  return new Map(entries);
}
