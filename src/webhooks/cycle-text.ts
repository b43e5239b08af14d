import { describeRef, listSome } from "../object/index.ts";
import { NAMESPACE_NAME_LABEL, REQUEST_SECONDS } from "./blockers.ts";
import type { Cycle } from "./cycles.ts";

/** A cluster has many host-network DaemonSets besides its network, and one selector spares them all. */
const SHOWN_WORKLOADS = 3;

/** The warning about a cycle: what the webhook refuses, and the selector that breaks the cycle. Pure. */
export function describeCycle({ webhook, blocked }: Cycle): string {
  const { configuration, name, service, failsClosed } = webhook;
  const isCertain = blocked.some((write) => write.isCertain);
  const verdict = isCertain ? "blocks a rescue" : "may block a rescue, depending on matchConditions";
  const backend = `its backend, Service ${service?.namespace}/${service?.name},`;
  const outage = blocked.every(({ purpose }) => purpose === "backend")
    ? `while ${backend} is down`
    : `${backend} needs the Pod network, and while that is down`;
  const effect = failsClosed
    ? "the API server refuses"
    : `webhooks' timeouts add up to ${REQUEST_SECONDS} s or more, which stops`;
  const namespaces = [...new Set(blocked.map(({ namespace }) => JSON.stringify(namespace)))].sort();
  const selector = `{key: ${NAMESPACE_NAME_LABEL}, operator: NotIn, values: [${namespaces.join(", ")}]}`;
  return (
    `${describeRef(configuration)} (webhook ${name}) ${verdict}: ${outage}, ${effect} ${victimsOf(blocked).join("; ")}. ` +
    `To break the cycle, ${failsClosed ? "" : "lower its timeoutSeconds, or "}add to its namespaceSelector.matchExpressions: ${selector}`
  );
}

function victimsOf(blocked: Cycle["blocked"]): readonly string[] {
  const workloads = (purpose: string): string => {
    const all = blocked.flatMap((write) =>
      write.purpose === purpose && "workload" in write ? describeRef(write.workload) : [],
    );
    return listSome(all, SHOWN_WORKLOADS);
  };
  const namespaces = (purpose: string): string =>
    [...new Set(blocked.flatMap((write) => (write.purpose === purpose ? write.namespace : [])))].join(" and ");
  return [
    workloads("network") && `the host-network Pods of ${workloads("network")}`,
    workloads("backend") && `that backend's own Pods, of ${workloads("backend")}`,
    namespaces("state") && `Keelson's state in ${namespaces("state")}`,
    namespaces("lease") &&
      `the renewal of the leader's Lease in ${namespaces("lease")}, which ends Keelson's leadership`,
  ].filter((text) => text !== "");
}
