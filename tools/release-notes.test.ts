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

it("CHANGELOG.md has no section for a later version than that of package.json", () => {
  const read = (name: string): string => readFileSync(join(import.meta.dirname, "..", name), "utf8");
  const { version } = JSON.parse(read("package.json"));
  const sections = read("CHANGELOG.md").match(/(?<=^## )\d[\d.]*/gm) ?? [];

  expect(sections).not.toEqual([]);
  expect(sections.filter((each) => each.localeCompare(version, "en", { numeric: true }) > 0)).toEqual([]);
});
