import { Limiter } from "../../async/index.ts";
import { isAborted, isKeelsonError } from "../../errors/index.ts";
import type { ApiResource } from "../../kube/index.ts";
import {
  fieldOf,
  groupKindKey,
  type KubeObject,
  LAST_APPLIED_ANNOTATION,
  parseJson,
  refKey,
} from "../../object/index.ts";
import type { Cluster } from "../cluster.ts";
import { isAppliedBy } from "../set.ts";
import type { ScopedKind } from "./scope.ts";

/** What a search has found. */
export interface Found {
  /** Group-kinds that have to be looked at from now on: something was found of them, or they did not answer. */
  readonly kinds: readonly string[];
  /** Keys of the objects. */
  readonly keys: readonly string[];
}

/** Lists at once: whatever else is under way goes first. */
const PARALLEL = 8;

/**
 * Searches every kind that is not watched for objects of the set and for look-alikes: an older release, the original addon
 * manager or a state that was lost may have left them. Who may not list every kind finds nothing.
 */
export async function searchElsewhere(
  cluster: Cluster,
  watched: readonly ScopedKind[],
  signal: AbortSignal,
): Promise<Found> {
  const { client, identity } = cluster;
  if (!(await mayListAll(cluster, signal))) return { kinds: [], keys: [] };
  const seen = new Set(watched.map(({ resource }) => groupKindKey(resource)));
  const [kinds, keys] = [new Set<string>(), new Set<string>()];
  const look = async (resource: ApiResource, labelSelector: string): Promise<void> => {
    try {
      for await (const { objects } of client.list(resource, { labelSelector, metadataOnly: true, signal }))
        for (const object of objects) {
          if (!isLeft(object, cluster)) continue;
          const { namespace = "", name = "" } = object.metadata;
          keys.add(refKey({ ...resource, namespace, name }));
          kinds.add(groupKindKey(resource));
        }
    } catch (error) {
      if (isAborted(error)) throw error;
      if (!isKeelsonError(error, "Forbidden", "NotFound", "NoMatch")) kinds.add(groupKindKey(resource));
    }
  };
  const limiter = new Limiter(PARALLEL);
  const elsewhere = (await client.discovery.all(signal)).filter((resource) => {
    const kind = groupKindKey(resource);
    const isNew = canBeApplied(resource) && !seen.has(kind);
    seen.add(kind);
    return isNew;
  });
  const looks = elsewhere.flatMap((resource) => identity.selectors.map((selector) => ({ resource, selector })));
  await Promise.all(looks.map(({ resource, selector }) => limiter.run(() => look(resource, selector), signal)));
  return { kinds: [...kinds], keys: [...keys] };
}

const REVIEWS = "/apis/authorization.k8s.io/v1/selfsubjectaccessreviews";

/** One question, where else there would be a refusal for each kind. */
async function mayListAll({ client }: Cluster, signal: AbortSignal): Promise<boolean> {
  const spec = { resourceAttributes: { verb: "list", group: "*", resource: "*" } };
  const review = { apiVersion: "authorization.k8s.io/v1", kind: "SelfSubjectAccessReview", spec };
  try {
    const answer = await client.raw("POST", REVIEWS, { body: JSON.stringify(review), signal });
    return fieldOf(fieldOf(parseJson(answer.body), "status"), "allowed") === true;
  } catch (error) {
    if (isKeelsonError(error, "Forbidden", "NotFound", "NoMatch")) return false;
    throw error;
  }
}

/** Events can be, and nobody does: they come by the thousand. */
function canBeApplied({ kind, verbs }: ApiResource): boolean {
  return kind !== "Event" && ["list", "watch", "patch", "delete"].every((verb) => verbs.includes(verb));
}

function isLeft(object: KubeObject, { identity }: Cluster): boolean {
  const { labels = {}, annotations = {} } = object.metadata;
  if (identity.classLabels(labels).length === 0) return false;
  return isAppliedBy(object, identity) || annotations[LAST_APPLIED_ANNOTATION] !== undefined;
}
