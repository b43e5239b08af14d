import { describe, expect, it } from "vitest";
import type { LiveRecord } from "../live/record.ts";
import { judgeIn, live, pruneContext } from "../samples.case.ts";

const config = live({ name: "config" }, { mistypedMark: "keelson.dev/prun" });
const web = live({ group: "apps", kind: "Deployment", name: "web" });
const needs = [{ kind: "template", by: web.key, named: [config.key] }] as const;
const FIRST = "its prune protection may be mistyped: keelson.dev/prun";

function judged(candidates: readonly LiveRecord[], more = {}) {
  const context = { ...pruneContext(), pruneLimit: undefined, countOurs: () => 0, ...more };
  return judgeIn(candidates, context).get(config.key);
}

describe("the reason of a held prune", () => {
  it("names a Pod template that stays, after the first rule", () => {
    expect(judged([config], { needs })).toMatchObject({
      filter: "mistyped-protection",
      reason: `${FIRST}; the Pod template of Deployment default/web names it`,
      ownReason: FIRST,
    });
  });

  it("does not name the Pod template of a workload that is in the same list", () => {
    expect(judged([config, { ...web, mistypedMark: "x" }], { needs })).toHaveProperty("reason", FIRST);
  });

  it("names an add-on that depends on it", () => {
    const order = { isEmpty: false, addonOf: () => "dns", neededBy: () => "web", goesBefore: () => false };

    expect(judged([config], { order })).toHaveProperty(
      "reason",
      `${FIRST}; add-on web depends on dns (keelson.dev/after) and is still installed`,
    );
  });

  it("names a later rule about the object itself", () => {
    expect(judged([{ ...config, package: "dns", isAdopted: true }])).toHaveProperty(
      "reason",
      `${FIRST}; it existed before package dns adopted it`,
    );
  });

  it("warns of nothing if a confirmation would not delete the object", () => {
    expect(judged([config], { needs, isOff: true })).toHaveProperty("reason", FIRST);
  });
});
