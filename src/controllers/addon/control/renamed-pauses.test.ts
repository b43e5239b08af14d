import { expect, it } from "vitest";
import { snapshotOf } from "../samples.case.ts";
import { currentTargets, identityOfTarget, removedTarget } from "./renamed-pauses.ts";

/** Builds objects from `{ folder: "names" }`. The object `web` is a Deployment, and all others are ConfigMaps. */
function objectsOf(folders: Record<string, string>) {
  const files = Object.entries(folders).flatMap(([folder, names]) =>
    names.split(" ").map((name) => {
      const type =
        name === "web" ? { apiVersion: "apps/v1", kind: "Deployment" } : { apiVersion: "v1", kind: "ConfigMap" };
      return [`${folder}/${name}.yaml`, JSON.stringify({ ...type, metadata: { name } })];
    }),
  );
  return snapshotOf(Object.fromEntries(files)).objects.map((manifest) => ({ key: manifest.name, manifest }));
}

it.each([
  ["nothing has moved", { web: "web a b c", db: "d e" }, ["web/"]],
  ["it is renamed", { next: "web a b c", db: "d e" }, ["next/"]],
  ["it is split", { one: "web", two: "a b c", db: "d e" }, ["two/", "one/"]],
  ["it is removed", { db: "d e" }, ["web/"]],
  ["one object keeps the former name after a rename", { web: "c", next: "web a b", db: "d e" }, ["web/", "next/"]],
  ["only its workload moves to a new add-on", { web: "a b c", next: "web", db: "d e" }, ["web/"]],
  ["its workload moves to an add-on that already ran", { web: "a b c", db: "web d e" }, ["web/"]],
  ["one ConfigMap moves to a new add-on", { web: "web a b", next: "c", db: "d e" }, ["web/"]],
])("the pause of an add-on has the right targets if %s", (_, folders, expected) => {
  const target = { kind: "addon", addon: "web/" } as const;
  const identity = identityOfTarget(target, objectsOf({ web: "web a b c", db: "d e" }));
  const pause = { target, ...identity, until: 1, at: 0, by: "admin", reason: undefined };

  expect(currentTargets(pause, objectsOf(folders))).toEqual(expected.map((addon) => ({ kind: "addon", addon })));
});

it.each([
  ["it was renamed", "next/ next/ next/ next/", { kind: "addon", addon: "next/" }],
  ["it became a file", "web.yaml web.yaml web.yaml db/", { kind: "file", file: "web.yaml" }],
  ["it was merged into an add-on that already ran", "db/ db/ db/ db/", undefined],
  ["it was split in half", "one/ one/ two/ two/", undefined],
])("the pause of a removed add-on has the right target if %s", (_, lastAddons, expected) => {
  const target = { kind: "addon", addon: "web/" } as const;
  const identity = identityOfTarget(target, objectsOf({ web: "web a b c", db: "d e" }));
  const pause = { target, ...identity, until: 1, at: 0, by: "admin", reason: undefined };

  expect(removedTarget(pause, (key) => lastAddons.split(" ")[identity.objects!.indexOf(key)])).toEqual(expected);
});
