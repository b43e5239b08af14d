import { readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { load } from "js-yaml";
import { expect, it } from "vitest";
import { BACKEND } from "../../src/cli/backend.ts";
import { COMMANDS } from "../../src/cli/command-list.ts";
import { flagsOf } from "../../src/cli/flags/command-flags.ts";
import { METRICS } from "../../src/metrics/metric-table.ts";
import { isJsonObject } from "../../src/object/index.ts";
import { typeLines } from "./types.ts";

const SNAPSHOT = join(import.meta.dirname, "snapshot.txt");
const DEPLOY = join(import.meta.dirname, "../../deploy");

function keysOf(value: unknown, prefix: string): readonly string[] {
  if (!isJsonObject(value)) return [];
  return Object.entries(value).flatMap(([key, inner]) => [prefix + key, ...keysOf(inner, `${prefix}${key}.`)]);
}

function* currentLines(): Iterable<string> {
  yield* typeLines();
  for (const command of COMMANDS) {
    yield `command ${command.name}`;
    for (const { name, short } of flagsOf(command, BACKEND)) {
      yield `flag ${command.name} --${name}`;
      if (short !== undefined) yield `flag ${command.name} -${short}`;
    }
  }
  for (const { environment } of Object.values(BACKEND.settings))
    for (const name of environment) yield `variable ${name}`;
  for (const [name, { type, labels }] of Object.entries(METRICS)) {
    yield* [`metric ${name} ${type}`, ...labels.map((label) => `metric ${name}{${label}}`)];
  }
  const rules = readFileSync(join(DEPLOY, "monitoring/keelson.rules.yaml"), "utf8");
  for (const [, name] of rules.matchAll(/- alert: (\w+)/g)) yield `alert ${name}`;
  for (const chart of readdirSync(join(DEPLOY, "charts"))) {
    yield* keysOf(load(readFileSync(join(DEPLOY, "charts", chart, "values.yaml"), "utf8")), `value ${chart} `);
  }
}

// Additions to the interface do not fail this test. `npm run record-interface` adds them to the snapshot, and never removes
// a line.
it("keeps everything in the snapshot of the public interface", { timeout: 300_000 }, () => {
  const recorded = readFileSync(SNAPSHOT, "utf8").trim().split("\n");
  const current = new Set(currentLines());
  if (process.env.KEELSON_RECORD === "1") {
    writeFileSync(SNAPSHOT, `${[...new Set([...recorded, ...current])].sort().join("\n")}\n`);
  }

  const advice = "restore these as deprecated; if only an unexported type was renamed, rename it in snapshot.txt";
  expect(
    recorded.filter((line) => !current.has(line)),
    advice,
  ).toEqual([]);
});
