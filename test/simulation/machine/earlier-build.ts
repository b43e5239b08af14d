import { execFileSync, spawnSync } from "node:child_process";
import { copyFileSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { ENTRY, loadProgram, type Program } from "./machine.ts";

/** The commit of the previous Keelson release. During an upgrade, a node that runs it may become the leader at any time. */
const COMMIT = "1492bd9";
const CACHE = "node_modules/.cache";

/** Whether the Git history has the previous release. False in a shallow clone or a source archive. */
export const HAS_PREVIOUS_RELEASE: boolean = spawnSync("git", ["cat-file", "-e", `${COMMIT}:src`]).status === 0;

/** As `loadProgram`, with the source of the previous release from the Git history. */
export function loadPreviousRelease(...[modules, globals]: Parameters<typeof loadProgram>): Program {
  mkdirSync(CACHE, { recursive: true });
  const root = mkdtempSync(join(CACHE, "previous-release-"));
  try {
    const input = execFileSync("git", ["archive", COMMIT, "src"], { maxBuffer: 2 ** 27 });
    execFileSync("tar", ["-x", "-C", root], { input });
    // Use the current logger, because the previous release's logger needs a package that is no longer installed.
    copyFileSync("src/log/logger.ts", join(root, "src/log/logger.ts"));
    mkdirSync(dirname(join(root, ENTRY)), { recursive: true });
    writeFileSync(join(root, ENTRY), readFileSync(ENTRY, "utf8").replace("cli/terminal/", "cli/"));
    return loadProgram(modules, globals, root);
  } finally {
    rmSync(root, { recursive: true });
  }
}
