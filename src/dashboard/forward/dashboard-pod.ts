import { hostOf } from "../../controllers/addon/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import { fieldOf, isJsonObject, type KubeObject } from "../../object/index.ts";

/** Where a daemon serves its dashboard. */
export interface DashboardPod {
  readonly namespace: string;
  readonly name: string;
  readonly port: number;
  readonly scheme: "http" | "https";
}

/**
 * The Pod of the first of these leading instances (`HOST_…`) that has one among Keelson's. Port and scheme are those of its
 * readiness probe. Pure.
 *
 * @throws KeelsonError NotFound where they run outside of the cluster
 */
export function dashboardPod(pods: readonly KubeObject[], leaders: readonly string[]): DashboardPod {
  const hosts = [...new Set(leaders.map(hostOf))];
  for (const host of hosts) {
    const pod = podOn(pods, host);
    const probe = pod === undefined ? undefined : probeOf(pod);
    if (pod === undefined || probe === undefined) continue;
    return { namespace: pod.metadata.namespace ?? "", name: pod.metadata.name ?? "", ...probe };
  }
  const message = `no Pod of Keelson's runs on ${hosts.join(" or ")}, which leads: the dashboard is on that machine, at its --http-address`;
  throw new KeelsonError("NotFound", message);
}

/** A Deployment's Pod has the host's name, a static Pod runs on the node of that name. */
function podOn(pods: readonly KubeObject[], host: string): KubeObject | undefined {
  return (
    pods.find(({ metadata }) => metadata.name === host) ?? pods.find(({ spec }) => fieldOf(spec, "nodeName") === host)
  );
}

function probeOf({ spec }: KubeObject): Pick<DashboardPod, "port" | "scheme"> | undefined {
  for (const container of listOf(fieldOf(spec, "containers"))) {
    const probe = fieldOf(fieldOf(container, "readinessProbe"), "httpGet");
    const port = fieldOf(probe, "port");
    const named = listOf(fieldOf(container, "ports")).find((each) => fieldOf(each, "name") === port);
    const number = typeof port === "number" ? port : fieldOf(named, "containerPort");
    if (typeof number !== "number") continue;
    return { port: number, scheme: fieldOf(probe, "scheme") === "HTTPS" ? "https" : "http" };
  }
  return undefined;
}

function listOf(value: unknown): readonly unknown[] {
  return Array.isArray(value) ? value.filter(isJsonObject) : [];
}
