import { describe, expect, it } from "vitest";
import { MODE_LABEL } from "../object/index.ts";
import { addonOf, inPackage, inPlaceOf, loadText } from "./index.ts";

const load = (file: string, metadata: object, value: string) =>
  loadText(
    JSON.stringify({ apiVersion: "v1", kind: "ConfigMap", metadata: { name: "a", ...metadata }, data: { value } }),
    file,
  ).objects[0]!;

describe("inPlaceOf", () => {
  it("turns a package's object into a plain one with the same content", () => {
    const plain = { namespace: "apps", labels: { [MODE_LABEL]: "Reconcile" } };
    const packaged = inPackage(load("web/a.yaml", {}, "old"), { name: "web", namespace: "apps", mode: "Reconcile" });

    const moved = inPlaceOf(load("db/a.yaml", plain, "new"), packaged);

    const { digest, labels, namespace, body } = load("db/a.yaml", plain, "old");
    expect(moved).toMatchObject({ digest, labels, namespace });
    expect([addonOf(moved), JSON.parse(moved.body)]).toEqual(["db/", JSON.parse(body)]);
  });
});
