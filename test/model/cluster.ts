import { eventually } from "../control-plane/index.ts";
import { type Admin, type Live, PATIENT } from "../faults/fixture/index.ts";
import { DEFINITION, encoded, fieldsIn, isWidget, pathOf, plain } from "./addon.ts";
import type { Model, Seen } from "./model.ts";

/** Simulates users who change objects in one namespace, and records each change in the model. */
export class Cluster {
  readonly namespace: string;
  readonly #admin: Admin;
  readonly #model: Model;

  constructor(admin: Admin, namespace: string, model: Model) {
    this.#admin = admin;
    this.namespace = namespace;
    this.#model = model;
  }

  async prepare(): Promise<void> {
    await this.#admin.create("/api/v1/namespaces", { metadata: { name: this.namespace } });
  }

  async clear(): Promise<void> {
    for (const all of ["configmaps", "secrets", DEFINITION]) await this.#admin.delete(this.#path(all));
  }

  /** The objects that exist and are not terminating, by key. */
  async observe(): Promise<Seen["objects"]> {
    const definition = await this.#find(DEFINITION);
    const resources = ["configmaps", "secrets", ...(definition === undefined ? [] : ["widgets"])];
    const lists = await Promise.all(
      resources.map(async (resource) => {
        const items: readonly Live[] = (await this.#admin.get(this.#path(resource)))?.items ?? [];
        return items.map((live) => [`${resource}/${live.metadata.name}`, live] as const);
      }),
    );
    return new Map([...(definition === undefined ? [] : [[DEFINITION, definition] as const]), ...lists.flat()]);
  }

  /** Sets one field, if the object exists. */
  async edit(key: string, field: string, value: string): Promise<void> {
    if ((await this.#find(key)) === undefined) return;
    const patch = fieldsIn(key, { [field]: encoded(value) });
    const live = await this.#inTime(key, this.#admin.patch(this.#path(key), patch));
    if (live !== undefined) this.#model.edited(key, live, field);
  }

  /** Deletes an object and waits until it is gone. That takes a while for a CRD, whose custom resources are deleted first. */
  async delete(key: string): Promise<void> {
    const uid = (await this.#admin.get(this.#path(key)))?.metadata.uid;
    await this.#admin.delete(this.#path(key));
    const isGone = async (): Promise<boolean> => (await this.#admin.get(this.#path(key)))?.metadata.uid !== uid;
    if (uid !== undefined) await eventually(`${key} is gone`, isGone, PATIENT);
    this.#model.deleted(key);
  }

  /** Creates an object by hand, unless it exists. */
  async make(key: string, value: string): Promise<void> {
    const live = await this.#create(key, plain(key, this.namespace, value));
    if (live !== undefined) this.#model.made(key, live.metadata.uid, { a: encoded(value) });
  }

  /** Copies an object to another name, as if a backup were restored elsewhere. The copy keeps Keelson's metadata. */
  async copy(from: string, to: string): Promise<void> {
    // Skip the CRD, which cannot be copied to another name.
    if (to === DEFINITION) return;
    const original = await this.#find(from);
    if (original === undefined || from.split("/")[0] !== to.split("/")[0]) return;
    const { labels, annotations, managedFields } = original.metadata;
    const metadata = { name: to.split("/")[1], namespace: this.namespace, labels, annotations };
    const live = await this.#create(to, { ...original, metadata });
    if (live === undefined) return;
    this.#model.made(to, live.metadata.uid, original.data);
    await this.#admin.patch(this.#path(to), { metadata: { managedFields } });
  }

  /** Another field manager sets one more field by server-side apply. */
  async share(key: string): Promise<void> {
    // Skip the CRD, which has no spare field for another manager to set.
    if (key === DEFINITION) return;
    await this.#apply(key, ({ apiVersion, kind }) => ({ apiVersion, kind, data: { theirs: encoded("theirs") } }));
  }

  /** Another field manager takes the object over: it applies all fields, including the labels. */
  async takeOver(key: string): Promise<void> {
    await this.#apply(key, ({ metadata: { labels } }) => {
      const { metadata, ...rest } = plain(key, this.namespace, "theirs");
      return { ...rest, metadata: { ...metadata, labels } };
    });
  }

  async #apply(key: string, of: (live: Live) => Record<string, unknown>): Promise<void> {
    const before = await this.#find(key);
    if (before === undefined) return;
    const applied = of(before);
    const { name, uid } = before.metadata;
    const metadata = { ...(applied.metadata as object | undefined), name, uid };
    const live = await this.#inTime(key, this.#admin.apply(this.#path(key), { ...applied, metadata }));
    if (live !== undefined) this.#model.shared(key, live);
  }

  /**
   * Creates the object. For a Widget, returns undefined if the create fails, as it does if the Widget already exists or its
   * CRD is missing.
   */
  async #create(key: string, object: unknown): Promise<Live | undefined> {
    const work = this.#admin.create(this.#path(key.split("/")[0] ?? ""), object);
    return isWidget(key) ? work.catch(() => undefined) : work;
  }

  /** Returns undefined if the object is missing or terminating. */
  async #find(key: string): Promise<Live | undefined> {
    const live = await this.#admin.get(this.#path(key));
    return live?.metadata.deletionTimestamp === undefined ? live : undefined;
  }

  /**
   * Awaits a write and returns the written object. Returns undefined if the object is terminating or gone, so that the
   * model ignores the write.
   */
  async #inTime(key: string, work: Promise<Live>): Promise<Live | undefined> {
    try {
      const live = await work;
      return live.metadata.deletionTimestamp === undefined ? live : undefined;
    } catch (error) {
      if ((await this.#find(key)) === undefined) return undefined;
      throw error;
    }
  }

  #path(key: string): string {
    return pathOf(key, this.namespace);
  }
}
