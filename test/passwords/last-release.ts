// The commands of earlier releases, bundled from the Git history.
import { execFileSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync } from "node:fs";
import { createRequire } from "node:module";
import { join, resolve } from "node:path";
import { buildSync } from "esbuild";
import type { Ran } from "../../src/commands/cli/test-host.case.ts";
import { hasCommit } from "../simulation/machine/earlier-build.ts";

type Run = (args: readonly string[], environment: Readonly<Record<string, string>>) => Promise<Ran>;

/** The last release, and one from before all fields had a record. */
export const RELEASES = ["8797c117", "f27cacb3"] as const;
const CACHE = "node_modules/.cache";
const ENTRY = `import * as operations from "./src/commands/cli/operations.ts";
import { runCli } from "./src/commands/cli/test-host.case.ts";
export const run = (args, environment) => runCli(args, { operations, environment });`;

const loaded = new Map<string, Run>();

/** Undefined in a shallow clone. */
export function commandsOf(release: string): Run | undefined {
  if (loaded.has(release) || !hasCommit(release)) return loaded.get(release);
  mkdirSync(CACHE, { recursive: true });
  const root = resolve(mkdtempSync(join(CACHE, "last-release-")));
  try {
    const input = execFileSync("git", ["archive", release, "src", "package.json"], { maxBuffer: 2 ** 27 });
    execFileSync("tar", ["-x", "-C", root], { input });
    const outfile = join(root, "release.cjs");
    const define = { "import.meta.url": JSON.stringify(import.meta.url) };
    buildSync({
      stdin: { contents: ENTRY, resolveDir: root },
      bundle: true,
      platform: "node",
      outfile,
      define,
      // f27cacb3 has an older version of this package.
      alias: { "tar/parse": "tar" },
      logLevel: "error",
    });
    return loaded.set(release, createRequire(import.meta.url)(outfile).run).get(release);
  } finally {
    rmSync(root, { recursive: true });
  }
}
