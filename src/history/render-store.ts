import * as v from "valibot";
import { KeelsonError } from "../errors/index.ts";
import type { ManifestObject } from "../manifest/index.ts";
import { withPackage } from "../manifest/index.ts";
import type { Digest } from "../object/index.ts";
import { fieldOf } from "../object/index.ts";
import { packText } from "./pack.ts";
import { manifestOfBody } from "./revision.ts";
import type { PackRef } from "./revision-index.ts";
import { PACKAGE_REF } from "./revision-index.ts";
import { ownLabels, ownSelector, renderName } from "./revision-secrets.ts";
import type { SecretStoreOptions } from "./secret-store.ts";
import { SecretStore } from "./secret-store.ts";

/** The objects that a package rendered to. */
export interface Render {
  readonly name: string;
  /** The package's folder, relative to the directory. */
  readonly folder: string;
  /** The input digest that it was rendered from. */
  readonly input: Digest;
  readonly objects: readonly ManifestObject[];
}

/** What the Secret `keelson-render.NAME` says about a package's active render. */
export interface RenderHead extends Omit<Render, "objects"> {
  readonly pack: PackRef;
}

const RENDER_LABEL = "keelson.dev/render";
const HEAD_KEY = "render.json";

const HEAD: v.GenericSchema<string, RenderHead> = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    name: v.string(),
    folder: v.string(),
    input: v.string(),
    pack: v.object({ name: v.string(), chunks: v.number() }),
  }),
);

/** A pack has two lines for each object: this one, and the body. */
const ENTRY = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    digest: v.string(),
    origin: v.object({ file: v.string(), line: v.number() }),
    package: PACKAGE_REF,
    initial: v.exactOptional(v.string()),
    hooks: v.exactOptional(v.array(v.string())),
  }),
);

/** The active render of each package, in Secrets. A render is complete before the head points to it. */
export class RenderStore {
  readonly #options: SecretStoreOptions;
  readonly #secrets: SecretStore;

  constructor(options: SecretStoreOptions) {
    this.#options = options;
    this.#secrets = new SecretStore(options);
  }

  /** All heads, in one request. A damaged one is left out: its render counts as lost. */
  async heads(signal: AbortSignal): Promise<readonly RenderHead[]> {
    const secrets = await this.#secrets.list(ownSelector(this.#options.set, RENDER_LABEL), signal, true);
    return secrets.flatMap(({ data }) => {
      const head = v.safeParse(HEAD, Buffer.from(String(fieldOf(data, HEAD_KEY)), "base64").toString());
      return head.success ? [head.output] : [];
    });
  }

  /** The objects of a render. Rejects with `Unreadable` if they are damaged or gone. */
  async load({ name, pack }: RenderHead, signal: AbortSignal): Promise<readonly ManifestObject[]> {
    const lines = (await this.#secrets.readPack(pack, [], signal)).split("\n");
    const objects: ManifestObject[] = [];
    for (let at = 0; at + 1 < lines.length; at += 2) {
      const entry = v.safeParse(ENTRY, lines[at]);
      if (!entry.success) throw new KeelsonError("Unreadable", `the stored render of package ${name} is damaged`);
      objects.push(
        withPackage({ ...manifestOfBody(lines[at + 1] ?? "", entry.output), ...entry.output }, entry.output.package),
      );
    }
    return objects;
  }

  /** Makes a render the active one. */
  async save({ objects, ...render }: Render, signal: AbortSignal): Promise<void> {
    const { set, namespace } = this.#options;
    const lines = objects.map(
      ({ digest, origin, package: of, initial, hooks, body }) =>
        `${JSON.stringify({ digest, origin, package: of, initial, hooks })}\n${body}\n`,
    );
    const head: RenderHead = {
      ...render,
      pack: await this.#secrets.writePack(await packText(lines.join("")), { kind: "render" }, signal),
    };
    const name = renderName(set, render.name);
    const metadata = { name, namespace, labels: { ...ownLabels(set), [RENDER_LABEL]: render.name } };
    const data = { [HEAD_KEY]: Buffer.from(JSON.stringify(head)).toString("base64") };
    const body = JSON.stringify({ apiVersion: "v1", kind: "Secret", type: RENDER_LABEL, metadata, data });
    await this.#secrets.write("apply", { name, body }, signal);
  }

  /** Deletes a package's head. */
  forget(name: string, signal: AbortSignal): Promise<void> {
    return this.#secrets.delete(renderName(this.#options.set, name), signal);
  }

  /** Deletes the renders that no head points to. Revisions have their own copies. */
  async collect(signal: AbortSignal): Promise<void> {
    const needed = (await this.heads(signal)).map(({ pack }) => pack.name);
    await this.#secrets.collectPacks("render", new Set(needed), signal);
  }
}
