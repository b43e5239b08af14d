// Relates custom resources to their CRDs. Pure.
import { type ManifestObject, treeOf } from "../manifest/index.ts";
import { fieldOf, type GroupKind, groupKindKey, type ObjectRef } from "../object/index.ts";
import { refOfStep, type Step } from "./step.ts";

/** Whether a step writes a custom resource of `crd`. A delete does not know its plural, so only its API group is compared. */
export function writesResourceOf(crd: ObjectRef, step: Step): boolean {
  if (groupKindKey(crd) !== "CustomResourceDefinition.apiextensions.k8s.io") return false;
  const plural = "desired" in step ? step.desired.resource?.resource : crd.name.split(".")[0];
  return crd.name === `${plural}.${refOfStep(step).group}`;
}

/** The API group of Gatekeeper's constraints. Only a ConstraintTemplate adds a kind to it. */
export const CONSTRAINTS = "constraints.gatekeeper.sh";

/** Whether applying a manifest should make the API server serve a kind: it is a CRD of that group, or Gatekeeper's template for it. */
export function announces(manifest: ManifestObject, { group, kind }: GroupKind): boolean {
  if (manifest.kind === "CustomResourceDefinition") return group !== "" && manifest.name.endsWith(`.${group}`);
  if (group !== CONSTRAINTS || manifest.kind !== "ConstraintTemplate") return false;
  return ["spec", "crd", "spec", "names", "kind"].reduce<unknown>(fieldOf, treeOf(manifest)) === kind;
}
