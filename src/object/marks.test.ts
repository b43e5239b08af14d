import { describe, expect, it } from "vitest";
import { isPruneDisabled, mistypedMarks } from "./marks.ts";

describe("mistypedMarks", () => {
  it.each([
    ["annotations", "keelson.dev/prune", "Disabled", "keelson.dev/prune: disabled"],
    ["annotations", "keelson.dev/prune", "false", "keelson.dev/prune: disabled"],
    ["annotations", "keelson.io/prune", "disabled", "keelson.dev/prune: disabled"],
    ["annotations", "keelson/prune", "disabled", "keelson.dev/prune: disabled"],
    ["annotations", "keelson.dev/keep", "true", "keelson.dev/prune: disabled"],
    ["annotations", "keelson.dev/recreate", "true", "keelson.dev/recreate: allowed"],
    ["annotations", "keelson.dev/ignore-field", "spec.a", "keelson.dev/ignore-fields: spec.a"],
    ["labels", "keelson.dev/prune", "disabled", "keelson.dev/prune: disabled"],
    ["labels", "helm.sh/resource-policy", "keep", "helm.sh/resource-policy: keep"],
  ])("suggests the right form for %s %s: %s", (field, key, value, suggestion) => {
    expect(mistypedMarks({ [field]: { [key]: value } })).toEqual([
      { path: ["metadata", field, key], message: expect.stringContaining(`the annotation ${suggestion}`) },
    ]);
  });

  it("accepts what Keelson and Helm write", () => {
    const annotations = { "keelson.dev/applied": "v1:x", "helm.sh/hook": "test", "helm.sh/resource-policy": " Keep" };

    expect(mistypedMarks({ annotations, labels: { "helm.sh/chart": "a-1", "keelson.dev/package": "a" } })).toEqual([]);
    expect(isPruneDisabled(annotations)).toBe(true);
  });
});
