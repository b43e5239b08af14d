// Reads what a dry run does not say: what a policy or webhook depends on, and whether a cluster IP is free.
import type { DesiredObject } from "../../engine/index.ts";
import { isAborted, isKeelsonError, KeelsonError } from "../../errors/index.ts";
import { refusalOf } from "../../kube/index.ts";
import { treeOf } from "../../manifest/index.ts";
import { describeRef, fieldOf, type GroupKind, groupKindKey, type KubeObject } from "../../object/index.ts";
import type { Term } from "../../runtime/index.ts";

/** The group of policies and webhook configurations. */
export const ADMISSION_GROUP = "admissionregistration.k8s.io";

/** What is known about a policy or webhook. Nothing is, if it cannot be read. */
export interface Judge {
  /** The kind of a policy's parameters. Undefined if it has none. */
  readonly parameters?: { readonly kind: unknown } | "unknown" | undefined;
  /** The webhooks of that name. Two installations of one chart have the same names, and a denial does not say which it was. */
  readonly webhooks?: readonly Webhook[];
}

interface Webhook {
  /** The name of its configuration. */
  readonly configuration: string | undefined;
  /** The namespace of its Service. */
  readonly namespace: unknown;
}

/** Makes no request for an error of another origin. */
export async function judgeOf(error: KeelsonError, term: Term): Promise<Judge> {
  const refusal = refusalOf(error);
  if (refusal?.kind === "policy") {
    const policy = (await listed({ group: ADMISSION_GROUP, kind: "ValidatingAdmissionPolicy" }, term)).find(
      (each) => each.metadata.name === refusal.name,
    );
    const kind = fieldOf(fieldOf(policy?.spec, "paramKind"), "kind");
    return { parameters: policy === undefined ? "unknown" : kind === undefined ? undefined : { kind } };
  }
  if (refusal?.kind !== "webhook-denied") return {};
  const kinds = ["ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"];
  const configurations = (
    await Promise.all(kinds.map((kind) => listed({ group: ADMISSION_GROUP, kind }, term)))
  ).flat();
  const webhooks = configurations.flatMap(({ metadata, webhooks: all }) =>
    [all].flat().flatMap((each) => {
      const namespace = fieldOf(fieldOf(fieldOf(each, "clientConfig"), "service"), "namespace");
      return fieldOf(each, "name") === refusal.name ? { configuration: metadata.name, namespace } : [];
    }),
  );
  return webhooks.length === 0 ? {} : { webhooks };
}

/** The error that the write of a Service would get for a cluster IP that another has. A dry run allocates only node ports. */
export async function takenIpOf({ ref, manifest }: DesiredObject, term: Term): Promise<KeelsonError | undefined> {
  const ip = groupKindKey(ref) === "Service" ? fieldOf(treeOf(manifest).spec, "clusterIP") : undefined;
  if (typeof ip !== "string" || ip === "" || ip === "None") return undefined;
  const [owner] = await listed(ref, term, `spec.clusterIP=${ip}`);
  const { namespace, name, deletionTimestamp } = owner?.metadata ?? {};
  if (owner === undefined || deletionTimestamp || (namespace === ref.namespace && name === ref.name)) return undefined;
  const message = `failed to allocate IP ${ip}: provided IP is already allocated, to Service ${namespace}/${name}`;
  const causes = [{ field: "spec.clusterIP", message }];
  return new KeelsonError("Invalid", `${describeRef(ref)}: spec.clusterIP: ${message}`, { causes });
}

async function listed(
  kind: GroupKind,
  { client, signal }: Term,
  fieldSelector?: string,
): Promise<readonly KubeObject[]> {
  const all: KubeObject[] = [];
  try {
    const resource = await client.discovery.preferred(kind, signal);
    if (resource)
      for await (const { objects } of client.list(resource, { fieldSelector, signal })) all.push(...objects);
  } catch (error) {
    if (!isKeelsonError(error) || isAborted(error)) throw error;
  }
  return all;
}
