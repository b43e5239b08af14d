import type { ObjectState } from "../../src/base/appearance/index.ts";
import type { ObjectPage } from "../../src/commands/dashboard/api/addon-types.ts";
import type { RevisionDiff, Revisions } from "../../src/commands/dashboard/api/history-types.ts";
import type { ObjectRowView, TimelineEntry } from "../../src/commands/dashboard/api/object-types.ts";
import type { Overview } from "../../src/commands/dashboard/api/overview-types.ts";
import type { SriovStatusReport } from "../../src/sriov/controllers/policies/index.ts";
import { MOCK_SUMMARY } from "./addons.ts";

const FILES = [
  "dns/coredns.yaml",
  "network/policy-agent.yaml",
  "metrics/server.yaml",
  "storage/classes.yaml",
  "broken.yaml",
];
const KINDS: readonly (readonly [string, string])[] = [
  ["ConfigMap", ""],
  ["Deployment", "apps"],
  ["Service", ""],
  ["ClusterRole", "rbac.authorization.k8s.io"],
  ["ServiceAccount", ""],
];
const ODD: Readonly<Record<number, ObjectState>> = {
  3: "failed",
  11: "held",
  17: "pending",
  23: "fighting",
  29: "paused",
};
const MESSAGES: Readonly<Partial<Record<ObjectState, string>>> = {
  failed: "Invalid: spec.replicas: Invalid value: -1: must be greater than or equal to 0",
  held: "removed from the directory while broken.yaml cannot be read",
  fighting: "hpa-controller keeps changing spec.replicas: leave the field out of the manifest",
  paused: "paused by alice: looking into the memory leak",
};
const ago = (minutes: number): string => new Date(Date.now() - minutes * 60_000).toISOString();

/** Mock objects, for developing the UI without a cluster. */
export function mockRows(size: number): readonly ObjectRowView[] {
  return Array.from({ length: size }, (_, index): ObjectRowView => {
    const [kind = "ConfigMap", group = ""] = KINDS[index % KINDS.length] ?? [];
    const state = ODD[index] ?? "converged";
    const message = MESSAGES[state];
    const namespace = kind === "ClusterRole" ? "" : (["kube-system", "monitoring", "network"][index % 3] ?? "");
    const name = `${["coredns", "policy-agent", "metrics-server", "node-exporter"][index % 4]}-${index}`;
    return {
      key: `${group === "" ? kind : `${kind}.${group}`}/${namespace}/${name}`,
      group,
      kind,
      namespace,
      name,
      mode: index % 9 === 0 ? "EnsureExists" : "Reconcile",
      state,
      readiness: index % 50 === 7 ? "InProgress" : state === "failed" ? "NotFound" : "Current",
      ...(message === undefined ? {} : { message }),
      file: FILES[index % 4] ?? "",
      line: index + 1,
    };
  });
}

export function mockTimeline(rows: readonly ObjectRowView[]): readonly TimelineEntry[] {
  const of = (index: number): Pick<TimelineEntry, "key" | "object"> => {
    const row = rows[index];
    return row === undefined ? {} : { key: row.key, object: row };
  };
  return [
    {
      id: 9,
      at: ago(0.1),
      ...of(1),
      kind: "drift",
      outcome: "configured",
      reason: "drift: spec.replicas 2→5 by kubectl-edit",
      authors: ["kubectl-edit"],
      changes: [{ path: "spec.replicas", before: "5", after: "2", manager: "kubectl-edit" }],
      ms: 6,
    },
    {
      id: 8,
      at: ago(12),
      kind: "action",
      outcome: "pause",
      reason: "pause of network/policy-agent.yaml for 2 h",
      authors: ["alice"],
      changes: [],
    },
    {
      id: 7,
      at: ago(95),
      ...of(2),
      kind: "write",
      outcome: "configured",
      reason: "file dns/coredns.yaml:12 changed",
      authors: [],
      changes: [{ path: "data.Corefile", before: ".:53 { cache 30 }", after: ".:53 { cache 60 }" }],
      file: "dns/coredns.yaml",
      line: 12,
      ms: 8,
    },
    {
      id: 6,
      at: ago(96),
      ...of(3),
      kind: "failed",
      outcome: "failed",
      reason: MESSAGES.failed ?? "",
      authors: [],
      changes: [],
    },
  ];
}

