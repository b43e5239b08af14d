import * as v from "valibot";
import type { Clock } from "../async/index.ts";
import { Limiter } from "../async/index.ts";
import { isKeelsonError, KeelsonError } from "../errors/index.ts";
import { Reflector, type ReflectorEvent } from "../kube/index.ts";
import type { ManifestObject } from "../manifest/index.ts";
import { withPackage } from "../manifest/index.ts";
import { packLines } from "./pack.ts";
import type { EarlierRender, PackageRecord, Render, RenderDetails } from "./package-record.ts";
import { encodeHead, HEAD_KEY, type Head, type PackedRender, parseHead, renderId } from "./render-head.ts";
import { manifestOfBody } from "./revision.ts";
import type { PackRef } from "./revision-index.ts";
import { markedAs, PACKAGE_REF } from "./revision-index.ts";
import { chunkName, ownLabels, ownSelector, packSelector, renderName, SECRETS } from "./revision-secrets.ts";
import type { SecretStoreOptions } from "./secret-store.ts";
import { SecretStore } from "./secret-store.ts";

/** Returns the objects of a render if they are in memory already. */
type InMemory = (render: RenderDetails) => readonly ManifestObject[] | undefined;

const RENDER_LABEL = "keelson.dev/render";
const PARALLEL_READS = 4;

/**
 * A stored render has two lines for each object: this entry, then the object's JSON. Entries for a chart's hooks have no
 * `package`.
 */
const ENTRY = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    digest: v.string(),
    origin: v.object({ file: v.string(), line: v.number() }),
    package: v.exactOptional(PACKAGE_REF),
    initial: v.exactOptional(v.string()),
    hooks: v.exactOptional(v.array(v.string())),
    parsedFrom: v.exactOptional(v.object({ text: v.string(), digest: v.string() })),
  }),
);

/**
 * Stores each package's record in a Secret (see `render-head.ts`). The rendered objects are compressed and stored in
 * separate Secrets. Those are all written before the record refers to them.
 */
export class RenderStore {
  readonly #options: SecretStoreOptions;
  readonly #secrets: SecretStore;
  /**
   * Serialises writes and garbage collection. Without this, the Secrets of a new render could be deleted as unused before
   * the record that refers to them is written.
   */
  readonly #writes: Limiter = new Limiter(1);
  /**
   * For each render that a stored record already refers to, the Secrets that contain its objects. Cached so that saving a
   * hook's progress does not write the objects again.
   */
  #packs: WeakMap<Render["objects"], PackRef> = new WeakMap();

  constructor(options: SecretStoreOptions) {
    this.#options = options;
    this.#secrets = new SecretStore(options);
  }

  /** Loads the records of all packages. A damaged record or render is omitted, as if it had been deleted. */
  async load(inMemory: InMemory, signal: AbortSignal): Promise<readonly PackageRecord[]> {
    const unpack = (render: PackedRender | undefined): Promise<Render | undefined> | undefined =>
      render && this.#unpack(render, inMemory, signal).catch(ifUnreadable);
    const read = async (head: Head): Promise<PackageRecord> => {
      const [active, next] = [await unpack(head.active), await unpack(head.next)];
      const hasHooks = (head.next === undefined ? active : next) !== undefined;
      return { ...head, active, next, run: hasHooks ? head.run : undefined };
    };
    const reads = new Limiter(PARALLEL_READS);
    return Promise.all((await this.#heads(signal)).map((head) => reads.run(() => read(head), signal)));
  }

  /** Loads all records, without the objects of their renders. */
  outlines(signal: AbortSignal): Promise<readonly PackageRecord<RenderDetails>[]> {
    return this.#heads(signal);
  }

  /**
   * Loads the objects of a previously active render. Returns undefined if their Secrets no longer exist. This can happen
   * because older Keelson releases delete those Secrets.
   */
  open(render: EarlierRender, signal: AbortSignal): Promise<Render | undefined> {
    return this.#unpack(render, () => undefined, signal).catch(ifUnreadable);
  }

  /**
   * Converts a render to an entry of `PackageRecord.earlier`. Returns undefined if the render's objects have not been stored
   * yet. The entry omits details about the package's files and values. If the source returns to this version, those details
   * can be recomputed from the files.
   */
  asEarlier({
    objects,
    hooks: _,
    legacyInput: __,
    optionalValues: ___,
    parts: ____,
    ...details
  }: Render): EarlierRender | undefined {
    const pack = this.#packs.get(objects);
    return pack && { ...details, pack };
  }

  /** Replaces a package's record. */
  save(record: PackageRecord, signal: AbortSignal): Promise<void> {
    const { set, namespace } = this.#options;
    const name = renderName(set, record.name);
    const metadata = { name, namespace, labels: { ...ownLabels(set), [RENDER_LABEL]: record.name } };
    return this.#writes.run(async () => {
      try {
        const head: Head = {
          ...record,
          isRestored: undefined,
          active: await this.#pack(record.active, signal),
          next: await this.#pack(record.next, signal),
        };
        const data = { [HEAD_KEY]: encodeHead(head) };
        const body = JSON.stringify({ apiVersion: "v1", kind: "Secret", type: RENDER_LABEL, metadata, data });
        await this.#secrets.write("apply", { name, body }, signal);
      } catch (error) {
        // Clear the cache: after a failed write, it is unknown which renders the stored record refers to.
        this.#packs = new WeakMap();
        throw error;
      }
    }, signal);
  }

