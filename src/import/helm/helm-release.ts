// Reads a release's declaration from its Flux HelmRelease (helm.toolkit.fluxcd.io, v2 and its betas).

import { MANAGER_KINDS, releaseOfHelmRelease } from "../../controllers/addon/index.ts";
import { fieldOf, isJsonObject, type JsonObject, type KubeObject, leavesOf } from "../../object/index.ts";
import { mergeValues, type PackagePatch, valueIn, withTarget } from "../../source/index.ts";
import {
  type ClusterObjects,
  type Controller,
  type Declaration,
  listAt,
  mappingAt,
  type SecretKey,
  textAt,
  valueAt,
} from "../declaration.ts";
import { derivedTest, keysIn } from "../derived-text.ts";
import { sourcePathOf, targetOf } from "../flux/source.ts";
import { type Inherited, inheritedVariables, secretsAmong } from "../flux/variables.ts";
import { formatValues, parseValues } from "../values-text.ts";
import { type ChartInSource, inRepository } from "./chart.ts";
import { idOf, type ReleaseName } from "./releases.ts";

/** The declaration of a release; undefined if no HelmRelease manages it. */
export async function fluxDeclaration(
  release: ReleaseName,
  cluster: ClusterObjects,
): Promise<(Declaration & ChartInSource) | undefined> {
  // A HelmRelease with a kubeConfig installs into another cluster.
  const all = (await cluster.list(MANAGER_KINDS.HelmRelease)).filter(({ spec }) => !fieldOf(spec, "kubeConfig"));
  const object = all.find((each) => idOf(releaseOfHelmRelease(each)) === idOf(release));
  if (object === undefined) return undefined;
  const own = targetOf(object.metadata, "");
  const named = (list: KubeObject): readonly string[] =>
    listAt(list, "spec.dependsOn").map((each) => idOf(targetOf(each, list.metadata.namespace ?? "")));
  const byId = new Map(all.map((each) => [idOf(targetOf(each.metadata, "")), each]));
  const missing = named(object).filter((id) => !byId.has(id));
  const account = textAt(object, "spec.serviceAccountName");
  const { configMaps, ...values } = await valuesOf(object, cluster);
  // Another Kustomization may have substituted its variables into a ConfigMap.
  const variables = await inheritedVariables([object, ...configMaps], cluster);
  const spec = specOf(object);
  return {
    controller: { kind: "HelmRelease", ...own, ...sourceChartOf(object) },
    ...(await chartOf(object, cluster)),
    ...values,
    substituted: secretsAmong(variables),
    dependencies: named(object).flatMap((id) => [byId.get(id) ?? []].flat().map(releaseOfHelmRelease)),
    spec,
    notes: [
      ...describeCopied(configMaps, usedIn([values.openValues, spec.patches, spec.images], variables)),
      ...missing.map((id) => `its dependency on the HelmRelease ${id}, which does not exist, is left out`),
      ...(listAt(object, "spec.driftDetection.ignore").length === 0
        ? []
        : ["driftDetection.ignore does not carry over: add keelson.dev/ignore-fields to those objects with a patch"]),
      ...(account === ""
        ? []
        : [
            `serviceAccountName ${account} does not carry over: its objects and hooks are applied with Keelson's own permissions`,
          ]),
    ],
  };
}

/** The names of the variables whose text is in a value. The cluster has only the result of the substitution. */
function usedIn(value: unknown, variables: readonly Inherited[]): readonly string[] {
  const texts = [...keysIn(value), ...leavesOf(value).map((leaf) => String(leaf.value))];
  const isUsed = ({ text }: Inherited): boolean => texts.some(derivedTest([text]));
  return [...new Set(variables.filter(isUsed).map(({ name }) => name))].sort();
}

function describeCopied(configMaps: readonly KubeObject[], variables: readonly string[]): readonly string[] {
  const ids = [...new Set(configMaps.map(({ metadata }) => idOf(targetOf(metadata, ""))))];
  const named = (what: string, names: readonly string[]): readonly string[] =>
    names.length === 0 ? [] : [`the ${what}${names.length > 1 ? "s" : ""} ${names.join(", ")}`];
  const sources = [...named("ConfigMap", ids), ...named("variable", variables)].join(" and ");
  if (sources === "") return [];
  return [
    `its package has today's values of ${sources}, and later edits there do not reach the release: edit the package's files instead, or the Secret that has its secret values`,
  ];
}

/** The HelmChart that Flux creates for a HelmRelease's `spec.chart`, beside the chart's source. */
function sourceChartOf(object: KubeObject): Pick<Controller, "sourceChart"> {
  if (valueAt(object, "spec.chart") === undefined) return {};
  const { name, namespace } = targetOf(object.metadata, "");
  const beside = textAt(object, "spec.chart.spec.sourceRef.namespace") || namespace;
  return { sourceChart: { namespace: beside, name: `${namespace}-${name}` } };
}

