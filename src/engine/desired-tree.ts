import { treeOf, withLiveIgnoredFields } from "../manifest/index.ts";
import {
  ADOPTED_ANNOTATION,
  APPLIED_ANNOTATION,
  digestOf,
  IGNORE_DRIFT_ANNOTATION,
  IGNORE_FIELDS_ANNOTATION,
  isJsonObject,
  type JsonObject,
  type KubeObject,
  type ObjectRef,
  stringifyJson,
} from "../object/index.ts";
import { withDenials } from "./denied-directions.ts";
import type { DesiredObject } from "./desired.ts";
import { withHelmMarks } from "./helm-marks.ts";
import type { SetIdentity } from "./set.ts";
import { withoutYieldedFields, withRolloutHash } from "./yielded-fields.ts";

/**
 * Builds the object to send from its manifest. Sets or drops the namespace, adds the set's labels and, in Reconcile mode,
 * adds the digest annotation. If `isAdopted` is true, also annotates the object as having existed before an add-on declared
 * it.
 */
export function desiredTree(desired: DesiredObject, identity: SetIdentity, isAdopted = false): KubeObject {
  const object = withDenials(withHelmMarks(treeOf(desired.manifest), desired.manifest), desired);
  const { namespace: _written, ...metadata } = object.metadata;
  const placed = desired.ref.namespace === "" ? metadata : { ...metadata, namespace: desired.ref.namespace };
  const marked =
    desired.mode === "Reconcile" ? { ...placed, annotations: annotationsWith(placed, desired, isAdopted) } : placed;
  const tree = { ...object, metadata: marked } as KubeObject;
  return identity.decorate === undefined ? tree : (identity.decorate(tree) as KubeObject);
}

/**
 * The object to create, including the fields that `keelson.dev/ignore-fields` lists. Undefined if the manifest sets none of
 * those fields.
 */
export function initialTree(desired: DesiredObject, identity: SetIdentity): KubeObject | undefined {
  const { initial } = desired.manifest;
  if (initial === undefined) return undefined;
  return desiredTree({ ...desired, manifest: { ...desired.manifest, body: initial } }, identity);
}

/**
 * Builds the object to apply over `live`. It differs from {@link desiredTree} in three ways. First, fields listed in
 * `keelson.dev/ignore-fields` get their live values if the apply would otherwise erase them. Second, a package's object
 * omits the fields that Keelson leaves to other managers, such as autoscaled replicas. Those fields are applied again when
 * the manifest changes. Third, a Service keeps the selector key of Argo Rollouts.
 */
export function treeOnto(
  live: KubeObject,
  desired: DesiredObject,
  { identity, isAdopted }: { readonly identity: SetIdentity; readonly isAdopted: boolean },
): KubeObject {
  const declared = desiredTree(ignoresFields(desired) ? withLiveValues(desired, live) : desired, identity, isAdopted);
  const tree = withRolloutHash(declared, live, identity.manager);
  const isUpgrade = live.metadata.annotations?.[APPLIED_ANNOTATION]?.startsWith(desired.digest) === false;
  return desired.manifest.package === undefined || isUpgrade
    ? tree
    : withoutYieldedFields(tree, live, identity.manager);
}

function withLiveValues(desired: DesiredObject, live: KubeObject): DesiredObject {
  const { manifest } = desired;
  const whole = treeOf({ ...manifest, body: manifest.initial ?? manifest.body });
  return { ...desired, manifest: { ...manifest, body: stringifyJson(withLiveIgnoredFields(whole, live)) } };
}

/** Whether the manifest uses `keelson.dev/ignore-fields` to leave fields to other field managers. */
export function ignoresFields({ manifest }: DesiredObject): boolean {
  return (
    manifest.initial !== undefined ||
    (manifest.annotations[IGNORE_FIELDS_ANNOTATION] ?? manifest.annotations[IGNORE_DRIFT_ANNOTATION]) !== undefined
  );
}

/**
 * Returns the object with `keelson.dev/applied` in the format of Keelson's first release: only the digest. A live object
 * with that format is compared with this result. Otherwise it would be applied again just to update the annotation.
 */
export function withBareDigest(tree: KubeObject, { digest }: DesiredObject): KubeObject {
  const annotations = { ...tree.metadata.annotations, [APPLIED_ANNOTATION]: digest };
  return { ...tree, metadata: { ...tree.metadata, annotations } };
}

/** The API server parses an apply as YAML, which folds or rejects these characters unless they are escaped. */
const NOT_YAML = /[\u007f-\u009f\u2028\u2029\ufeff\ufffe\uffff]/g;

/**
 * Serialises an object as a request body. With `uid`, an apply that races with a delete fails instead of recreating the
 * object. With `resourceVersion`, the apply succeeds only on that version.
 */
export function bodyOf(tree: KubeObject, uid: string | undefined, resourceVersion?: string): string {
  const known = resourceVersion === undefined ? { uid } : { uid, resourceVersion };
  const text = stringifyJson(uid === undefined ? tree : { ...tree, metadata: { ...tree.metadata, ...known } });
  return text.replace(NOT_YAML, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

function annotationsWith(metadata: JsonObject, { digest, ref }: DesiredObject, isAdopted: boolean): JsonObject {
  const present = isJsonObject(metadata.annotations) ? metadata.annotations : {};
  const adopted = isAdopted ? { [ADOPTED_ANNOTATION]: "true" } : {};
  return { ...present, [APPLIED_ANNOTATION]: `${digest}@${placeMark(ref)}`, ...adopted };
}

/**
 * A short hash of an object's namespace and name. It is stored on the object, so that a copy under another name can be
 * detected.
 */
export function placeMark({ namespace, name }: ObjectRef): string {
  return digestOf([namespace, name]).slice(3, 11);
}
