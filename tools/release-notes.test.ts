import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";

it("CHANGELOG.md has notes for this version or under Unreleased, and they begin with a ### heading", () => {
  const cwd = join(import.meta.dirname, "..");
  const { version } = JSON.parse(readFileSync(join(cwd, "package.json"), "utf8"));

  const notes = execFileSync(process.execPath, ["tools/release-notes.mjs", version], { cwd, encoding: "utf8" });

  expect(notes.split("\n").slice(0, 3)).toEqual([`# Keelson ${version}`, "", expect.stringMatching(/^### \w/)]);
});
