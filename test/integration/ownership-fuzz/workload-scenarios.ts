import type { Random } from "../../random.ts";
import { type Loose, maybe, meta, NS, type Scenario } from "./scenario.ts";

function container(random: Random, name: string): Loose {
  const result: Loose = { name, image: `registry.example/${name}:v${random.below(5)}` };
  maybe(random, result, {
    args: () => random.some(["--a", "--b=1", "--c"], 0.8),
    command: () => ["/bin/x"],
    env: () =>
      random.some(
        [
          { name: "A", value: "1" },
          { name: "B", value: "" },
          { name: "C", value: "3" },
        ],
        0.9,
      ),
    ports: () =>
      random.pick<Loose>([
        [
          { containerPort: 53, protocol: "UDP", name: "dns" },
          { containerPort: 53, name: "dns-tcp" },
        ],
        [{ containerPort: 8080 }, { containerPort: 9090, name: "m" }],
        [{ containerPort: 80, name: "http" }],
        [],
      ]),
    resources: () =>
      random.pick<Loose>([{ requests: { cpu: "100m", memory: "64Mi" } }, { limits: { cpu: "1000m" } }, {}]),
    securityContext: () => random.pick<Loose>([{}, { runAsNonRoot: true }, { capabilities: { drop: ["ALL"] } }]),
    livenessProbe: () => ({
      httpGet: { path: "/healthz", port: random.pick<string | number>([8080, "http"]) },
      periodSeconds: 5,
    }),
    volumeMounts: () => [
      { name: "v1", mountPath: "/a" },
      { name: "v2", mountPath: "/b", readOnly: true },
    ],
  });
  return result;
}

function podTemplate(random: Random, labels: Loose): Loose {
  const spec: Loose = {
    containers: [container(random, "main"), ...(random.chance(0.5) ? [container(random, "aux")] : [])],
  };
  const needsVolumes = spec.containers.some((each: Loose) => each.volumeMounts !== undefined);
  if (needsVolumes || random.chance(0.5)) {
    spec.volumes = [
      { name: "v1", emptyDir: {} },
      { name: "v2", configMap: { name: "cm" } },
      ...(random.chance(0.4) ? [{ name: "v3", emptyDir: { medium: "Memory" } }] : []),
    ];
  }
  maybe(random, spec, {
    nodeSelector: () => random.pick<Loose>([{ "kubernetes.io/os": "linux" }, {}]),
    tolerations: () =>
      random.some(
        [
          { key: "a", operator: "Exists" },
          { operator: "Exists", effect: "NoSchedule" },
        ],
        0.8,
      ),
    imagePullSecrets: () => [{ name: "p1" }, { name: "p2" }],
    hostAliases: () => [{ ip: "10.0.0.1", hostnames: ["a", "b"] }],
    priorityClassName: () => "",
    terminationGracePeriodSeconds: () => random.pick([0, 30, 45]),
    securityContext: () => ({}),
    topologySpreadConstraints: () => [
      { maxSkew: 1, topologyKey: "zone", whenUnsatisfiable: "ScheduleAnyway", labelSelector: { matchLabels: labels } },
    ],
  });
  const metadata: Loose = { labels };
  maybe(random, metadata, { annotations: () => random.pick<Loose>([{}, { checksum: "1" }]) });
  return { metadata, spec };
}

const POD_LISTS: Readonly<Record<string, readonly string[]>> = {
  "spec.template.spec.containers": ["name"],
  "spec.template.spec.containers.env": ["name"],
  "spec.template.spec.containers.ports": ["containerPort", "protocol"],
  "spec.template.spec.containers.volumeMounts": ["mountPath"],
  "spec.template.spec.volumes": ["name"],
  "spec.template.spec.imagePullSecrets": ["name"],
  "spec.template.spec.hostAliases": ["ip"],
  "spec.template.spec.topologySpreadConstraints": ["topologyKey", "whenUnsatisfiable"],
  "metadata.finalizers": [],
};

function podSpecial(random: Random, object: Loose): void {
  const spec = object.spec.template.spec;
  const main = random.pick<Loose>(spec.containers) ?? {};
  random.pick([
    () => {
      for (const item of main.env ?? [])
        if (random.chance(0.5)) swapUnion(item, "value", "valueFrom", { fieldRef: { fieldPath: "metadata.name" } });
    },
    () => {
      const volume = random.pick<Loose>(spec.volumes ?? []) ?? {};
      delete volume.configMap;
      volume.emptyDir = { sizeLimit: "1Gi" };
    },
    () => {
      if (object.kind === "Deployment") object.spec.strategy = { type: "Recreate" };
    },
    () => {
      spec.containers.push({ name: "sidecar", image: "sidecar:1", env: [{ name: "A", value: "s" }] });
    },
    () => {
      main.env = [...(main.env ?? []), { name: "FOREIGN", value: "f" }];
    },
    () => {
      main.ports = [{ containerPort: 7000 + random.below(50), protocol: "TCP" }, ...(main.ports ?? [])];
    },
    () => {
      object.spec.template.metadata.annotations = { ...object.spec.template.metadata.annotations, restartedAt: "now" };
    },
    () => {
      for (const port of main.ports ?? []) if (random.chance(0.5)) port.containerPort += 1;
    },
  ])();
}

function swapUnion(item: Loose, from: string, to: string, value: unknown): void {
  delete item[from];
  item[to] = value;
}

export const deployment: Scenario = {
  name: "Deployment",
  collection: `/apis/apps/v1/namespaces/${NS}/deployments`,
  lists: POD_LISTS,
  hasScale: true,
  hasStatus: true,
  special: podSpecial,
  desired: (random, name) => {
    const labels = { app: name };
    const spec: Loose = { selector: { matchLabels: labels }, template: podTemplate(random, labels) };
    maybe(random, spec, {
      replicas: () => random.below(4),
      strategy: () =>
        random.pick<Loose>([
          { type: "RollingUpdate", rollingUpdate: { maxSurge: "25%", maxUnavailable: 1 } },
          { type: "RollingUpdate", rollingUpdate: { maxSurge: 1 } },
        ]),
      minReadySeconds: () => 0,
      revisionHistoryLimit: () => 3,
    });
    return { apiVersion: "apps/v1", kind: "Deployment", metadata: meta(random, name), spec };
  },
};

export const statefulSet: Scenario = {
  name: "StatefulSet",
  collection: `/apis/apps/v1/namespaces/${NS}/statefulsets`,
  lists: POD_LISTS,
  hasScale: true,
  hasStatus: true,
  special: podSpecial,
  desired: (random, name) => {
    const labels = { app: name };
    const spec: Loose = { serviceName: name, selector: { matchLabels: labels }, template: podTemplate(random, labels) };
    maybe(random, spec, { replicas: () => random.below(4) });
    return { apiVersion: "apps/v1", kind: "StatefulSet", metadata: meta(random, name), spec };
  },
};
