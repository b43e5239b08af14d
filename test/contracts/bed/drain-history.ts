import type { TestContext } from "vitest";
import { defineResource, type WatchEvent } from "../../../src/kube/index.ts";
import type { Live } from "../../integration/addon-fixture/admin.ts";
import type { Cluster } from "./sriov-cluster.ts";
import { CURRENT, KINDS, type Kind, REQUEST } from "./sriov-objects.ts";

/** The facts about an object whose changes are steps of a drain. */
const FACTS: readonly (readonly [Kind, (object: Live) => readonly string[]])[] = [
  [
    "Node",
    ({ metadata, spec }) => [
      `requests ${metadata.annotations?.[REQUEST]}`,
      spec?.unschedulable ? "cordoned" : "uncordoned",
    ],
  ],
  ["SriovNetworkNodeState", ({ metadata }) => [`is ${metadata.annotations?.[CURRENT]}`]],
  [
    "MachineConfigPool",
    ({ metadata, spec }) => [`marked ${metadata.annotations?.[REQUEST]}`, spec?.paused ? "paused" : "unpaused"],
  ],
  ["Pod", () => []],
];

/**
 * Records the steps of drains from now until the end of the test. The result returns them in the order in which the API
 * server stored them, such as `a is Draining`, `a cordoned`, `Pod deleted`. Pods are not named, as they go all at once.
 */
export async function recordDrains(context: TestContext, cluster: Cluster): Promise<() => readonly string[]> {
  const steps: { readonly version: number; readonly text: string }[] = [];
  const stop = new AbortController();
  const watches: Promise<void>[] = [];
  for (const [kind, factsOf] of FACTS) {
    const { items, resourceVersion } = await cluster.list(kind);
    const known = new Map(items.map((object) => [object.metadata.uid, factsOf(object)]));
    const onEvent = (event: WatchEvent): void => {
      if (event.type === "BOOKMARK") return;
      const object = event.object as Live;
      const { uid, name, resourceVersion: version } = object.metadata;
      const [before, after] = [known.get(uid), factsOf(object)];
      known.set(uid, after);
      const changed = after.filter((fact) => before?.includes(fact) === false).map((fact) => `${name} ${fact}`);
      const texts = event.type === "DELETED" ? [`${kind} deleted`] : changed;
      steps.push(...texts.map((text) => ({ version: Number(version), text })));
    };
    const [apiVersion, plural, scope] = KINDS[kind];
    const resource = defineResource(apiVersion, kind, plural, { namespaced: scope !== "Cluster" });
    const options = { resourceVersion, timeoutSeconds: 600, silenceMs: () => Infinity, signal: stop.signal, onEvent };
    watches.push(
      cluster.client.watch(resource, options).catch((error: unknown) => {
        if (!stop.signal.aborted) steps.push({ version: 0, text: `the watch of ${kind} failed: ${error}` });
      }),
    );
  }
  context.onTestFinished(async () => {
    stop.abort();
    await Promise.all(watches);
  });
  return () => steps.toSorted((a, b) => a.version - b.version).map(({ text }) => text);
}
