import type { ManagerConflict } from "../../engine/index.ts";
import type { ManifestObject, ManifestSnapshot } from "../../manifest/index.ts";
import { fieldOf, isJsonObject, parseJson } from "../../object/index.ts";

/** A field that a manifest sets although another controller manages it. */
export interface ContestedField {
  readonly manifest: ManifestObject;
  readonly message: string;
}

const AUTOSCALED: ReadonlySet<string> = new Set(["Deployment", "StatefulSet", "ReplicaSet"]);

/**
 * Finds fields that would cause a permanent field manager conflict: the `replicas` of a workload that a
 * HorizontalPodAutoscaler in the same directory scales.
 */
export function conflictingFields(snapshot: Pick<ManifestSnapshot, "objects">): readonly ContestedField[] {
  const scaled = new Map<string, string>();
  for (const manifest of snapshot.objects) {
    if (manifest.kind !== "HorizontalPodAutoscaler") continue;
    const target = fieldOf(fieldOf(parseJson(manifest.body), "spec"), "scaleTargetRef");
    const { kind, name } = isJsonObject(target) ? target : {};
    if (typeof kind === "string" && typeof name === "string")
      scaled.set(`${kind}/${manifest.namespace ?? ""}/${name}`, manifest.name);
  }
  const contested: ContestedField[] = [];
  for (const manifest of snapshot.objects) {
    const message = scaledMessage(manifest, scaled);
    if (message !== undefined) contested.push({ manifest, message });
  }
  return contested;
}

function scaledMessage(manifest: ManifestObject, scaled: ReadonlyMap<string, string>): string | undefined {
  const { kind, name, namespace = "" } = manifest;
  const autoscaler = AUTOSCALED.has(kind) ? scaled.get(`${kind}/${namespace}/${name}`) : undefined;
  if (autoscaler === undefined) return undefined;
  if (fieldOf(fieldOf(parseJson(manifest.body), "spec"), "replicas") === undefined) return undefined;
  return `HorizontalPodAutoscaler ${autoscaler} scales it: leave spec.replicas out of the manifest, or each keeps reverting the other's value`;
}

/**
 * Returns advice if `manager` is a known controller that will keep setting this field, such as an autoscaler. Returns
 * undefined for any other field manager, which may be a user.
 */
export function adviceForKnownManager(path: string, manager: string, subresource = ""): string | undefined {
  // The `scale` subresource alone does not prove that an autoscaler wrote the field, because `kubectl scale` uses it too.
  if (path === "spec.replicas" && subresource === "scale" && manager === "kube-controller-manager")
    return "an autoscaler scales it: leave spec.replicas out of the manifest";
  if (/(?:^|\.)caBundle$/.test(path) && /cert|ca-?injector|service-ca/.test(manager))
    return `${manager} injects it: leave caBundle out of the manifest`;
  return undefined;
}

/** Advice on how to end a field manager conflict. */
export function adviceOn(over: ManagerConflict["over"]): string {
  if (over.kind === "object")
    return "remove it from the directory, or find the client in the API server's audit log (a token Secret is deleted if its ServiceAccount is missing)";
  const { path, manager, subresource } = over;
  const known = adviceForKnownManager(path, manager, subresource);
  return known ?? `leave ${path} out of the manifest, or stop ${manager} from setting it`;
}
