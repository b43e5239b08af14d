import { describe, expect, it } from "vitest";
import { kept } from "../samples.case.ts";
import { heldReport } from "./held.ts";

const heldDigest = (objects: Parameters<typeof heldReport>[0]) => heldReport(objects).digest;

describe("the digest of held objects", () => {
  const list = [kept("a"), kept("b")];

  it("does not depend on the order", () => {
    expect(heldDigest([...list].reverse())).toBe(heldDigest(list));
  });

  it("covers only what can be confirmed, whatever the reason", () => {
    expect(heldDigest([...list, kept("c", { isConfirmable: false })])).toBe(heldDigest(list));
    expect(heldDigest(list.map((each) => ({ ...each, reason: "other", filter: "x" })))).toBe(heldDigest(list));
  });

  it.each([
    { name: "an object more", other: [...list, kept("c")] },
    { name: "an object less", other: [kept("a")] },
    { name: "another uid", other: [kept("a"), kept("b", { live: { ...kept("b").live, uid: "new" } })] },
    { name: "another kind", other: [kept("a"), kept("b", { live: { ...kept("b").live, key: "Secret/default/b" } })] },
  ])("differs for $name", ({ other }) => {
    expect(heldDigest(other)).not.toBe(heldDigest(list));
    expect(heldDigest(other)).toMatch(/^v1:[0-9a-f]{40}$/);
  });

  it("is undefined if nothing can be confirmed", () => {
    expect(heldDigest([])).toBeUndefined();
    expect(heldDigest([kept("a", { isConfirmable: false })])).toBeUndefined();
  });
});

describe("heldReport", () => {
  it("lists confirmable objects first, with their uid and reason", () => {
    const report = heldReport([kept("stays", { isConfirmable: false, reason: "in use" }), kept("a")]);

    expect(
      report.objects.map(({ object, uid, reason, confirmable }) => [object.name, uid, reason, confirmable]),
    ).toEqual([
      ["a", "uid-a", "because", true],
      ["stays", "uid-stays", "in use", false],
    ]);
    expect(report.digest).toBe(heldDigest([kept("a")]));
  });

  it("has no digest if nothing can be confirmed", () => {
    expect(heldReport([kept("stays", { isConfirmable: false })])).not.toHaveProperty("digest");
  });

  it("names CRDs first in a long list, and counts the rest by add-on and kind", () => {
    const many = Array.from({ length: 600 }, (_, at) => kept(`c${at}`, { addon: "a" }));
    const ref = { group: "apiextensions.k8s.io", kind: "CustomResourceDefinition", namespace: "", name: "z" };

    const report = heldReport([...many, kept("z", { isLeftOver: true, live: { ...kept("z").live, ref } })]);

    expect(report.objects[0]?.object).toEqual(ref);
    expect(report.more).toMatchObject([{ addon: "a", kind: "ConfigMap", count: 601 - report.objects.length }]);
    expect(report.digest).not.toBe(heldDigest(many));
  });
});
