import { describe, expect, it } from "vitest";
import { isSamePluginConfig } from "./plugin-config.ts";
import { pluginChanges } from "./plugin-map.ts";

const TEXT = '{"resourceList":[{"resourceName":"a","selectors":{"IsRdma":false},"SelectorObj":null}]}';

/** Entries for `count` nodes, each with the same number of resources. */
function nodes(count: number, resources: number): ReadonlyMap<string, string> {
  const resource = TEXT.slice(TEXT.indexOf("[") + 1, -2);
  const text = `{"resourceList":[${Array(resources).fill(resource).join(",")}]}`;
  return new Map(Array.from({ length: count }, (_, index) => [`n${index}`, text]));
}

describe("the device plugins' ConfigMap", () => {
  it("changes if a text differs, and loses nodes that left", () => {
    const wanted = new Map([
      ["same", TEXT],
      ["other", TEXT],
    ]);
    const known = new Map([
      ["same", TEXT],
      ["other", "{}"],
      ["left", TEXT],
    ]);

    expect([...pluginChanges(wanted, known)]).toEqual([
      ["other", TEXT],
      ["left", null],
    ]);
  });

  it("omits empty fields if it is too large, which means the same to the plugin", () => {
    const wanted = nodes(300, 60);

    const changed = pluginChanges(wanted, wanted).get("n0") ?? "";

    expect(changed).toContain('{"resourceName":"a","selectors":{}}');
    expect(isSamePluginConfig(changed, wanted.get("n0") ?? "")).toBe(true);
  });

  it("fails if it is still too large", () => {
    expect(() => pluginChanges(nodes(300, 200), new Map())).toThrow(expect.objectContaining({ code: "Refused" }));
  });
});
