import { execFileSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, renameSync } from "node:fs";
import { homedir } from "node:os";
import { join } from "node:path";

const SOURCES = ["main.go", "go.mod", "go.sum"];

/** Whether Go is installed. */
export function hasGo(): boolean {
  try {
    runGo(import.meta.dirname, "version");
    return true;
  } catch {
    return false;
  }
}

/** Builds the Go module `tools/NAME` into a cache outside the checkout, keyed by its sources. Returns the binary's path. */
export function buildGoProgram(name: string): string {
  const module = join(import.meta.dirname, name);
  const hash = createHash("sha256");
  for (const source of SOURCES) hash.update(readFileSync(join(module, source)));
  const cache = process.env.XDG_CACHE_HOME ?? join(homedir(), ".cache");
  const folder = join(cache, "keelson", name, hash.digest("hex").slice(0, 16));
  const binary = join(folder, name);
  if (!existsSync(binary)) {
    mkdirSync(folder, { recursive: true });
    const partial = `${binary}.${process.pid}`;
    runGo(module, "build", "-trimpath", "-o", partial, ".");
    // Move the binary into place only when it is complete, so that a concurrent test run never finds a partial file.
    renameSync(partial, binary);
  }
  return binary;
}

function runGo(cwd: string, ...args: readonly string[]): void {
  // Go's installer uses this folder, but does not add it to PATH.
  const path = `${process.env.PATH ?? ""}:/usr/local/go/bin`;
  execFileSync("go", args, { cwd, env: { ...process.env, PATH: path }, stdio: "pipe" });
}
