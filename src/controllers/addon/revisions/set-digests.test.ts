import { describe, expect, it } from "vitest";
import { setDigest } from "../../../history/index.ts";
import { MODE_LABEL } from "../../../object/index.ts";
import { configMap, desired, desiredSet, directoryOf } from "../samples.case.ts";
import { objectsOf, SetDigests } from "./set-digests.ts";

const set = desiredSet([desired({ name: "a" })]);
const REVISION = setDigest(objectsOf(set));
const digestWith = (files: Readonly<Record<string, string>>, mounts: readonly string[] = []) =>
  new SetDigests().ofFiles(
    directoryOf({ "a.yaml": configMap("a", { [MODE_LABEL]: "Reconcile" }), ...files }),
    set,
    mounts,
  );

describe("the digest of a node's directory", () => {
  it("is that of the revision with the same objects", () => {
    expect(digestWith({})).toBe(REVISION);
  });

  it.each([
    ["an unreadable file", { "b.yaml": "a: [" }, []],
    ["an empty file", { "b.yaml": "" }, []],
    ["an object with a mistyped label", { "b.yaml": configMap("b", { [MODE_LABEL]: "reconcile" }) }, []],
    ["a folder that is no longer mounted", {}, ["b"]],
  ])("is not that of a revision which lacks the objects hidden by %s", (_, files, mounts) => {
    expect(digestWith(files, mounts)).not.toBe(REVISION);
  });
});
