import { onTestFinished } from "vitest";
import {
  CONFIG_MAPS,
  CURRENT_ANNOTATION,
  MACHINE_CONFIG_POOLS,
  MACHINE_CONFIGS,
  NODE_STATES,
  NODES,
  POLICIES,
  POOLS,
  REQUEST_ANNOTATION,
  SRIOV_NETWORKS,
} from "../../../src/sriov/controllers/api/index.ts";
import { DEFINITIONS } from "../../../src/sriov/controllers/networks/definition.ts";
import { clientOf } from "../../integration/addon-fixture/admin.ts";
import { policy, SriovCluster } from "../../integration/sriov-nodes/cluster.ts";
import { startControllers } from "../../integration/sriov-nodes/replica.ts";
import type { RunningSubject, Subject } from "./subject.ts";

/**
 * A test subject that runs only the SR-IOV controller `only`, in its own namespace. The test's node or MachineConfigPool
 * has the same name as the namespace.
 */
function subject(
  only: string,
  prepare: (cluster: SriovCluster, name: string) => Promise<Omit<RunningSubject, "stop">>,
): Subject {
  return {
    name: `the ${only} controller`,
    async start({ name, plane, kubeconfig, elector }) {
      const [direct, client] = await Promise.all([clientOf(plane, "admin"), clientOf(plane, "admin", kubeconfig)]);
      onTestFinished(() => {
        direct.close();
        client.close();
      });
      const prepared = await prepare(await new SriovCluster(direct, name).install(), name);
      return { ...prepared, stop: startControllers({ client, namespace: name, elector, only }).stop };
    },
  };
}

const policies = subject("sriov-policies", async (cluster, name) => {
  await cluster.addNode(name);
  await cluster.apply(NODE_STATES, name);
  await cluster.reportNics(name);
  await cluster.apply(POLICIES, "a", policy());
  return {
    kept: `/api/v1/namespaces/${name}/${CONFIG_MAPS.resource}/device-plugin-config`,
    keeping: { method: "POST", path: /\/configmaps$/ },
    reportRequest: { method: "PATCH", path: /\/sriovnetworknodestates\// },
    change: () => cluster.patch(POLICIES, "a", { spec: { numVfs: 8 } }),
    hasReported: async () => (await cluster.vfsOf(name)) === (await cluster.get(POLICIES, "a"))?.spec.numVfs,
  };
});

const networks = subject("sriov-networks", async (cluster, name) => {
  await cluster.apply(SRIOV_NETWORKS, "net", { spec: { resourceName: "a", vlan: 1 } });
  return {
    kept: `/apis/${DEFINITIONS.group}/v1/namespaces/${name}/${DEFINITIONS.resource}/net`,
    keeping: { method: "POST", path: /\/network-attachment-definitions$/ },
    reportRequest: { method: "PUT", path: /\/network-attachment-definitions\/net$/ },
    change: () => cluster.patch(SRIOV_NETWORKS, "net", { spec: { vlan: 2 } }),
    hasReported: async () => (await cluster.vlanOf("net")) === (await cluster.get(SRIOV_NETWORKS, "net"))?.spec.vlan,
    hasReportedStop: async () => ((await cluster.get(SRIOV_NETWORKS, "net"))?.metadata.finalizers ?? []).length === 0,
  };
});

const pools = subject("sriov-offload", async (cluster, name) => {
  const machineConfig = `00-${name}-ovs-hw-offload`;
  const pool = { spec: { ovsHardwareOffloadConfig: { name } } };
  await cluster.apply(MACHINE_CONFIG_POOLS, name);
  await cluster.apply(POOLS, "first", pool);
  let newest = "first";
  return {
    kept: `/apis/${MACHINE_CONFIGS.group}/v1/machineconfigs/${machineConfig}`,
    // MachineConfigs are not watched, so label the pool config to trigger a reconcile without waiting for the resync.
    disturb: async () => {
      await cluster.delete(MACHINE_CONFIGS, machineConfig);
      await cluster.patch(POOLS, "first", { metadata: { labels: { resync: "now" } } });
    },
    keeping: { method: "POST", path: /\/machineconfigs$/ },
    reportRequest: { method: "PATCH", path: /\/sriovnetworkpoolconfigs\// },
    change: () => {
      newest = "second";
      return cluster.apply(POOLS, newest, pool);
    },
    hasReported: async () => (await cluster.get(POOLS, newest))?.metadata.finalizers?.length === 1,
  };
});

const drain = subject("sriov-drain", async (cluster, name) => {
  await cluster.addNode(name);
  await cluster.apply(NODE_STATES, name);
  await cluster.apply(POOLS, "unlimited", { spec: {} });
  let isAsked = false;
  const ask = (): Promise<void> => {
    isAsked = true;
    return cluster.patch(NODES, name, { metadata: { annotations: { [REQUEST_ANNOTATION]: "Drain_Required" } } });
  };
  return {
    kept: `/api/v1/nodes/${name}`,
    disturb: ask,
    isRepaired: async () => (await cluster.isCordoned(name)) === isAsked,
    keeping: { method: "PATCH", path: new RegExp(`/nodes/${name}$`) },
    reportRequest: { method: "PATCH", path: /\/sriovnetworknodestates\// },
    change: ask,
    hasReported: async () =>
      (await cluster.get(NODE_STATES, name))?.metadata.annotations?.[CURRENT_ANNOTATION] ===
      (isAsked ? "DrainComplete" : "Idle"),
  };
});

/** The SR-IOV controllers that act on nodes and networks. */
export const sriovNodeControllers: readonly Subject[] = [policies, networks, pools, drain];
