// Which ConfigMaps and Secrets a workload's Pods read, and when they read them. Pure.
import { type KubeObject, listOf, pathOf, textOf } from "../object/index.ts";

/** One reference of a Pod template to a ConfigMap or Secret in its namespace. */
export interface ConfigUse {
  readonly kind: "ConfigMap" | "Secret";
  readonly name: string;
  /** Undefined stands for all keys. */
  readonly key: string | undefined;
  /** It is a variable or a `subPath`. Otherwise it is a file, which the kubelet updates while the container runs. */
  readonly isReadOnce: boolean;
  /** The Pod also starts without the object. */
  readonly isOptional: boolean;
}

/** The references of all containers of a workload. A volume that no container mounts has none. */
export function configUsesOf(workload: KubeObject): readonly ConfigUse[] {
  const owner = workload.kind === "CronJob" ? pathOf(workload, "spec", "jobTemplate") : workload;
  const pod = pathOf(owner, "spec", "template", "spec");
  const containers = ["initContainers", "containers"].flatMap((list) => listOf(pathOf(pod, list)));
  const entriesOf = (list: string): readonly unknown[] => containers.flatMap((each) => listOf(pathOf(each, list)));
  const volumes = new Map(listOf(pathOf(pod, "volumes")).map((volume) => [textOf(volume, "name"), volume]));
  return (["ConfigMap", "Secret"] as const).flatMap((kind) => {
    const field = kind === "Secret" ? "secret" : "configMap";
    const variables = [
      ...entriesOf("envFrom").map((each) => pathOf(each, `${field}Ref`)),
      ...entriesOf("env").map((each) => pathOf(each, "valueFrom", `${field}KeyRef`)),
    ].map((ref) => ({
      name: textOf(ref, "name"),
      key: textOf(ref, "key") || undefined,
      isReadOnce: true,
      isOptional: pathOf(ref, "optional") === true,
    }));
    const files = entriesOf("volumeMounts").flatMap((mount) => {
      const volume = volumes.get(textOf(mount, "name"));
      const sources = [volume, ...listOf(pathOf(volume, "projected", "sources"))];
      return sources.flatMap((source) => filesOf(pathOf(source, field), mount));
    });
    return [...variables, ...files].flatMap((use) => (use.name === "" ? [] : { kind, ...use }));
  });
}

function filesOf(source: unknown, mount: unknown): readonly Omit<ConfigUse, "kind">[] {
  const subPath = textOf(mount, "subPath").replace(/^\.(?:\/|$)|\/+$/g, "");
  const use = {
    name: textOf(source, "name") || textOf(source, "secretName"),
    isReadOnce: subPath !== "" || textOf(mount, "subPathExpr") !== "",
    isOptional: pathOf(source, "optional") === true,
  };
  const items = listOf(pathOf(source, "items"));
  if (items.length === 0) return [{ ...use, key: subPath || undefined }];
  const mounted = items.filter((item) => subPath === "" || `${textOf(item, "path")}/`.startsWith(`${subPath}/`));
  return mounted.map((item) => ({ ...use, key: textOf(item, "key") }));
}