  /**
   * Returns the records for which a Secret is missing: either the record's own, or one with its rendered objects. The next
   * {@link save} writes these records in full.
   */
  lost(records: readonly PackageRecord[], signal: AbortSignal): Promise<readonly PackageRecord[]> {
    const { set } = this.#options;
    return this.#writes.run(async () => {
      const heads = new Set((await this.#heads(signal)).map(({ name }) => name));
      const chunks = new Set(
        (await this.#secrets.list(packSelector(set, "render"), signal)).map(({ metadata }) => metadata.name),
      );
      const isWhole = (render: Render | undefined): boolean => {
        const { name = "", chunks: length = 0 } = (render && this.#packs.get(render.objects)) ?? {};
        return Array.from({ length }, (_, at) => chunkName(set, name, at)).every((each) => chunks.has(each));
      };
      const lost = records.filter(({ name, active, next }) => !heads.has(name) || !isWhole(active) || !isWhole(next));
      for (const render of lost.flatMap(({ active, next }) => [active, next]))
        if (render) this.#packs.delete(render.objects);
      return lost;
    }, signal);
  }

  /** Calls `onDelete` whenever one of Keelson's own Secrets for this add-on set is deleted, until `signal` fires. */
  watchDeletions(clock: Clock, onDelete: () => void, signal: AbortSignal): Promise<void> {
    const { client, set, namespace } = this.#options;
    const labelSelector = Object.entries(ownLabels(set))
      .map((label) => label.join("="))
      .join(",");
    const onEvent = ({ kind }: ReflectorEvent<true>): void => void (kind === "delete" && onDelete());
    const selection = { resource: SECRETS, namespace, labelSelector, metadataOnly: true };
    return new Reflector({ client, clock, ...selection, project: () => true as const, onEvent }).run(signal);
  }

  /** Deletes the Secret that contains a package's record. */
  forget(name: string, signal: AbortSignal): Promise<void> {
    return this.#secrets.delete(renderName(this.#options.set, name), signal);
  }

  /**
   * Deletes the stored renders that no package record refers to. Revisions are not affected, because they have their own
   * copies of the objects.
   */
  collect(signal: AbortSignal): Promise<void> {
    return this.#writes.run(async () => {
      const renders = (await this.#heads(signal)).flatMap(({ active, next, earlier = [] }) => [
        active,
        next,
        ...earlier,
      ]);
      await this.#secrets.collectPacks("render", new Set(renders.flatMap((each) => each?.pack.name ?? [])), signal);
    }, signal);
  }

  async #heads(signal: AbortSignal): Promise<readonly Head[]> {
    const secrets = await this.#secrets.list(ownSelector(this.#options.set, RENDER_LABEL), signal, true);
    return secrets.flatMap((secret) => parseHead(secret, this.#secrets.manager) ?? []);
  }

  async #pack(render: Render | undefined, signal: AbortSignal): Promise<PackedRender | undefined> {
    if (render === undefined) return undefined;
    const { objects, hooks, legacyInput, ...details } = render;
    const pack =
      this.#packs.get(objects) ??
      (await this.#secrets.writePack(
        await packLines([...objects, ...hooks].flatMap(linesOf)),
        { kind: "render" },
        signal,
      ));
    this.#packs.set(objects, pack);
    return { ...details, pack, ...(legacyInput !== undefined && { input: legacyInput, digest: details.input }) };
  }

  async #unpack({ pack, digest, ...stored }: PackedRender, inMemory: InMemory, signal: AbortSignal): Promise<Render> {
    const details = digest === undefined ? stored : { ...stored, input: digest, legacyInput: stored.input };
    const known = inMemory(details);
    if (known !== undefined) return { ...details, objects: known, hooks: [] };
    const lines = await this.#secrets.readLines(pack, signal);
    const objects: ManifestObject[] = [];
    const hooks: ManifestObject[] = [];
    for (let at = 0; at + 1 < lines.length; at += 2) {
      const entry = v.safeParse(ENTRY, lines[at]);
      if (!entry.success) throw new KeelsonError("Unreadable", `the stored render of ${details.folder} is damaged`);
      const manifest = { ...manifestOfBody(lines[at + 1] ?? "", entry.output), ...entry.output };
      if (manifest.package === undefined) hooks.push(manifest);
      else objects.push(withPackage(manifest, markedAs(manifest.package, details.chart !== undefined)));
    }
    this.#packs.set(objects, pack);
    return { ...details, id: renderId({ ...details, objects }), objects, hooks };
  }
}

function ifUnreadable(error: unknown): undefined {
  if (!isKeelsonError(error, "Unreadable")) throw error;
}

function linesOf({ digest, origin, package: of, initial, hooks, parsedFrom, body }: ManifestObject): readonly string[] {
  return [JSON.stringify({ digest, origin, package: of, initial, hooks, parsedFrom }), body];
}
