import { KeelsonError } from "../errors/index.ts";
import type { KubeObject } from "../object/index.ts";
import type { ManifestFile } from "../source/index.ts";
import { readManifestFiles } from "../source/index.ts";

/** Bytes of data in one ConfigMap: the API server takes 1 MiB, metadata included. */
const BUDGET = 900_000;
/** As many as the Deployment mounts (deploy/base): also the empty ones are made, so that none keeps what has left. */
const COUNT = 8;

/** Where the ConfigMaps go. */
export interface ConfigMapNames {
  readonly namespace: string;
  /** Of the first; the others are `NAME-2`, `NAME-3`, … */
  readonly name: string;
}

/**
 * A directory of manifests, folders and all, as the ConfigMaps that a Deployment of Keelson mounts. Pure.
 *
 * @throws KeelsonError Refused where it does not fit
 */
export function configMapsOf(files: readonly ManifestFile[], names: ConfigMapNames): readonly KubeObject[] {
  const maps: Record<string, string>[] = [{}];
  const keys = new Set<string>();
  let used = 0;
  for (const { path, text } of files) {
    const size = Buffer.byteLength(text) + path.length;
    if (size > BUDGET) throw tooLarge(`${path}: ${size} bytes are more than a ConfigMap holds: divide the file`);
    if (used + size > BUDGET) {
      maps.push({});
      used = 0;
    }
    used += size;
    const map = maps.at(-1);
    if (map !== undefined) map[keyFor(path, keys)] = text;
  }
  if (maps.length > COUNT) {
    const message = `the manifests fill ${maps.length} ConfigMaps, and a Deployment mounts ${COUNT}: keep them on the nodes, with the static pod`;
    throw tooLarge(message);
  }
  return Array.from({ length: COUNT }, (_, index) => ({
    apiVersion: "v1",
    kind: "ConfigMap",
    metadata: { name: index === 0 ? names.name : `${names.name}-${index + 1}`, namespace: names.namespace },
    data: maps[index] ?? {},
  }));
}

/** A key has no folders: `dns/coredns.yaml` becomes `dns_coredns.yaml`. No two files get the same one. */
function keyFor(path: string, taken: Set<string>): string {
  const plain = path.replace(/[^-._a-zA-Z0-9]/g, "_").slice(-200);
  let key = plain;
  for (let count = 2; taken.has(key); count += 1) key = `${count}_${plain}`;
  taken.add(key);
  return key;
}

function tooLarge(message: string): KeelsonError {
  return new KeelsonError("Refused", message);
}

/** The ConfigMaps of a directory. Needs no cluster. */
export function configMaps(directory: string, names: ConfigMapNames): readonly KubeObject[] {
  return configMapsOf(readManifestFiles(directory), names);
}
