/** The add-ons of this folder's suites: DNS and a web server, with a client Pod that resolves names. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "../control-plane/binaries.ts";
import type { Cluster } from "./cluster.ts";

// Resolved from the repository root, because the benchmark runs this code from a bundle in another folder.
const HERE = join(repositoryRoot, "test/node");
export const ADDONS: string = join(HERE, "addons");
/** The tag of the images that tools/node/build makes. */
export const IMAGE_TAG: string = `v${JSON.parse(readFileSync(join(repositoryRoot, "package.json"), "utf8")).version}`;
/** Keelson's own static pod. */
export const STATIC_POD: string = join(repositoryRoot, "deploy/static-pod/kube-addon-manager.yaml");
/** The path at which the kubelet reads the static Pod. */
export const PLACED: string = "/etc/kubernetes/manifests/kube-addon-manager.yaml";
/** Timeouts that allow for a busy node. */
export const PATIENT = { timeoutMs: 60_000, intervalMs: 200 } as const;

/** Copies the add-ons and a kubeconfig to where the static Pod expects them. */
export async function prepare(cluster: Cluster, node = "node-1"): Promise<void> {
  await cluster.sh(node, `cp -r ${ADDONS}/. /etc/kubernetes/addons/`);
  await cluster.sh(node, "install -D -m 600 /etc/kubernetes/admin.conf /etc/kubernetes/addon-manager/kubeconfig");
}

export async function startClient(cluster: Cluster): Promise<void> {
  await cluster.sh("plane", `sed s/:VERSION/:${IMAGE_TAG}/ ${join(HERE, "client.yaml")} | kubectl apply -f -`);
}

/** The client Pod's successful and failed lookups so far. */
export async function lookups(cluster: Cluster): Promise<{ readonly answered: number; readonly missing: number }> {
  const lines = (await cluster.kubectl("logs", "client")).trim().split("\n");
  return {
    answered: lines.filter((line) => line.startsWith("answered")).length,
    missing: lines.filter((line) => line.startsWith("missing")).length,
  };
}

/** The uids of all add-on objects. A recreated object has a different one. */
export async function identities(cluster: Cluster): Promise<string> {
  const kinds = "deployments,services,configmaps,serviceaccounts,clusterroles,clusterrolebindings";
  const path = '{range .items[*]}{.kind}/{.metadata.name} {.metadata.uid}{"\\n"}{end}';
  const label = "addonmanager.kubernetes.io/mode";
  return cluster.kubectl("get", kinds, "-A", "-l", label, "--sort-by=.metadata.name", "-o", `jsonpath=${path}`);
}

/**
 * The name of the Lease that the running Keelson instance uses, as recorded on the status ConfigMap. Returns "" if no
 * instance is recorded there.
 */
export async function keptBy(cluster: Cluster): Promise<string> {
  const annotations = "jsonpath={.metadata.annotations}";
  const text = await cluster.kubectl("get", "configmap", "-n", "keelson-system", "keelson-status", "-o", annotations);
  const found = JSON.parse(text) as Readonly<Record<string, string>>;
  return found["keelson.dev/instance"] === undefined ? "" : (found["keelson.dev/lease"] ?? "");
}
