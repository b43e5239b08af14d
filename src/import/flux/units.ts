// Reads Flux's Kustomizations as units.

import { findReleases } from "../../controllers/addon/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import type { KubeObject } from "../../object/index.ts";
import type { Term } from "../../runtime/index.ts";
import { Elsewhere } from "../clone.ts";
import { type ClusterObjects, listAt, textAt, valueAt } from "../declaration.ts";
import { idOf } from "../helm/releases.ts";
import type { Copy, Manager, Unit, UnitInputs } from "../unit.ts";
import { readByOthers } from "./declared-copies.ts";
import { draftKustomization } from "./draft.ts";
import { readKeys } from "./keys.ts";
import { FLUX_CHARTS, helmOwnerOf } from "./own-objects.ts";
import { readsAddons } from "./reads-addons.ts";
import { targetOf } from "./source.ts";
import { nameOf, type Survey, type Surveyed, survey } from "./survey.ts";
import { copyNameOf, readVariables } from "./variables.ts";

/** Reads Flux's Kustomizations. */
export async function readKustomizations(cluster: ClusterObjects): Promise<readonly Unit[]> {
  const found = await survey(cluster);
  return found.all.map((each) => unitOf(each, found));
}

function unitOf(unit: Surveyed, found: Survey): Unit {
  const { object, namespace, name, children, kept } = unit;
  const waitsForAll = valueAt(object, "spec.wait") === true;
  const known = [...found.all.map((each) => each.object), ...found.helmReleases];
  const checked = listAt(object, "spec.healthChecks").flatMap((check): readonly Manager[] => {
    const kind = textAt(check, "kind") === "HelmRelease" ? "HelmRelease" : "Kustomization";
    const target = targetOf(check, namespace);
    const exists = known.some((each) => each.kind === textAt(check, "kind") && idOf(nameOf(each)) === idOf(target));
    return exists ? [{ kind, ...target }] : [];
  });
  return {
    ...{ kind: "Kustomization", namespace, name, children, inventory: kept },
    needs: listAt(object, "spec.dependsOn").map((each) => ({ kind: "Kustomization", ...targetOf(each, namespace) })),
    covers: [...children.filter(({ kind }) => waitsForAll || kind !== "Kustomization"), ...checked],
    inputs: () => inputsOf(unit, found),
    readsAddons: (clone, addons) => [readsAddons(unit, found, { clone, addons })],
    draft: async (tools) => {
      await requireNoGenerator(object, tools);
      return draftKustomization(unit, found, tools);
    },
  };
}

async function inputsOf(unit: Surveyed, found: Survey): Promise<UnitInputs> {
  const { object } = unit;
  if (valueAt(object, "spec.kubeConfig") !== undefined)
    throw new Elsewhere("it has a kubeConfig, so its objects are in another cluster");
  const keys = await readKeys(object, found);
  const copies: Copy[] = [...keys.copies, ...(await readVariables(object, found)).copies];
  // Its package declares these copies, and would wait if a take-over had to create them.
  for (const original of readByOthers(unit, found)) {
    const data = await found.cluster.data(original.kind, original);
    copies.push({ kind: original.kind, name: copyNameOf(original), of: idOf(original), data });
  }
  return { sops: keys.sops, copies: [...new Map(copies.map((each) => [`${each.kind} ${each.name}`, each])).values()] };
}

/** A Kustomization that a chart or a ResourceSet generates would return after its deletion, and take its objects back. */
async function requireNoGenerator(object: KubeObject, term: Term): Promise<void> {
  const refuse = (generator: string): never => {
    throw new KeelsonError(
      "Refused",
      `${generator} generates it, and would create it again: declare it in Git instead`,
    );
  };
  const set = object.metadata.labels?.["resourceset.fluxcd.controlplane.io/name"];
  if (set !== undefined) refuse(`the ResourceSet ${set}`);
  const owner = helmOwnerOf(object);
  const [release] = owner === undefined ? [] : await findReleases(owner, term);
  if (owner && release && !FLUX_CHARTS.includes(release.newest.chart.metadata.name))
    refuse(`the Helm release ${idOf(owner)}`);
}
