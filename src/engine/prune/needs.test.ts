import { expect, it } from "vitest";
import { KeelsonError } from "../../base/errors/index.ts";
import type { KubeClient } from "../../kubernetes/client/index.ts";
import { type GroupKind, parseRefKey } from "../../kubernetes/object/index.ts";
import { findNeeds, type SetObject } from "./needs.ts";

/** A cluster without objects, in which one kind cannot be listed. */
function failingFor(kind: string): KubeClient {
  const served = [{ group: "cloud.test", kind: "Pool", namespaced: true, verbs: ["list"] }];
  return {
    discovery: { preferred: async (each: GroupKind) => each, all: async () => served },
    async *list(resource: GroupKind) {
      if (resource.kind === kind) throw new KeelsonError("Timeout", "no response");
      yield { objects: [] };
    },
  } as unknown as KubeClient;
}

const declared = (key: string, live: object = {}): SetObject => ({
  live: { key, ref: parseRefKey(key), uid: "u", ...live },
  isDesired: true,
  body: "{}",
});
const REMOVED = ["ConfigMap/a/settings", "Service/a/web", "Pool.cloud.test/a/old"];

it.each([
  [
    "Pod",
    declared("DaemonSet.apps/a/agent", { readiness: "Current", pods: { outdated: 1 } }),
    ["ConfigMap/a/settings"],
  ],
  ["Job", declared("CronJob.batch/a/backup"), ["ConfigMap/a/settings"]],
  ["Pool", declared("Pool.cloud.test/a/new"), ["Pool.cloud.test/a/old"]],
  ["Pod", declared("DaemonSet.apps/a/agent", { readiness: "Current", pods: { outdated: 0 } }), []],
])("holds only what a %s may need if that kind cannot be listed: %#", async (kind, owner, expected) => {
  const given = { objects: [owner], toRemove: REMOVED.map(parseRefKey) };

  const needs = await findNeeds({ client: failingFor(kind) }, given, new AbortController().signal);

  expect(needs.flatMap((need) => (need.kind === "names" && need.doubt !== undefined ? need.named : []))).toEqual(
    expected,
  );
});
