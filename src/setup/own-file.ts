import { readFile, rename, rm, writeFile } from "node:fs/promises";
import { KeelsonError, messageOf } from "../errors/index.ts";

/** Writes a file as a whole, for its owner alone: whoever waits for it never sees half of it. Throws `Unreadable`. */
export async function writeWhole(path: string, text: string): Promise<void> {
  const partial = `${path}.${process.pid}.partial`;
  try {
    await writeFile(partial, text, { mode: 0o600 });
    await rename(partial, path);
  } catch (cause) {
    await rm(partial, { force: true });
    throw new KeelsonError("Unreadable", `cannot write ${path}: ${messageOf(cause)}`, { cause });
  }
}

/** Whether a file is there. Throws `Refused` where it does not start with `header`, and so is somebody else's. */
export async function isOwnFile(path: string, flag: string, header: string): Promise<boolean> {
  const text = await readFile(path, "utf8").catch(() => undefined);
  if (text === undefined || text.startsWith(header)) return text !== undefined;
  const message = `${flag}: ${path} exists and was not written by this command: name another file`;
  throw new KeelsonError("Refused", message, { object: path });
}
