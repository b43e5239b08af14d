import { collection, conditionOf, installDefinitions, startOperator } from "../../integration/sriov-fixture/index.ts";
import type { Subject } from "./subject.ts";

/** All cases share one namespace and one config, because cluster-scoped operands have fixed names. */
const NAMESPACE = "frame-sriov";
/**
 * The SriovOperatorConfig's spec. The feature gate makes the injector's webhook fail closed. The operator's webhook is
 * disabled: without a backend, it would reject config changes.
 */
const SPEC = {
  enableInjector: true,
  enableOperatorWebhook: false,
  logLevel: 0,
  featureGates: { resourceInjectorMatchCondition: true },
};

/**
 * The controller that deploys the SR-IOV operands. In these tests it represents the controllers that use both Keelson's
 * apply engine and their own reconcile function.
 */
export const sriovConfig: Subject = {
  name: "the SriovOperatorConfig controller",
  async start({ plane, admin, kubeconfig, elector }) {
    if ((await admin.get(`/api/v1/namespaces/${NAMESPACE}`)) === undefined) {
      await installDefinitions(plane);
      await admin.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name: NAMESPACE } });
    }
    const operator = await startOperator(plane, admin, { namespace: NAMESPACE, kubeconfig, elector });
    const config = operator.path("Config", "default");
    if ((await admin.get(config)) === undefined) await operator.createConfig(SPEC);
    return {
      kept: operator.path("DaemonSet", "network-resources-injector"),
      keeping: { method: "PATCH", path: /\/daemonsets\/network-resources-injector$/ },
      reportRequest: { method: "PATCH", path: /\/sriovoperatorconfigs\/default\/status$/ },
      change: async () => {
        const { spec } = await admin.find(config);
        await operator.patchSpec({ logLevel: (spec.logLevel + 1) % 3 });
      },
      hasReported: async () => {
        const live = await admin.find(config);
        return conditionOf(live, "Ready")?.observedGeneration === live.metadata.generation;
      },
      stop: () => operator.stop(),
      hasReportedStop: async () => {
        const configurations = await admin.list(collection("Mutating", NAMESPACE));
        const policies = configurations.flatMap(({ webhooks }) => webhooks).map(({ failurePolicy }) => failurePolicy);
        return policies.length > 0 && policies.every((policy) => policy === "Ignore");
      },
    };
  },
};
