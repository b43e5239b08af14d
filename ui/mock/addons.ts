// Mock add-ons, five of which have problems.

import type { AddonStatus } from "../../src/addons/index.ts";
import { appearanceOfAddon } from "../../src/base/appearance/index.ts";
import type { Addon, AddonDetail, Cause } from "../../src/commands/dashboard/api/addon-types.ts";
import type { ObjectRowView } from "../../src/commands/dashboard/api/object-types.ts";
import type { AddonsSummary } from "../../src/commands/dashboard/api/overview-types.ts";

type AddonProblem = Pick<AddonStatus, "state" | "stage"> & { readonly cause: Cause };

const PROBLEMS: Readonly<Record<string, AddonProblem>> = {
  coredns: {
    state: "broken",
    stage: "failed",
    cause: {
      kind: "error",
      title: "The render failed",
      detail: "set clusterIP",
      remedy: "The last good render still runs.",
    },
  },
  database: {
    state: "broken",
    stage: "failed",
    cause: {
      kind: "hook",
      title: "The pre-upgrade hook Job migrate failed",
      detail: "Job has reached its backoff limit",
    },
  },
  ingress: {
    state: "failed",
    stage: "rolled-back",
    cause: {
      kind: "rollback",
      title: "The upgrade was rolled back to revision 11",
      detail: "0 of 2 replicas are ready",
    },
  },
  legacy: {
    state: "failed",
    stage: "current",
    cause: { kind: "held", title: "The prune of 4 objects is held", detail: "package legacy was removed" },
  },
  web: {
    state: "progressing",
    stage: "waiting",
    cause: {
      kind: "dependency",
      title: "It waits for database",
      detail: "database has an error",
      awaited: ["database"],
    },
  },
};

export const MOCK_ADDONS: readonly Addon[] = [
  ...Object.keys(PROBLEMS),
  ...Array.from({ length: 20 }, (_, at) => `policy-${at}`),
].map((name) => {
  const { cause, state = "ready", stage = "current" } = PROBLEMS[name] ?? {};
  const counts = { objects: 10, converged: 10, ready: 10 };
  const chart = { name, version: "1.4.2" };
  return {
    path: name,
    status: { name, kind: "package", state, stage, asDeclared: cause === undefined, healthy: true, chart, ...counts },
    ...counts,
    state: cause === undefined ? "converged" : "failed",
    readiness: "Current",
    states: { converged: 10 },
    files: [],
    problems: [],
    causes: cause === undefined ? [] : [cause],
  };
});

const troubled = MOCK_ADDONS.flatMap(({ status, causes }) => causes.map((cause) => ({ status, cause })));

export const MOCK_SUMMARY: AddonsSummary = {
  count: MOCK_ADDONS.length,
  ready: MOCK_ADDONS.length - troubled.length,
  groups: ["Failed", "Rolled back", "Waiting"].flatMap((label) => {
    const own = troubled.map(({ status }) => status).filter((status) => appearanceOfAddon(status).label === label);
    return own
      .slice(0, 1)
      .map((first) => ({ look: appearanceOfAddon(first), count: own.length, names: own.map(({ name }) => name) }));
  }),
  troubled,
  moreTroubled: 0,
};

export function mockAddon(name: string | null, rows: readonly ObjectRowView[]): AddonDetail | undefined {
  const addon = MOCK_ADDONS.find(({ path }) => path === name);
  if (addon === undefined) return undefined;
  const job = { group: "batch", kind: "Job", namespace: "default", name: "migrate", key: "Job.batch/default/migrate" };
  const edges = { coredns: [], ingress: [], database: ["coredns"], web: ["database", "ingress", "coredns"] };
  return {
    ...addon,
    source: { root: "/etc/kubernetes/addons", path: addon.path, kind: "chart", inputs: ["chart.tgz", "values.yaml"] },
    rows: rows.slice(0, 10).map((row) => ({ ...row, hasPods: row.kind === "Deployment" })),
    hooks: [{ ...job, hasPods: true, event: "pre-upgrade", state: name === "database" ? "failed" : "idle" }],
    descriptorOverrides: [{ file: "/etc/kubernetes/overrides/site.yaml", line: 1, paths: ["spec.values.replicas"] }],
    mayHaveLogs: name === "database",
    overridden: [],
    graph: Object.entries(addon.path in edges ? edges : {}).map(([each, after]) => ({
      name: each,
      after: after as readonly string[],
      look: appearanceOfAddon(PROBLEMS[each] ?? { state: "ready" }),
    })),
    held: { confirmable: 0, objects: [] },
  };
}