async function chartOf(
  { spec, metadata: { namespace = "" } }: KubeObject,
  cluster: ClusterObjects,
): Promise<Pick<Declaration, "charts" | "chartHint" | "hasOtherDefaults"> & ChartInSource> {
  const sourceOf = (reference: unknown, within: string): Promise<KubeObject | undefined> =>
    cluster.get({ group: "source.toolkit.fluxcd.io", kind: textAt(reference, "kind") }, targetOf(reference, within));
  const referenced = await sourceOf(fieldOf(spec, "chartRef"), namespace);
  if (textAt(spec, "chartRef.kind") === "OCIRepository") {
    const chart = textAt(referenced, "spec.url");
    // The tag need not be the chart's version. The revision is `TAG@sha256:…`, or only the digest.
    const [, tag = textAt(referenced, "spec.ref.tag")] =
      /^([^@]+)@/.exec(textAt(referenced, "status.artifact.revision")) ?? [];
    const digest = textAt(referenced, "spec.ref.digest");
    const pinned = digest === "" ? [] : [{ chart: `${chart}@${digest}` }];
    const tagged = tag === "" ? [] : [{ chart, version: tag.replaceAll("_", "+") }];
    return { charts: chart.startsWith("oci://") ? [...tagged, { chart }, ...pinned] : [] };
  }
  const template = referenced?.spec ?? valueAt(spec, "chart.spec");
  const source = await sourceOf(fieldOf(template, "sourceRef"), referenced?.metadata.namespace ?? namespace);
  const [chart, url, kind] = [
    textAt(template, "chart"),
    textAt(source, "spec.url"),
    textAt(template, "sourceRef.kind"),
  ];
  const hasOtherDefaults = listAt(template, "valuesFiles").length > 0 || textAt(template, "valuesFile") !== "";
  if (kind === "HelmRepository") return { charts: inRepository(url, chart), hasOtherDefaults };
  const chartHint = `Flux takes it from ${chart} in the ${kind} ${textAt(template, "sourceRef.name")}`;
  if (kind === "") return { charts: [], hasOtherDefaults };
  const target = targetOf(fieldOf(template, "sourceRef"), referenced?.metadata.namespace ?? namespace);
  const inSource = await sourcePathOf({ ...target, kind, path: chart }, cluster);
  return { charts: [], hasOtherDefaults, chartHint, inSource };
}

/** The values of ConfigMaps count as the HelmRelease's own, so they move into the package. */
async function valuesOf(
  { spec, metadata: { namespace = "" } }: KubeObject,
  cluster: ClusterObjects,
): Promise<Pick<Declaration, "openValues" | "secretKeys"> & { readonly configMaps: readonly KubeObject[] }> {
  const configMaps: KubeObject[] = [];
  const secretKeys: SecretKey[] = [];
  let [files, targets]: [JsonObject, { path: string; value: unknown }[]] = [{}, []];
  for (const reference of listAt(spec, "valuesFrom")) {
    const key = {
      ...targetOf(reference, namespace),
      valuesKey: textAt(reference, "valuesKey") || "values.yaml",
      targetPath: textAt(reference, "targetPath") || undefined,
      isOptional: fieldOf(reference, "optional") === true,
      isLiteral: fieldOf(reference, "literal") === true,
    };
    if (textAt(reference, "kind") !== "ConfigMap") {
      secretKeys.push(key);
      continue;
    }
    const configMap = await cluster.get({ group: "", kind: "ConfigMap" }, key);
    const text = fieldOf(configMap?.data, key.valuesKey);
    if (configMap === undefined || typeof text !== "string") continue;
    configMaps.push(configMap);
    if (key.targetPath === undefined) files = mergeValues(files, parseValues(text) ?? {});
    else targets = [...targets, { path: key.targetPath, value: key.isLiteral ? text : valueIn(text) }];
  }
  return {
    configMaps,
    secretKeys,
    openValues: targets.reduce(withTarget, mergeValues(files, mappingAt(spec, "values"))),
  };
}

function specOf({ spec }: KubeObject): Declaration["spec"] {
  const renderers = listAt(spec, "postRenderers").map((each) => fieldOf(each, "kustomize"));
  const patches = [...renderers.flatMap(patchesOf), ...commonPatch(mappingAt(spec, "commonMetadata"))];
  const images = renderers.flatMap((each) => listAt(each, "images")).filter(isJsonObject);
  const installsCrds = (textAt(spec, "install.crds") || (valueAt(spec, "install.skipCRDs") ? "Skip" : "")) !== "Skip";
  const skipsSchema = ["install", "upgrade"].some(
    (action) => valueAt(spec, `${action}.disableSchemaValidation`) === true,
  );
  return {
    ...(patches.length > 0 && { patches }),
    ...(images.length > 0 && { images }),
    ...(valueAt(spec, "upgrade.disableHooks") === true && { hooks: "Skip" }),
    ...(!installsCrds && !textAt(spec, "upgrade.crds").startsWith("Create") && { crds: "Skip" }),
    ...(skipsSchema && { schemaValidation: "Skip" }),
  };
}

/** The patches of a post-renderer. `patchesStrategicMerge` and `patchesJson6902` are fields of the beta versions. */
function patchesOf(kustomize: unknown): readonly PackagePatch[] {
  const entry = (patch: unknown, target: unknown): PackagePatch => ({
    ...(isJsonObject(target) && { target }),
    patch: typeof patch === "string" ? patch : formatValues(patch),
  });
  const targeted = (each: unknown): PackagePatch => entry(fieldOf(each, "patch"), fieldOf(each, "target"));
  return [
    ...listAt(kustomize, "patches").map(targeted),
    ...listAt(kustomize, "patchesStrategicMerge").map((each) => entry(each, undefined)),
    ...listAt(kustomize, "patchesJson6902").map(targeted),
  ];
}

/** `commonMetadata` as a patch of all objects. With a target, kustomize ignores the patch's own kind and name. */
function commonPatch(metadata: JsonObject): readonly PackagePatch[] {
  if (Object.keys(metadata).length === 0) return [];
  const patch = formatValues({ apiVersion: "v1", kind: "Any", metadata: { name: "any", ...metadata } });
  return [{ target: { name: ".*" }, patch }];
}
