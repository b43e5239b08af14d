import { expect, it } from "vitest";
import { reportedDrift } from "./reported-drift.ts";

const CONTAINER = "spec.template.spec.containers[name=c]";
const reported = (path: string, desired: unknown, live: unknown): unknown =>
  reportedDrift([{ path, kind: "changed", desired, live }])[0]?.live;

it.each([
  ["spec.replicas", 1, 5],
  ["spec.paused", false, true],
  [`${CONTAINER}.image`, "dns:1", "registry.test:5000/dns:2"],
])("reports the overwritten value of %s", (path, desired, live) => {
  expect(reported(path, desired, live)).toBe(live);
});

it.each([
  ["data.login", "unset", "typed"],
  ["data.pin", "0", "4711"],
  ["data.image", "a", "typed"],
  ["spec.config.pin", "unset", 4711],
  [`${CONTAINER}.env[name=image].value`, "a", "typed"],
  [`${CONTAINER}.args`, ["-v"], ["-p", "typed"]],
  [`${CONTAINER}.image`, "dns:1", "user:typed@registry.test/dns"],
  ["spec.selector", { a: "b" }, { a: "typed" }],
])("hides the overwritten value of %s", (path, desired, live) => {
  expect(reported(path, desired, live)).toBe("***");
});
