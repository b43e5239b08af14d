// Detects which nodes run a Keelson release that supports environments. Every release records the node's directory digest
// under the node's name in the nodes ConfigMap. Releases that support environments also copy the digest to an annotation.
// If that annotation is missing or differs, the node runs an older release.

import type { KubeReader } from "../../../kube/index.ts";
import { contentDigest } from "../../../manifest/index.ts";
import type { SetNames } from "./identity.ts";
import { type OwnConfigMap, readOwn } from "./own-config-map.ts";

/** The key of the annotation that copies a node's digest. It has a hash, because a node name may be too long for a key. */
export function releaseMark(node: string): string {
  return `keelson.dev/environments-${hashOf(node)}`;
}

/** The key of the annotation that identifies the files from which a node's digest was computed. */
export function filesMark(node: string): string {
  return `keelson.dev/files-${hashOf(node)}`;
}

/** The key of the annotation with the time at which a node's digest last changed, in milliseconds since the epoch. */
export function timeMark(node: string): string {
  return `keelson.dev/changed-${hashOf(node)}`;
}

/** The value of a node's {@link filesMark}. Undefined if an older Keelson release has since replaced the node's digest. */
export function notedFiles(nodes: OwnConfigMap | undefined, node: string): string | undefined {
  return nodes?.annotations[releaseMark(node)] === nodes?.data[node] ? nodes?.annotations[filesMark(node)] : undefined;
}

function hashOf(node: string): string {
  return contentDigest(node).replace(/\W/g, "").slice(-16);
}

/** The nodes whose directory digest was last recorded by a Keelson release that does not support environments. */
export async function olderNodes(client: KubeReader, names: SetNames, signal: AbortSignal): Promise<readonly string[]> {
  const { data = {}, annotations = {} } = (await readOwn(client, names.nodesConfigMap, signal)) ?? {};
  return Object.keys(data)
    .filter((node) => annotations[releaseMark(node)] !== data[node])
    .sort();
}
