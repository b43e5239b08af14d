import { execFile } from "node:child_process";
import { randomUUID } from "node:crypto";
import { promisify } from "node:util";
import type { Arena } from "./contender.ts";

/** Runs a program of the add-ons' maintainer, and returns all that it prints. */
export async function runProgram({ fixture }: Arena, program: string, args: readonly string[]): Promise<string> {
  const env = { PATH: process.env.PATH, HOME: fixture.home };
  const { stdout, stderr } = await promisify(execFile)(program, args, { env });
  return stdout + stderr;
}

/** The OCI artifact that Keelson and Flux follow. Its tag is `live`. */
export function artifactUrl({ registry }: Arena): string {
  return `oci://${registry}/addons`;
}

/** Pushes a directory as that artifact, and returns its digest. */
export async function pushArtifact(arena: Arena, directory: string): Promise<string> {
  const flags = [`--path=${directory}`, "--source=bench", `--revision=${randomUUID()}`, "--output=json"];
  return JSON.parse(await runProgram(arena, "flux", ["push", "artifact", `${artifactUrl(arena)}:live`, ...flags]))
    .digest;
}
