import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { readManifestFiles } from "./read-files.ts";

let root: string;
beforeEach(() => {
  root = mkdtempSync(join(tmpdir(), "keelson-read-"));
});
afterEach(() => rmSync(root, { recursive: true }));

describe("the manifest files of a directory", () => {
  it("are read with those of its folders, by path", () => {
    mkdirSync(join(root, "dns"));
    writeFileSync(join(root, "web.yaml"), "b");
    writeFileSync(join(root, "dns/a.yml"), "a");
    writeFileSync(join(root, "README.md"), "no manifest");

    expect(readManifestFiles(root)).toEqual([
      { path: "dns/a.yml", text: "a" },
      { path: "web.yaml", text: "b" },
    ]);
  });

  // What is made of them replaces what the cluster has: an empty answer would take everything away.
  it("are never none because of a mistyped path", () => {
    expect(() => readManifestFiles(join(root, "nosuch"))).toThrow(/nosuch: it is not there/);
    expect(() => readManifestFiles(root)).toThrow(/there is no manifest in it/);
  });
});
