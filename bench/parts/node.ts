// "node": Keelson and kube-addon-manager's scripts on two real control-plane nodes.
import { eventually } from "../../test/control-plane/eventually.ts";
import { PLACED, prepare, STATIC_POD } from "../../test/node/add-ons.ts";
import { buildNode, type Cluster, startCluster } from "../../test/node/cluster.ts";
import { originalFolder } from "../../test/node/original.ts";
import type { Settings } from "../options.ts";
import type { Section } from "../results.ts";

const NODES = ["node-1", "node-2"] as const;
/** A long timeout, because kube-addon-manager runs only once a minute. */
const PATIENT = { timeoutMs: 180_000, intervalMs: 50 } as const;

/** An add-on manager on a node. */
interface Keeper {
  readonly name: string;
  readonly start: string;
  /** A command that succeeds once the manager is ready; "" if the manager has no readiness check. */
  readonly isReady: string;
  /** A command that kills the manager. The `start` command must arrange for its restart. */
  readonly kill: string;
}

/** The measurements of one add-on manager, in seconds. */
interface Times {
  readonly ready: number | undefined;
  readonly addons: number;
  readonly killed: number;
  readonly moved: number;
}

export async function measureNode({ progress }: Settings): Promise<readonly Section[]> {
  const missing = buildNode();
  const keepers = missing === undefined ? [keelson(), original()] : [];
  const rows: string[][] = [];
  for (const keeper of keepers) {
    progress(`a real node: ${keeper.name}`);
    const { ready, addons, killed, moved } = await measure(keeper);
    rows.push([keeper.name, ...[ready, addons, killed, moved].map((time) => time?.toFixed(1) ?? "–")]);
  }
  return [
    {
      part: "node",
      title: "On real nodes",
      method:
        "Two control-plane nodes with kubelet and containerd; the add-ons are CoreDNS and a web server. Seconds from the manifest (for kube-addon-manager: from the start of its script) until it is ready and until all add-ons are; from a SIGKILL until a ConfigMap that was changed at that moment is in sync; the same after a failover.",
      figures: [],
      tables: [
        {
          title: "Seconds",
          columns: ["", "ready", "all add-ons ready", "killed → next write", "failover → next write"],
          rows,
        },
      ],
      notes: missing === undefined ? [] : [`Not measured: ${missing}`],
    },
  ];
}

function keelson(): Keeper {
  return {
    name: "Keelson's static pod",
    start: `cp ${STATIC_POD} ${PLACED}`,
    isReady: "curl --silent --fail 127.0.0.1:10270/readyz",
    kill: "pkill -KILL -f 'keelson.js run'",
  };
}

function original(): Keeper {
  const scripts = `${originalFolder()}/addons/addon-manager`;
  const options = "KUBECTL_BIN=$(command -v kubectl) KUBECTL_OPTS=--kubeconfig=/etc/kubernetes/admin.conf";
  const loop = `while :; do ${options} HOSTNAME=$(hostname) bash kube-addons-main.sh || true; done`;
  return {
    name: "kube-addon-manager's scripts",
    start: `cd ${scripts}; mkdir -p /etc/kubernetes/admission-controls; (${loop}) >/var/log/addons.log 2>&1 </dev/null &`,
    isReady: "",
    kill: "pkill -KILL -f '^bash kube-addons-main.sh'",
  };
}

async function measure({ start, isReady, kill }: Keeper): Promise<Times> {
  const cluster = await startCluster(NODES.length);
  try {
    for (const node of NODES) await prepare(cluster, node);
    const first = await leader(cluster);
    const started = performance.now();
    const since = (): number => (performance.now() - started) / 1000;
    await Promise.all(NODES.map((node) => cluster.sh(node, start)));
    if (isReady !== "") await eventually("it is ready", () => cluster.sh(first, isReady), PATIENT);
    const ready = isReady === "" ? undefined : since();
    await eventually("all add-ons are ready", () => areReady(cluster), PATIENT);
    const addons = since();
    await cluster.sh(first, kill);
    const killed = await repair(cluster);
    await cluster.sh(first, "pkill -STOP -f 'kube-controller-manager --'");
    await eventually("the leader changes", async () => (await leader(cluster)) !== first, PATIENT);
    return { ready, addons, killed, moved: await repair(cluster) };
  } finally {
    await cluster.stop();
  }
}

async function leader(cluster: Cluster): Promise<string> {
  const lease = ["get", "lease", "-n", "kube-system", "kube-controller-manager"];
  return (await cluster.kubectl(...lease, "-o", "jsonpath={.spec.holderIdentity}")).split("_")[0] ?? "";
}

async function areReady(cluster: Cluster): Promise<boolean> {
  const ready = "jsonpath={range .items[*]}{.metadata.name}={.status.readyReplicas} {end}";
  return (await cluster.kubectl("get", "deployments", "-A", "-o", ready)).trim() === "web=1 coredns=1";
}

/** Causes drift in an add-on, and returns the seconds until it is reverted. */
async function repair(cluster: Cluster): Promise<number> {
  const started = performance.now();
  const spoiled = '{"data":{"index.html":"spoiled"}}';
  await cluster.kubectl("patch", "configmap", "web", "--type=merge", "-p", spoiled);
  const text = ["get", "configmap", "web", "-o", "jsonpath={.data}"];
  await eventually("it is right again", async () => !(await cluster.kubectl(...text)).includes("spoiled"), PATIENT);
  return (performance.now() - started) / 1000;
}
