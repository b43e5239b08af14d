// Charts read Helm's label and annotations with `lookup` to recognise their own objects. These marks are added only
// when an object is sent. No digest includes them, so adding them neither ends a pin nor reruns a Job. Pure.

import type { ManifestObject } from "../manifest/index.ts";
import { type DriftedField, formatPath, type KubeObject } from "../object/index.ts";
import { isFromCrds } from "../source/index.ts";

const MANAGED_BY = "app.kubernetes.io/managed-by";
const RELEASE_NAME = "meta.helm.sh/release-name";
const RELEASE_NAMESPACE = "meta.helm.sh/release-namespace";

const PATHS: ReadonlySet<string> = new Set([
  formatPath(["metadata", "labels", MANAGED_BY]),
  formatPath(["metadata", "annotations", RELEASE_NAME]),
  formatPath(["metadata", "annotations", RELEASE_NAMESPACE]),
]);

/** A chart's object with the marks, which replace the template's own values as under Helm. Helm does not mark `crds/`. */
export function withHelmMarks(tree: KubeObject, manifest: ManifestObject): KubeObject {
  const of = manifest.package;
  if (of?.isChart !== true || isFromCrds(manifest)) return tree;
  const { metadata } = tree;
  const labels = { ...metadata.labels, [MANAGED_BY]: "Helm" };
  const annotations = { ...metadata.annotations, [RELEASE_NAME]: of.name, [RELEASE_NAMESPACE]: of.namespace };
  return { ...tree, metadata: { ...metadata, labels, annotations } };
}

/** Whether a difference only shows that an earlier release of Keelson applied the object. */
export function isMissingHelmMark({ path, owner }: DriftedField, manager: string): boolean {
  return PATHS.has(path) && (owner === undefined || owner.manager === manager);
}
