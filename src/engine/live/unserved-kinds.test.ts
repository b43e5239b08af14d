import { expect, it, vi } from "vitest";
import { ManualClock } from "../../async/index.ts";
import type { Cluster } from "../cluster.ts";
import type { Objects } from "../objects.ts";
import { UnservedKinds } from "./unserved-kinds.ts";

it.each(["discovery", "resolving the set"])("keeps looking for a new kind while %s fails", async (failing) => {
  const clock = new ManualClock();
  const open = new Set([{ desired: { manifest: { apiVersion: "a.test/v1", kind: "A" } } }]);
  let isDown = true;
  const request = async (what: string) => {
    if (isDown && what === failing) throw new Error("timed out");
    return {};
  };
  const discovery = { invalidate: vi.fn(), find: () => request("discovery") };
  const kinds = new UnservedKinds({ clock, client: { discovery } } as unknown as Cluster, {
    objects: { open } as unknown as Objects,
    signal: () => undefined,
    onServed: () => request("resolving the set").then(() => open.clear()),
    onRefresh: vi.fn(),
  });

  kinds.check();
  await clock.advance(60_000);
  expect(open.size).toBe(1);
  isDown = false;
  await clock.advance(5_000);

  expect(open.size).toBe(0);
});
