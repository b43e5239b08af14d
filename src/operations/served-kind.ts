import { KeelsonError } from "../errors/index.ts";
import { matchesPattern, type ObjectPattern, type Revision, unservedKinds } from "../history/index.ts";
import type { ApiResource, KubeClient } from "../kube/index.ts";
import type { HistoryPorts } from "./history/history-ports.ts";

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

/**
 * Checks that the API server still serves the revision's kinds. Ignores kinds that were not served when the revision was
 * stored.
 *
 * @throws KeelsonError `Refused` if a kind is no longer served
 */
export async function requireServed({ client, signal }: HistoryPorts, target: Revision): Promise<void> {
  const { revision, contents, unserved: never = [] } = target;
  const lost = (await unservedKinds(contents, client.discovery, signal)).filter((kind) => !never.includes(kind));
  if (lost.length === 0) return;
  const message = `rollback ${revision}: the API server no longer serves ${lost.join(", ")}, so the revision cannot be applied; nothing was changed`;
  throw new KeelsonError("Refused", message, { object: `revision ${revision}` });
}
