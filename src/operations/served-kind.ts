import { matchesPattern, type ObjectPattern } from "../history/index.ts";
import type { ApiResource, KubeClient } from "../kube/index.ts";

/**
 * Resolves a pattern's kind by any name that kubectl accepts: kind, plural or short name, with or without the group.
 * Undefined if the pattern has no kind, or the API server does not serve it.
 */
export async function servedKind(
  client: KubeClient,
  pattern: ObjectPattern,
  signal: AbortSignal,
): Promise<ApiResource | undefined> {
  const { kind: name, name: object } = pattern;
  if (name === undefined) return undefined;
  const isNamed = ({ group, kind, resource, shortNames = [] }: ApiResource): boolean =>
    matchesPattern({ group, kind, namespace: "", name: object }, { ...pattern, namespace: undefined }) ||
    [resource, ...shortNames].some((each) => name === each || name === `${each}.${group}`);
  return (await client.discovery.all(signal)).find(isNamed);
}

/** If the pattern's kind is a short name that only the API server knows, replaces it with the kind's real name. */
export async function asServed(
  client: KubeClient,
  pattern: ObjectPattern,
  signal: AbortSignal,
): Promise<ObjectPattern> {
  const found = await servedKind(client, pattern, signal);
  if (found === undefined) return pattern;
  const { kind, group } = found;
  return { ...pattern, kind: (group === "" ? kind : `${kind}.${group}`).toLowerCase() };
}
