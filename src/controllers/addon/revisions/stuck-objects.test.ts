import { expect, it } from "vitest";
import { stuckObjectsOf } from "./stuck-objects.ts";

it("counts queued, paused and failed changes, but not the repair of drift", () => {
  const object = (key: string) => ({
    desired: { digest: "new", manifest: { origin: { file: `${key}.yaml` } } },
    live: { applied: key.startsWith("drift") ? "new" : "old" },
  });
  const engine = {
    desired: { objects: new Map() },
    object,
    plan: () => ({ steps: [{ key: "queued" }, { key: "drift" }] }),
    status: () => ({
      blocked: new Map(),
      failures: new Map([
        ["failed", {}],
        ["drift-failed", {}],
      ]),
      paused: [{ step: { key: "paused" } }, { step: { key: "drift-paused" } }],
    }),
  };

  const { stuck, paused, unfinished } = stuckObjectsOf(engine as never, []);

  expect([[...stuck.keys()], paused, unfinished]).toEqual([["failed", "paused"], ["paused"], ["queued.yaml"]]);
});

it("counts all hidden objects of an add-on, if one of them is not applied", () => {
  const hidden = (key: string, file: string, digest: string) => ({
    key,
    mode: "Reconcile",
    manifest: { digest, origin: { file } },
  });
  const engine = {
    desired: { objects: new Map() },
    object: () => ({ live: { applied: "old" } }),
    plan: () => ({ steps: [] }),
    status: () => ({ blocked: new Map(), failures: new Map(), paused: [] }),
  };
  const copies = [hidden("edited", "a.yaml", "new"), hidden("same", "a.yaml", "old"), hidden("other", "b.yaml", "old")];

  expect([...stuckObjectsOf(engine as never, copies as never).stuck.keys()]).toEqual(["edited", "same"]);
});
