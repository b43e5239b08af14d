// Loads the files that are due in batches, which share the cost of the time limit.
import { Limiter, throwIfAborted } from "../../async/index.ts";
import { loadDecrypted } from "../sops/load-decrypted.ts";
import type { SopsOptions } from "../sops/run-sops.ts";
import type { TrackedFile } from "./file-ledger.ts";
import type { LoadedFile, LoadOptions } from "./load-file.ts";

/** The event loop runs between two batches. */
const BATCH_BYTES = 256 * 1024;

interface Options extends Omit<LoadOptions, "isRaw" | "previous"> {
  readonly isRaw: (path: string) => boolean;
  readonly sops: SopsOptions | undefined;
}

type Result = readonly [path: string, loaded: LoadedFile | undefined];

/** The result of `loadDecrypted` for each file, in their order. */
export async function* loadFiles(
  files: readonly TrackedFile[],
  { isRaw, ...options }: Options,
  signal: AbortSignal,
): AsyncIterable<Result> {
  const turns = new Limiter(1);
  let [batch, bytes]: [Promise<Result>[], number] = [[], 0];
  for (const { path, seen, shown } of files) {
    if (seen === undefined) continue;
    const loading = loadDecrypted(seen, { ...options, turns, previous: shown, isRaw: isRaw(path) }, signal);
    batch.push(loading.then((loaded) => [path, loaded]));
    bytes += seen.kind === "file" ? seen.size : 0;
    if (bytes < BATCH_BYTES) continue;
    yield* await Promise.all(batch);
    [batch, bytes] = [[], 0];
    await new Promise((resolve) => setImmediate(resolve));
    throwIfAborted(signal);
  }
  yield* await Promise.all(batch);
}
