// Reads what the policy or webhook that has rejected an object depends on.
import { isAborted, isKeelsonError, type KeelsonError } from "../../errors/index.ts";
import { refusalOf } from "../../kube/index.ts";
import { fieldOf, type KubeObject } from "../../object/index.ts";
import type { Term } from "../../runtime/index.ts";

/** What is known about a policy or webhook. Nothing is, if it cannot be read. */
export interface Judge {
  /** The kind of a policy's parameters. Undefined if it has none. */
  readonly parameters?: { readonly kind: unknown } | "unknown" | undefined;
  /** The name of a webhook's configuration. */
  readonly configuration?: string | undefined;
  /** The namespace of a webhook's Service. */
  readonly namespace?: unknown;
}

/** Makes no request for an error of another origin. */
export async function judgeOf(error: KeelsonError, term: Term): Promise<Judge> {
  const refusal = refusalOf(error);
  if (refusal?.kind === "policy") {
    const policy = (await listed("ValidatingAdmissionPolicy", term)).find(
      (each) => each.metadata.name === refusal.name,
    );
    const kind = fieldOf(fieldOf(policy?.spec, "paramKind"), "kind");
    return { parameters: policy === undefined ? "unknown" : kind === undefined ? undefined : { kind } };
  }
  if (refusal?.kind !== "webhook-denied") return {};
  for (const kind of ["ValidatingWebhookConfiguration", "MutatingWebhookConfiguration"])
    for (const { metadata, webhooks } of await listed(kind, term)) {
      const webhook = [webhooks].flat().find((each) => fieldOf(each, "name") === refusal.name);
      const service = fieldOf(fieldOf(webhook, "clientConfig"), "service");
      if (webhook !== undefined) return { configuration: metadata.name, namespace: fieldOf(service, "namespace") };
    }
  return {};
}

async function listed(kind: string, { client, signal }: Term): Promise<readonly KubeObject[]> {
  const all: KubeObject[] = [];
  try {
    const resource = await client.discovery.preferred({ group: "admissionregistration.k8s.io", kind }, signal);
    if (resource) for await (const { objects } of client.list(resource, { signal })) all.push(...objects);
  } catch (error) {
    if (!isKeelsonError(error) || isAborted(error)) throw error;
  }
  return all;
}
