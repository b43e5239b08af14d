// What the manual shows is a promise. This checks its names, as of the last release and of now. Its examples are run by
// test/e2e/documentation.test.ts, test/e2e/package.test.ts and src/commands/library/guide.test.ts.
import { execFileSync, spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { describe, expect, it } from "vitest";
import { METRICS } from "../src/base/metrics/metric-table.ts";
import { BACKEND } from "../src/commands/cli/backend.ts";
import { COMMANDS } from "../src/commands/cli/command-list.ts";
import { flagsOf } from "../src/commands/cli/flags/command-flags.ts";
import * as library from "../src/commands/library/index.ts";
import { isJsonObject } from "../src/kubernetes/object/index.ts";

const LAST_RELEASE = "8797c117";
const cwd = join(import.meta.dirname, "..");
const isShallow = spawnSync("git", ["cat-file", "-e", LAST_RELEASE], { cwd }).status !== 0;
const current = (path: string) => readFileSync(join(cwd, path), "utf8");
const released = (path: string) => execFileSync("git", ["show", `${LAST_RELEASE}:${path}`], { cwd, encoding: "utf8" });
const all = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map(([, name]) => name!);

function expectKept(shown: readonly string[], present: readonly string[]): void {
  expect(shown.length).toBeGreaterThan(3);
  expect(shown.filter((name) => !present.includes(name))).toEqual([]);
}

function keysOf(value: unknown, prefix = ""): string[] {
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) => [prefix + key, ...keysOf(inner, `${prefix}${key}.`)]);
}

describe.for([
  { of: "the last release", read: released, skip: isShallow },
  { of: "this checkout", read: current, skip: false },
])("the program has what the manual of $of shows", ({ read, skip }) => {
  const page = (name: string) => read(`docs/reference/${name}.md`);

  it.skipIf(skip)("in the library", () => {
    const text = page("library").split("\n## Deprecated")[0]!;
    const imported = all(text, /^import \{([^}]*)\} from "keelson"/gm).flatMap((names) => all(names, /(\w+)/g));
    const listed = all(text, /^\| (`.*?) \|/gm).flatMap((cell) => all(cell, /`(?:new )?(\w+)\(/g));
    const used = all(read("docs/guides/an-operator.md"), /\bkeelson\.(?!dev)(\w+)/g);

    expectKept([...imported, ...listed, ...used], Object.keys(library));
  });

  it.skipIf(skip)("as commands and flags", () => {
    const sections = page("commands")
      .split(/^## keelson /m)
      .slice(1);
    const shown = sections.flatMap((text) => {
      const name = text.slice(0, text.indexOf("\n"));
      return [name, ...all(text, /^\| `(?:-\w, )?(--[\w-]+)/gm).map((flag) => `${name} ${flag}`)];
    });
    const flags = COMMANDS.flatMap((each) => flagsOf(each, BACKEND).map(({ name }) => `${each.name} --${name}`));

    expectKept(shown, [...COMMANDS.map(({ name }) => name), ...flags]);
  });

  it.skipIf(skip)("as settings and their variables", () => {
    const settings = Object.values(BACKEND.settings);
    const rows = all(page("configuration"), /^\| (`--[^|]*\|[^|]*)\|/gm).join();

    expectKept(
      all(rows, /`([A-Z][A-Z_]+)`/g),
      settings.flatMap(({ environment }) => environment),
    );
    expectKept(
      all(rows, /`(--[\w-]+)/g),
      COMMANDS.flatMap((each) => flagsOf(each, BACKEND).map(({ name }) => `--${name}`)),
    );
  });

  it.skipIf(skip)("as metrics, alerts and error codes", () => {
    const alerts = (text: string) => all(text, /- alert: (\w+)/g);
    const rules = "deploy/monitoring/keelson.rules.yaml";

    expectKept(all(page("metrics"), /^\| `(keelson_\w+)` \|/gm), Object.keys(METRICS));
    expectKept(alerts(read(rules)), alerts(current(rules)));
    expectKept(all(page("errors"), /^\| ([A-Z]\w+) +\|/gm), Object.keys(library.ERROR_CODES));
  });

  it.skipIf(skip).each(["keelson", "keelson-sriov"])("as values of the chart %s", (chart) => {
    const path = `deploy/charts/${chart}/values.yaml`;

    expectKept(keysOf(load(read(path))), keysOf(load(current(path))));
  });
});
