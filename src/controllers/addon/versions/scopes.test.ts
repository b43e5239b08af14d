import { expect, it } from "vitest";
import { clusterScopedIn, KnownScopes } from "./scopes.ts";

const [BARE, NAMESPACED] = ["Widget.example.dev//a", "Widget.example.dev/apps/a"];

it("does not mistake slashes in an invalid name for a missing namespace", () => {
  expect([...clusterScopedIn(["ConfigMap/apps/https://example.com", BARE])]).toEqual(["Widget.example.dev"]);
});

it("remembers a kind whose objects are no longer listed, in the same set", () => {
  const scopes = new KnownScopes();
  const known = scopes.learn([[{ key: BARE }]]);

  expect(scopes.learn([new Map([["ConfigMap/apps/a", {}]])])).toBe(known);
  expect(known.size).toBe(1);
});

it("follows a CRD that is recreated as namespaced, even if an older revision has the former scope", () => {
  const [scopes, revision] = [new KnownScopes(), [BARE]];
  scopes.learn([revision]);

  expect(scopes.learn([revision, [NAMESPACED]]).size).toBe(0);
});
