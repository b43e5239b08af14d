// Remembers the digests of the directories that revisions were made from, even after the revisions are deleted. A node that
// was down may come back with such a directory, which must still be recognized as outdated.
import type { KubeClient } from "../../../kube/index.ts";
import type { SetNames } from "../state/identity.ts";
import { type OwnConfigMap, writeOwn } from "../state/own-config-map.ts";

/**
 * The annotation that lists the shortened directory digests, oldest first. They cannot be stored in the ConfigMap's `data`,
 * because earlier Keelson releases treat every key there as a node name.
 */
const ANNOTATION = "keelson.dev/expired-directories";
const MAX_KNOWN = 1_000;
const SHORT_DIGEST = 15;

/** The form in which a directory's digest is stored. */
export function shortened(digest: string): string {
  return digest.slice(0, SHORT_DIGEST);
}

/** Appends the shortened digests of `directories`, and keeps the newest `MAX_KNOWN`. */
export function appended(before: readonly string[], directories: readonly string[]): readonly string[] {
  const added = new Set(directories.map(shortened));
  return [...before.filter((digest) => !added.has(digest)), ...added].slice(-MAX_KNOWN);
}

/** The shortened digests of past directories, read from the annotation of the nodes ConfigMap. */
export function knownIn(nodes: OwnConfigMap | undefined): readonly string[] {
  return nodes?.annotations[ANNOTATION]?.split(" ") ?? [];
}

/** Returns the nodes ConfigMap's annotation of past directory digests, with `directories` appended and without `current`. */
export function withKnown(
  nodes: OwnConfigMap | undefined,
  directories: readonly string[],
  current = "",
): Record<string, string> {
  const past = knownIn(nodes).filter((digest) => digest !== shortened(current));
  return { [ANNOTATION]: appended(past, directories).join(" ") };
}

/**
 * Adds the digests in `directories` to the nodes ConfigMap, unless it already has them all. `nodes` must have just been
 * read.
 */
export async function addKnown(
  { client, names, signal }: { readonly client: KubeClient; readonly names: SetNames; readonly signal: AbortSignal },
  nodes: OwnConfigMap | undefined,
  directories: readonly string[],
): Promise<void> {
  const before = knownIn(nodes);
  if (directories.every((digest) => before.includes(shortened(digest)))) return;
  const annotations = withKnown(nodes, directories);
  await writeOwn(client, names.nodesConfigMap, { annotations, manager: `${names.manager}-nodes`, signal });
}
