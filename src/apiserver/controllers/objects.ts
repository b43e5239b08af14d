import { type JsonObject, stringifyJson } from "../../kubernetes/object/index.ts";
import { metadataOf, metaText } from "../managers/index.ts";
import {
  type Api,
  createObject,
  deleteObject,
  patchObject,
  type ServedCluster,
  type WriteRequest,
} from "../rest/index.ts";
import { textsAt } from "../strategy/index.ts";

/** Builds a controller's write request for one object. */
export function requestFor(api: Api, object: JsonObject, manager: string): WriteRequest {
  return {
    api,
    namespace: metaText(object, "namespace"),
    name: metaText(object, "name"),
    subresource: "",
    manager,
    dryRun: false,
    fieldValidation: "Ignore",
    warnings: [],
  };
}

const MERGE_PATCH = "application/merge-patch+json";

/** Creates an object if it is missing. */
export function ensureExists(cluster: ServedCluster, api: Api, object: JsonObject, manager: string): void {
  const request = requestFor(api, object, manager);
  const key = request.namespace === "" ? request.name : `${request.namespace}/${request.name}`;
  if (cluster.store.get(api.table, key) !== undefined) return;
  createObject(cluster, request, { ...object, apiVersion: api.apiVersion, kind: api.kind });
}

/** Merges `patch` into an object, or into its status. */
export function mergeInto(
  cluster: ServedCluster,
  target: { api: Api; object: JsonObject; subresource?: string; manager: string },
  patch: JsonObject,
): void {
  const request = { ...requestFor(target.api, target.object, target.manager), subresource: target.subresource ?? "" };
  patchObject(cluster, request, { contentType: MERGE_PATCH, text: stringifyJson(patch), force: false });
}

/** Removes a finalizer. Removing the last finalizer of a terminating object deletes the object. */
export function removeFinalizer(
  cluster: ServedCluster,
  target: { api: Api; object: JsonObject; manager: string },
  finalizer: string,
): void {
  const finalizers = textsAt(metadataOf(target.object), "finalizers").filter((one) => one !== finalizer);
  mergeInto(cluster, target, { metadata: { finalizers: finalizers.length === 0 ? null : finalizers } });
}

/** Deletes an object with background propagation. */
export function deleteInBackground(cluster: ServedCluster, api: Api, object: JsonObject, manager: string): void {
  const uid = metaText(object, "uid");
  deleteObject(cluster, requestFor(api, object, manager), {
    propagation: "Background",
    ...(uid === "" ? {} : { uid }),
  });
}
