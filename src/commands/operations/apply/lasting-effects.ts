// The warnings of a plan about what a write takes from others: a load balancer's address, or a CRD's version that is in use.
import type { SetParts } from "../../../addons/index.ts";
import { isAborted, isKeelsonError, messageOf } from "../../../base/errors/index.ts";
import type { DesiredObject } from "../../../engine/index.ts";
import type { KubeClient } from "../../../kubernetes/client/index.ts";
import { treeOf } from "../../../kubernetes/manifest/index.ts";
import { describeRef, fieldOf, groupKindKey, listOf, listSome, refKey } from "../../../kubernetes/object/index.ts";
import { manifestAdvice } from "../offline/manifest-advice.ts";
import type { PlanReport, StepReport } from "../reports.ts";

const NAMED = 5;

interface Reader {
  readonly client: KubeClient;
  readonly signal: AbortSignal;
}

/** The warnings about the objects that these steps write, and about their manifests. */
export async function writeWarnings(
  { engine }: SetParts,
  steps: readonly StepReport[],
  reader: Reader,
): Promise<NonNullable<PlanReport["warnings"]>> {
  const warnings = [];
  for (const step of steps) {
    const { addon, object } = step;
    const desired = engine.desired.objects.get(refKey(object));
    if (addon === undefined || desired === undefined) continue;
    const effects = [...lostAddress(step), ...(await droppedVersions(step, desired, reader))];
    const messages = [
      ...manifestAdvice(desired.manifest).map(({ advice }) => advice),
      ...effects.map((each) => `${describeRef(object)}: ${each}`),
    ];
    warnings.push(...messages.map((message) => ({ addon, message })));
  }
  return warnings;
}

function lostAddress({ object, diff }: StepReport): readonly string[] {
  const isLost =
    groupKindKey(object) === "Service" &&
    diff.some(({ path, before }) => path === "spec.type" && before === "LoadBalancer");
  return isLost ? ["it loses its load balancer, and a revert may get another address"] : [];
}

/** managedFields record the version with which each manager has last written a resource. */
async function droppedVersions(
  { object, diff, action }: StepReport,
  { manifest }: DesiredObject,
  { client, signal }: Reader,
): Promise<readonly string[]> {
  if (
    object.kind !== "CustomResourceDefinition" ||
    action !== "apply" ||
    !diff.some(({ path }) => path.startsWith("spec.versions"))
  )
    return [];
  const { spec } = treeOf(manifest);
  const group = String(fieldOf(spec, "group"));
  const kind = { group, kind: String(fieldOf(fieldOf(spec, "names"), "kind")) };
  const staying = listOf(fieldOf(spec, "versions")).flatMap((each) =>
    fieldOf(each, "served") === true ? fieldOf(each, "name") : [],
  );
  const all = await client.discovery.all(signal);
  const dropped = all.filter((each) => groupKindKey(each) === groupKindKey(kind) && !staying.includes(each.version));
  const [resource] = dropped;
  if (resource === undefined) return [];
  const managers = new Map(dropped.map(({ version }) => [`${group}/${version}`, new Set<string>()]));
  try {
    // Keelson writes the versions that the files have.
    for await (const { objects } of client.list(resource, { metadataOnly: true, signal }))
      for (const { apiVersion = "", manager = "" } of objects.flatMap(({ metadata }) => metadata.managedFields ?? []))
        if (!/^keelson\b/.test(manager)) managers.get(apiVersion)?.add(manager);
  } catch (error) {
    if (isAborted(error) || !isKeelsonError(error)) throw error;
    return [
      `it is not known who still writes ${[...managers.keys()].join(" and ")}, which it drops: ${messageOf(error)}`,
    ];
  }
  return [...managers].flatMap(([version, names]) =>
    names.size === 0
      ? []
      : `it drops ${version}, which these field managers still write: ${listSome([...names].sort(), NAMED)}; upgrade them first`,
  );
}
