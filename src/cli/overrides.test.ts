import { describe, expect, it } from "vitest";
import type { Files } from "../render/packages.case.ts";
import { cluster } from "./environments.case.ts";

const PLAIN = ", labels: {addonmanager.kubernetes.io/mode: Reconcile}";
const map = (name: string, v: string, more = "") =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: ${name}, namespace: default${more}}\ndata: {v: ${v}}\n`;
const OTHER = { "other.yaml": map("other", "one", PLAIN), "_environments/prod/README.md": "x" };

async function inProd(files: Files) {
  const made = await cluster({ ...OTHER, ...files });
  expect(await made.run("apply DIR --environment prod")).toMatchObject({ code: 0, err: "" });
  return made;
}

describe("a new override with a syntax error", () => {
  it("leaves the object that it names unchanged, and delays no other", async () => {
    const { run, write, data } = await inProd({ "app.yaml": map("app", "mine", PLAIN) });

    write({ "app.yaml": map("app", "vendor", PLAIN), "other.yaml": map("other", "two", PLAIN) });
    write({ "_environments/prod/app.yaml": `${map("app", "mine")}typo: [\n` });

    expect((await run("apply DIR")).out).toContain("ConfigMap default/app is left unchanged");
    expect([await data("app"), await data("other")]).toEqual([{ v: "mine" }, { v: "two" }]);
  });

  it("delays the deletion of what another override disables", async () => {
    const { run, write, data } = await inProd({ "app.yaml": map("app", "mine", PLAIN) });

    const head =
      "apiVersion: keelson.dev/v1alpha1\nkind: Addon\nmetadata: {name: app.yaml, annotations: {keelson.dev/override:";
    write({ "_environments/prod/a.yaml": `${head} disabled}}\n`, "_environments/prod/b.yaml": `${head} enabled}\n` });
    await run("apply DIR");

    expect(await data("app")).toEqual({ v: "mine" });
  });
});
