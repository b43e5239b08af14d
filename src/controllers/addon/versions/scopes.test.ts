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

it("is not misled by an object whose apiVersion is not served", () => {
  const [scopes, unserved] = [new KnownScopes(), new Map([[NAMESPACED, { resource: undefined }]])];

  expect(scopes.learn([[{ key: BARE }, { key: NAMESPACED }]], unserved).size).toBe(1);
  scopes.learn([], served(false));
  expect(scopes.learn([[NAMESPACED]], unserved).size).toBe(1);
});

it("takes the scope from the newest revision in a new process", () => {
  expect(new KnownScopes().learn([[BARE], [NAMESPACED]], new Map()).size).toBe(0);
});

it("follows a CRD that is recreated as namespaced, even if a revision has the former scope", () => {
  const scopes = new KnownScopes();
  scopes.learn([[BARE]], served(false));

  expect(scopes.learn([[BARE]], served(true)).size).toBe(0);
});
