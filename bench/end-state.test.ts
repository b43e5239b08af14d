import { describe, expect, it } from "vitest";
import { differencesBetween, type EndState, endStateOf } from "./controllers/end-state.ts";

function stateOf(kind: string, namespace: string, content: object, metadata: object = {}): EndState {
  return endStateOf([[kind, { ...content, metadata: { name: "a", namespace, ...metadata } }]]);
}

describe("the check of the end states", () => {
  it("names a field that differs, and an object that one tool lacks", () => {
    const own = stateOf("ConfigMap", "default", { data: { v: "1" } });

    expect(differencesBetween(own, stateOf("ConfigMap", "default", { data: { v: "2" } }))).toEqual([
      "ConfigMap default/a .data.v",
    ]);
    expect(differencesBetween(own, stateOf("ConfigMap", "web", { data: { v: "1" } }))).toEqual([
      "ConfigMap default/a is missing",
      "ConfigMap web/a is extra",
    ]);
  });

  it("ignores the tools' marks and trailing newlines, but no other label", () => {
    const own = stateOf("ConfigMap", "default", { data: { v: "1" } }, { labels: { "keelson.dev/package": "a" } });
    const labels = { "helm.toolkit.fluxcd.io/name": "a", tier: "web" };

    const other = stateOf("ConfigMap", "default", { data: { v: "1\n" } }, { uid: "2", labels });

    expect(differencesBetween(own, other)).toEqual(["ConfigMap default/a .metadata.labels.tier"]);
  });

  it.each([
    ["harbor", []],
    ["velero", ["Secret velero/a .data.key"]],
  ])("ignores a Secret's data only if its chart generates values: %s", (namespace, expected) => {
    const withKey = (key: string): EndState => stateOf("Secret", namespace, { data: { key } });

    expect(differencesBetween(withKey("YQ=="), withKey("Yg=="))).toEqual(expected);
  });
});
