import { expect, it } from "vitest";
import { defineResource } from "../../../kube/index.ts";
import { clusterScopedIn, KnownScopes } from "./scopes.ts";

const [BARE, NAMESPACED] = ["Widget.example.dev//a", "Widget.example.dev/apps/a"];
const served = (namespaced: boolean) =>
  new Map([["a", { resource: defineResource("example.dev/v1", "Widget", "widgets", { namespaced }) }]]);

it("does not mistake slashes in an invalid name for a missing namespace", () => {
  expect([...clusterScopedIn(["ConfigMap/apps/https://example.com", BARE])]).toEqual(["Widget.example.dev"]);
});

it("remembers a kind whose objects are no longer listed, in the same set", () => {
  const scopes = new KnownScopes();
  const known = scopes.learn([], served(false));

  expect(scopes.learn([], new Map())).toBe(known);
  expect(known.size).toBe(1);
});

it("learns nothing from an object whose apiVersion is not served", () => {
  const unserved = new Map([[NAMESPACED, { resource: undefined }]]);

  expect(new KnownScopes().learn([[{ key: BARE }], [NAMESPACED]], unserved).size).toBe(1);
});

it("follows a CRD that is recreated as namespaced, even if a revision has the former scope", () => {
  const scopes = new KnownScopes();
  scopes.learn([[BARE]], served(false));

  expect(scopes.learn([[BARE]], served(true)).size).toBe(0);
});
