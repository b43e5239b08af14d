import { expect, it } from "vitest";
import { readUntouched } from "./rollback-preview.ts";

const ref = { group: "", kind: "ConfigMap", namespace: "a", name: "old" };
const OLD = { key: "ConfigMap/a/old", ref, manifest: { apiVersion: "v1", kind: "ConfigMap" } };

it.each([
  ["lists no prune", { held: {} }, true],
  ["lists its prune", { held: { waiting: [{ object: ref }] } }, false],
  ["omits some prunes", { held: { moreWaiting: 1 } }, false],
  ["cannot be read", undefined, false],
])("judges whether an object from before the revision stays, if the status %s", async (_, status, stays) => {
  const get = async () => ({ metadata: { creationTimestamp: "2030-01-01T00:00:00Z" } });
  const ports = { client: { discovery: { find: async () => ({}) }, get }, signal: new AbortController().signal };
  const target = { time: "2030-01-02T00:00:00Z", contents: [] };

  const { keys } = await readUntouched(ports as never, [OLD as never], { target, status } as never);

  expect(keys.has(OLD.key)).toBe(stays);
});

it.each([
  ["keelson.dev/prune", "disabled", true],
  ["keelson.dev/prune", "disable", true],
  ["keelson.dev/after", "dns", false],
])("judges whether an object with %s: %s stays", async (key, value, stays) => {
  const get = async () => ({ metadata: { annotations: { [key]: value } } });
  const ports = { client: { discovery: { find: async () => ({}) }, get }, signal: new AbortController().signal };

  const { keys } = await readUntouched(ports as never, [OLD as never], { target: { contents: [] } } as never);

  expect(keys.has(OLD.key)).toBe(stays);
});
