import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { systemClock } from "../../../src/async/index.ts";
import { createClient, type KubeClient, loadKubeconfig } from "../../../src/kube/index.ts";
import { eventually, repositoryRoot } from "../../control-plane/index.ts";
import { PATIENT } from "../../faults/bed/index.ts";
import { Admin, type Live } from "../../integration/addon-fixture/admin.ts";
import { KINDS, type Kind } from "./sriov-objects.ts";

const CRDS = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions";
const ANYTHING = { type: "object", "x-kubernetes-preserve-unknown-fields": true };
const FOREIGN: readonly Kind[] = [
  "Infrastructure",
  "MachineConfig",
  "MachineConfigPool",
  "NetworkAttachmentDefinition",
];

/** In upstream's CRDs no status has conditions, so the API server drops the ones that Keelson writes. */
const UPSTREAM_STATUS: Readonly<Record<string, object>> = {
  SriovNetworkNodeState: { interfaces: { type: "array", items: ANYTHING }, syncStatus: { type: "string" } },
  SriovOperatorConfig: { injector: { type: "string" }, operatorWebhook: { type: "string" } },
};

export async function connect(kubeconfig: string): Promise<KubeClient> {
  const config = await loadKubeconfig({ flags: { kubeconfig }, env: {}, home: "/" });
  return createClient({ config, clock: systemClock });
}

/** Installs the operator's CRDs, and schemaless ones for the kinds of Multus and OpenShift. */
export async function installCrds(kubeconfig: string, flavor: "keelson" | "upstream" = "keelson"): Promise<void> {
  const admin = new Admin(await connect(kubeconfig));
  const folder = join(repositoryRoot, "deploy/crds");
  const own = readdirSync(folder).map((name) => load(readFileSync(join(folder, name), "utf8")) as Live);
  for (const { spec } of flavor === "upstream" ? own : []) {
    const status = { type: "object", properties: UPSTREAM_STATUS[spec.names.kind] ?? {} };
    spec.versions[0].schema.openAPIV3Schema.properties.status = status;
  }
  const created = await Promise.all([...own, ...FOREIGN.map(schemaless)].map((crd) => admin.create(CRDS, crd)));
  await Promise.all(
    created.map(({ spec }) =>
      eventually(
        `${spec.names.kind} is served`,
        () => admin.get(`/apis/${spec.group}/v1/${spec.names.plural}`),
        PATIENT,
      ),
    ),
  );
  admin.close();
}

function schemaless(kind: Kind): object {
  const [apiVersion, plural, scope = "Namespaced"] = KINDS[kind];
  const [group] = apiVersion.split("/");
  const version = { name: "v1", served: true, storage: true, subresources: { status: {} } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}` },
    spec: { group, scope, names: { kind, plural }, versions: [{ ...version, schema: { openAPIV3Schema: ANYTHING } }] },
  };
}