export function mockOverview(rows: readonly ObjectRowView[]): Overview {
  const number = (state: ObjectState): number => rows.filter((row) => row.state === state).length;
  const held = rows.filter(({ state }) => state === "held");
  return {
    cluster: { name: "production-eu", context: "", server: "https://10.20.0.1:6443" },
    controllers: ["addon", "sriov"],
    version: "0.1.0",
    set: "",
    path: "/etc/kubernetes/addons",
    instance: "node-1_4711",
    now: new Date().toISOString(),
    phase: "degraded",
    asDeclared: false,
    healthy: false,
    since: ago(42),
    leader: { kind: "leading", holder: "node-1_4711" },
    revision: {
      revision: 12,
      at: ago(95),
      cause: "dns/coredns.yaml changed",
      objects: rows.length,
      added: 0,
      changed: 1,
      removed: 0,
    },
    pauses: [
      {
        target: { kind: "file", file: "network/policy-agent.yaml" },
        until: ago(-108),
        by: "alice",
        reason: "memory leak",
      },
    ],
    counts: {
      desired: rows.length,
      converged: number("converged"),
      pending: number("pending"),
      failed: number("failed"),
      blocked: 0,
      fighting: number("fighting"),
      paused: number("paused"),
      held: number("held"),
      kept: 0,
      ready: rows.length - 8,
      notReady: 8,
    },
    addons: MOCK_SUMMARY,
    problems: [{ file: "broken.yaml", line: 7, message: "InvalidYaml: a mapping value is not allowed here" }],
    held: {
      digest: "v1:3f2a",
      confirmable: held.length,
      objects: held.map((row) => ({ ...row, uid: row.key, reason: row.message ?? "", confirmable: true })),
    },
    attention: rows
      .filter(({ state, readiness }) => state === "fighting" || readiness !== "Current")
      .map((row) => ({ ...row, hasPods: row.kind === "Deployment" })),
    recent: mockTimeline(rows),
  };
}

export function mockDetail(row: ObjectRowView, rows: readonly ObjectRowView[]): ObjectPage {
  const us = { manager: "keelson", operation: "Apply", isUs: true, time: ago(95) };
  const other = {
    manager: "kube-controller-manager",
    operation: "Update",
    subresource: "status",
    isUs: false,
    time: ago(3),
  };
  return {
    causes: [],
    row,
    apiVersion: row.group === "" ? "v1" : `${row.group}/v1`,
    uid: "4a1c8a55-6a55-4c1b-a7c5-1a2b3c4d5e6f",
    created: ago(9000),
    live: row.state === "failed" ? "absent" : "present",
    fields: [
      { path: "metadata.labels[addonmanager.kubernetes.io/mode]", value: "Reconcile", owners: [us], isOurs: true },
      { path: "spec.replicas", value: "2", owners: [us], isOurs: true },
      {
        path: "spec.template.spec.containers[name=dns].image",
        value: "registry.k8s.io/coredns/coredns:v1.12.0",
        owners: [us],
        isOurs: true,
      },
      { path: "spec.strategy.type", value: "RollingUpdate", owners: [], isOurs: false },
      { path: "status.readyReplicas", value: "2", owners: [other], isOurs: false },
    ],
    moreFields: 0,
    hasPods: row.kind === "Deployment",
    manifest: {
      file: row.file ?? "",
      line: row.line ?? 1,
      text: `apiVersion: apps/v1\nkind: ${row.kind}\nmetadata:\n  name: ${row.name}\n  namespace: ${row.namespace}\nspec:\n  replicas: 2\n`,
    },
    timeline: mockTimeline(rows).map((entry) => ({ ...entry, key: row.key, object: row })),
  };
}

export const MOCK_SRIOV: SriovStatusReport = {
  policies: [{ name: "telco", priority: 99, resource: "example.com/nic", nodes: 2 }],
  nodes: [
    {
      name: "worker-1",
      sync: "InProgress",
      vfsAsked: 8,
      vfsThere: 0,
      note: "waits to be drained: queued in its pool",
    },
    { name: "worker-2", sync: "Succeeded", vfsAsked: 8, vfsThere: 8, note: "" },
  ],
  problems: [],
};

export const MOCK_REVISIONS: Revisions = {
  previous: 11,
  revisions: [
    {
      revision: 12,
      look: { tone: "good", label: "Active" },
      at: ago(95),
      cause: "dns/coredns.yaml changed",
      objects: 34,
      added: 0,
      changed: 1,
      removed: 0,
      result: "applied",
    },
    {
      revision: 11,
      at: ago(1500),
      cause: "metrics/server.yaml and 2 more files changed",
      objects: 34,
      added: 3,
      changed: 4,
      removed: 1,
      result: "applied",
    },
    {
      revision: 10,
      at: ago(9000),
      cause: "first set",
      objects: 32,
      added: 32,
      changed: 0,
      removed: 0,
      result: "applied",
    },
  ],
};

export const mockDiff = (from: number, to: number): RevisionDiff => ({
  from,
  to,
  objects: [
    {
      object: { group: "", kind: "ConfigMap", namespace: "kube-system", name: "coredns" },
      change: "changed",
      changes: [{ path: "data.Corefile", before: ".:53 { cache 30 }", after: ".:53 { cache 60 }" }],
    },
    {
      object: { group: "apps", kind: "DaemonSet", namespace: "monitoring", name: "node-exporter" },
      change: "added",
      changes: [],
    },
  ],
  more: 0,
});
