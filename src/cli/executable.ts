import { basename, join } from "node:path";
import { getAsset } from "node:sea";
import { EXIT } from "./exit-codes.ts";
import { launch } from "./startup/launch.ts";
import { type PackedFiles, unpack } from "./startup/unpack.ts";

/**
 * Unpacks the embedded files, and returns the path of a bundle. This module is the entry point of the single executable
 * (tools/executable), which is Node.js with the program's files embedded as assets. The asset `index.json` lists them.
 */
function locate(bundle: string): string {
  const index: Pick<PackedFiles, "name" | "sizes"> = JSON.parse(getAsset("index.json", "utf8"));
  try {
    const folder = unpack({ ...index, read: (path) => new Uint8Array(getAsset(path)) }, process.env);
    return join(folder, "dist", bundle);
  } catch (error) {
    const why = error instanceof Error ? error.message : String(error);
    const remedy = "set XDG_CACHE_HOME or TMPDIR to a writable folder";
    process.stderr.write(`keelson: the program cannot be unpacked: ${why}: ${remedy}\n`);
    process.exit(EXIT.user);
  }
}

// Record the name that the executable was called by. As a kubectl plugin, it is a link or a copy named kubectl-keelson.
process.env.KEELSON_PROGRAM ??= basename(process.argv0);
void launch(locate);
