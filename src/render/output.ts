import { posix } from "node:path";
import { setImmediate } from "node:timers/promises";
import { KeelsonError } from "../errors/index.ts";
import { Interner, loadText, type ManifestObject, readDocuments } from "../manifest/index.ts";
import type { PackageFiles } from "../source/index.ts";

/**
 * Parses a program's output, and lets drift repair run between documents. A line of the output is no line of `file`, so
 * every object is at line 1.
 *
 * @throws KeelsonError for the first document that is no usable object
 */
export async function parseOutput(
  text: string,
  file: string,
  interner: Interner = new Interner(),
): Promise<readonly ManifestObject[]> {
  const parsed: ManifestObject[] = [];
  for (const document of text
    .split(/\n(?=---\r?\n)/)
    .map((part, at, all) => (at < all.length - 1 ? `${part}\n` : part))) {
    const {
      objects,
      problems: [problem],
    } = loadText(document, file, interner);
    if (problem !== undefined)
      throw new KeelsonError(problem.code, `the output of ${file} is invalid: ${problem.message}`);
    // Users cannot act on remarks about the style of generated text.
    for (const object of objects) parsed.push({ ...object, origin: { file, line: 1 }, warnings: [] });
    await setImmediate();
  }
  return parsed;
}

/** The documents of a text that parse. The program that reads the text reports the others. */
export function documentsOf(source: string | Uint8Array): readonly unknown[] {
  return [...readDocuments(source)].flatMap((document) => (document.kind === "value" ? [document.value] : []));
}

/** The content of a package's file. */
export function contentOf(files: PackageFiles, path: string): Uint8Array {
  const file = files.get(posix.join(path, "."));
  if (file === undefined) throw new KeelsonError("Unreadable", `${path} is not a file in the package`);
  return file.read();
}
