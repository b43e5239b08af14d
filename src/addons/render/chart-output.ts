import { mkdirSync, readdirSync, readFileSync, statSync } from "node:fs";
import { rm } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate } from "node:timers/promises";
import { KeelsonError } from "../../base/errors/index.ts";
import { Interner, type ManifestObject } from "../../kubernetes/manifest/index.ts";
import type { Descriptor } from "../source/index.ts";
import { hookEventsOf, isRunEvent, parseOutput } from "./output.ts";
import { ParsedCrds } from "./parsed-crds.ts";
import type { Workspace } from "./workspace.ts";

const CRD_FILE = /^(?:charts\/[^/]+\/)*crds\/.*\.(?:ya?ml|json)$/i;

interface ParseOptions {
  readonly descriptor: Descriptor;
  readonly interner?: Interner;
  readonly mapDocument?: ((value: unknown) => unknown) | undefined;
}

/** Parses text that Helm has rendered. An invalid document is an error, unless it is a hook that Keelson would never run. */
export function parseHelmOutput(
  text: string,
  file: string,
  { descriptor, interner = new Interner(), mapDocument }: ParseOptions,
): Promise<readonly ManifestObject[]> {
  const isOptional = (value: unknown): boolean =>
    hookEventsOf(value)?.every((event) => descriptor.spec.hooks === "Skip" || !isRunEvent(event)) === true;
  return parseOutput(text, file, { interner, isHelm: true, isOptional, mapDocument });
}

/** What the runs of Helm for one render share. The render and its probe differ in few files. */
export class ParsedOutput {
  /** The objects of each file, by its text. */
  readonly files: Map<string, Promise<readonly ManifestObject[]>> = new Map();
  crds: ParsedCrds | undefined;
}

interface OutputContext {
  readonly parsed?: ParsedOutput | undefined;
  readonly descriptor: Descriptor;
  readonly previous: readonly ManifestObject[] | undefined;
}

/** The folder that `helm template` writes to. */
export class ChartOutput {
  readonly #folder: string;
  readonly #origin: string;
  readonly #maxBytes: number;
  readonly #options: ParseOptions;
  readonly #crds: ParsedCrds;
  readonly #files: ParsedOutput["files"];

  /** @param origin the path of the chart's folder, as it appears in each object's `origin.file` */
  constructor(
    origin: string,
    { descriptor, previous, parsed = new ParsedOutput() }: OutputContext,
    { root, limits, settings: { memory } }: Workspace,
  ) {
    parsed.crds ??= memory === undefined ? new ParsedCrds(previous) : new ParsedCrds([], memory.crds);
    this.#crds = parsed.crds;
    this.#files = parsed.files;
    this.#folder = join(root, "output");
    this.#origin = origin;
    this.#maxBytes = limits.outputBytes;
    this.#options = { descriptor, interner: new Interner(), mapDocument: memory?.mapDocument };
  }

  /**
   * The objects in `crds/` of a chart and all its subcharts. Parse errors are ignored here, because the file may belong to a
   * disabled subchart. If Helm does copy the file to its output, the error fails the render when that output is parsed.
   */
  async parseCrds(files: ReadonlyMap<string, Uint8Array>): Promise<readonly ManifestObject[]> {
    const objects = new Map<string, readonly ManifestObject[]>();
    for (const [path, content] of [...files].filter(([each]) => CRD_FILE.test(each))) {
      // Append a line feed, as Helm does when it copies the file to its output. The file and Helm's copy of it then share
      // one entry in the cache of parsed CRDs.
      const text = `${new TextDecoder().decode(content)}\n`;
      objects.set(text, await this.#parse(text, path).catch(() => []));
    }
    return [...objects.values()].flat();
  }

  async clear(): Promise<void> {
    await rm(this.#folder, { recursive: true, force: true });
    mkdirSync(this.#folder);
  }

  async read(): Promise<readonly ManifestObject[]> {
    const objects: (readonly ManifestObject[])[] = [];
    let bytes = 0;
    // Read synchronously: asynchronous calls for hundreds of small files cost more CPU than parsing the files.
    for (const path of readdirSync(this.#folder, { recursive: true, encoding: "utf8" }).sort()) {
      const entry = statSync(join(this.#folder, path));
      if (!entry.isFile()) continue;
      bytes += entry.size;
      if (bytes > this.#maxBytes)
        throw new KeelsonError(
          "LimitExceeded",
          `the chart renders more than ${this.#maxBytes / 2 ** 20} MiB: split it`,
        );
      const file = this.#origin + path.slice(path.indexOf("/"));
      objects.push(await this.#parse(readFileSync(join(this.#folder, path), "utf8"), file));
      // Yield to the event loop, so that a long parse does not block other work, such as reverting drift.
      await setImmediate();
    }
    return objects.flat();
  }

  async #parse(text: string, file: string): Promise<readonly ManifestObject[]> {
    const parse = (): Promise<readonly ManifestObject[]> =>
      this.#crds.read(text, file, (part) => parseHelmOutput(part, file, this.#options));
    // An error names the file, which has another path in a probe.
    const parsed = this.#files.get(text)?.catch(parse) ?? parse();
    this.#files.set(text, parsed);
    return (await parsed).map((object) => ({ ...object, origin: { file, line: 1 } }));
  }
}
