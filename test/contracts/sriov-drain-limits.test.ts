// Tests how many nodes are drained at once. All tests share one operator, but each has its own nodes and pools.
import { afterAll, beforeAll, describe, expect, it, type TestContext } from "vitest";
import { becomes } from "./fixture/becomes.ts";
import { recordDrains } from "./fixture/drain-history.ts";
import { type Fields, WORKER } from "./fixture/sriov-objects.ts";
import { openSriov, type SriovFixture } from "./fixture/sriov-operator.ts";
import { unique } from "./fixture/unique.ts";

describe("the SR-IOV operator", () => {
  let fixture: SriovFixture;
  beforeAll(async () => {
    fixture = await openSriov();
    fixture.operator.start();
  });
  afterAll(() => fixture?.close());

  /** Creates four nodes, `a` to `d`, and the pools. A pool selects all four nodes, or just the node in its `only` field. */
  async function arrange(context: TestContext, ...pools: readonly (Fields & { readonly only?: string })[]) {
    const { cluster, operator } = fixture;
    const rack = unique("rack");
    const full = (node: string): string => `${rack}-${node}`;
    for (const [index, { only, ...spec }] of pools.entries()) {
      const nodeSelector = { matchLabels: only === undefined ? { rack } : { name: full(only) } };
      await cluster.create("SriovNetworkPoolConfig", `${rack}-${index}`, { spec: { nodeSelector, ...spec } });
    }
    for (const node of ["a", "b", "c", "d"]) await cluster.addNode(full(node), { ...WORKER, rack });
    await operator.policiesReconciled();
    const history = await recordDrains(context, cluster);
    return {
      async drains(node: string): Promise<void> {
        await cluster.request(full(node), "Drain_Required");
        await cluster.reaches(full(node), "DrainComplete");
      },
      async waits(node: string): Promise<void> {
        await cluster.request(full(node), "Drain_Required");
        const reasons = async (): Promise<unknown> =>
          (await cluster.get("SriovNetworkNodeState", full(node)))?.status.conditions;
        await becomes(reasons, expect.arrayContaining([expect.objectContaining({ reason: "WaitingForSlot" })]));
      },
      finishes: (node: string): Promise<void> => cluster.request(full(node), "Idle"),
      /** Every change of a current-state annotation so far. */
      states: (): readonly string[] =>
        history()
          .filter((step) => step.startsWith(`${rack}-`) && step.includes(" is "))
          .map((step) => step.slice(rack.length + 1)),
    };
  }

  const drained = (node: string): readonly string[] => [`${node} is Draining`, `${node} is DrainComplete`];

  it("drains the nodes outside all pools one at a time, whatever the pools do", async (context) => {
    const { drains, waits, finishes, states } = await arrange(context, { only: "c", maxUnavailable: 1 });

    await drains("a");
    await waits("b");
    await drains("c");
    await finishes("a");

    await becomes(states, [...drained("a"), ...drained("c"), "a is Idle", ...drained("b")]);
  });

  it.for([2, "50%", "74%"])("drains two of four nodes at once if maxUnavailable is %s", async (limit, context) => {
    const { drains, waits, finishes, states } = await arrange(context, { maxUnavailable: limit });

    await drains("a");
    await drains("b");
    await waits("c");
    await finishes("a");

    await becomes(states, [...drained("a"), ...drained("b"), "a is Idle", ...drained("c")]);
  });

  it.for([0, "24%", "half"])("drains none of four nodes if maxUnavailable is %s", async (limit, context) => {
    const { waits, states } = await arrange(context, { maxUnavailable: limit });

    await waits("a");
    await waits("b");

    expect(states()).toEqual([]);
  });

  it("does not drain a node that is in two pools, but drains the rest of them", async (context) => {
    const pools = [{ maxUnavailable: 3 }, { only: "a", maxUnavailable: 3 }];
    const { drains, waits, states } = await arrange(context, ...pools);

    await waits("a");
    await drains("b");

    await becomes(states, drained("b"));
  });
});
