import { expect, it } from "vitest";
import type { Reason } from "../decide/index.ts";
import { checkFix } from "./commands.ts";
import { causesOf, commandLine, explain, type Observation } from "./index.ts";

const PIN = { addon: "dns/", revision: 7, by: "alice", reason: undefined };
const commandsOf = (reason: Reason | Observation): string[] =>
  explain(reason, { name: "dns/" }).next.map((each) => commandLine(each));

it.each<[Reason | Observation, string]>([
  [{ kind: "error", error: "invalid YAML" }, "keelson plan . dns/"],
  [{ kind: "step-failed", error: "the hook failed", isChart: true }, "keelson retry dns/"],
  [{ kind: "damaged-state", error: "a Secret is missing" }, "keelson fsck"],
  [{ kind: "invalid-request", entry: "pin.a.json is invalid" }, "keelson resume"],
  [{ kind: "pin-expired", pin: PIN }, "keelson resume dns/"],
  [{ kind: "pin-refused", pin: { revision: 7, by: "alice", reason: undefined } }, "keelson resume"],
  [{ kind: "rejected", revision: 7 }, "keelson history dns/"],
  [{ kind: "paused" }, "keelson unpause dns/"],
  [{ kind: "conflict", key: "ConfigMap/default/a", owner: "web/" }, "keelson status web/"],
])("gives %j a next command", (reason, command) => {
  expect(commandsOf(reason)).toContain(command);
});

it("leads from a conflict to the request that keeps the other add-on", () => {
  const reason = { kind: "conflict", key: "ConfigMap/default/a", owner: "web/", keptBy: { kind: "paused" } } as const;

  expect(explain(reason, { name: "dns/" }).detail).toMatch(
    /which web\/ keeps while it is waiting for the end of its pause/,
  );
  expect(commandsOf(reason)).toEqual(["keelson unpause web/"]);
});

it("suggests no command for the empty name of an invalid dependency", () => {
  expect(commandsOf({ kind: "dependency", after: ["cni", ""] })).toEqual(["keelson status cni"]);
});

it("prints a command with the reader's source, and keeps names as text", () => {
  const reader = { directory: "/my addons", overrides: ["/etc/site"], set: "edge" };

  expect(commandLine(checkFix("$(id)"), reader)).toBe(
    "keelson plan '/my addons' '$(id)' --overrides /etc/site --set edge",
  );
});

it.each([
  ["app/chart/crds/a.yaml", true],
  ["app/chart/templates/a.yaml", false],
])("names crds: Skip for a rejected CRD of %s: %s", (file, expected) => {
  const key = "CustomResourceDefinition.apiextensions.k8s.io//routes.a.test";
  const rejections = [{ key, file, line: 1, message: "denied", fields: [] }];

  const { detail } = explain({ kind: "refused", rejections, digest: "0" }, { name: "app" });

  expect(detail?.includes("crds: Skip")).toBe(expected);
});

it("counts the findings of a verdict that the status leaves out", () => {
  const object = { group: "apps", kind: "Deployment", namespace: "n", name: "w" };
  const verdicts = [
    { addon: "a", revision: 2, verdict: "unproven", findings: [{ kind: "template", object }], more: 2 },
  ];
  const status = { problems: [], objects: [], held: { objects: [] }, verdicts } as unknown as Parameters<
    typeof causesOf
  >[0];

  expect(causesOf(status, { now: 0 })[0]?.text).toContain("Not shown until these have ended: 2 more.");
});
