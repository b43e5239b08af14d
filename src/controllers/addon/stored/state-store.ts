// Stores the state as a chain of immutable packs, each with the changes of one update. A key of the status ConfigMap lists
// the chain. Writing that key, with the ConfigMap's resourceVersion as the precondition, is what makes an update count.
import { randomUUID } from "node:crypto";
import * as v from "valibot";
import { isKeelsonError, KeelsonError } from "../../../errors/index.ts";
import { type PackRef, packLines, SecretStore } from "../../../history/index.ts";
import type { KubeClient } from "../../../kube/index.ts";
import { asRestored, EMPTY_STATE, type State } from "../core/index.ts";
import { namesOf, SYSTEM_NAMESPACE } from "../state/identity.ts";
import { createOwn, type OwnConfigMap, readOwn, writeOwn } from "../state/own-config-map.ts";
import { changesBetween, type ManifestIds, stateAfter } from "./changes.ts";

const HEAD_KEY = "life-cycle.json";

/** A longer chain is replaced by one pack. A new leader reads each pack with one request. */
const MAX_PACKS = 32;

/** How often to try again if another writer has changed a different part of the ConfigMap, or has replaced the chain. */
const ATTEMPTS = 5;

const FORMAT = v.pipe(v.string(), v.parseJson(), v.looseObject({ format: v.number() }));
const HEAD = v.object({
  format: v.literal(EMPTY_STATE.format),
  /** The ConfigMap's uid. A restore from a backup gives it another one. */
  uid: v.string(),
  packs: v.pipe(v.array(v.object({ name: v.string(), chunks: v.number() })), v.nonEmpty()),
});

/** The state that this store has last read or written. */
interface Known {
  readonly state: State;
  readonly packs: readonly PackRef[];
  readonly ids: ManifestIds;
  readonly configMap: OwnConfigMap | undefined;
}

/** Reads and writes the state of one set. Calls must not overlap. */
export class StateStore {
  readonly #client: KubeClient;
  readonly #name: string;
  readonly #secrets: SecretStore;
  #known: Known | undefined;

  constructor(client: KubeClient, set: string) {
    this.#client = client;
    this.#name = namesOf(set).statusConfigMap;
    this.#secrets = new SecretStore({ client, set, namespace: SYSTEM_NAMESPACE });
  }

  /**
   * Reads the state. Undefined if there is none. One from a backup is marked with `asRestored`.
   *
   * @throws KeelsonError Unreadable if it is damaged or has a later format. {@link save} then refuses too.
   */
  async load(signal: AbortSignal): Promise<State | undefined> {
    this.#known = undefined;
    let configMap = await readOwn(this.#client, this.#name, signal);
    for (let attempt = 1; ; attempt++) {
      try {
        this.#known = await this.#read(configMap, signal);
        return headOf(configMap) === undefined ? undefined : this.#known.state;
      } catch (error) {
        if (!isKeelsonError(error, "Unreadable")) throw error;
        // The leader may have replaced the chain, and deleted its packs, while they were being read.
        const before = headOf(configMap);
        configMap = await readOwn(this.#client, this.#name, signal);
        if (headOf(configMap) === before || attempt === ATTEMPTS) throw this.#unreadable(error);
      }
    }
  }

  async #read(configMap: OwnConfigMap | undefined, signal: AbortSignal): Promise<Known> {
    const [text, ids]: [string | undefined, ManifestIds] = [headOf(configMap), new Map()];
    if (text === undefined) return { state: EMPTY_STATE, packs: [], ids, configMap };
    const { uid, packs } = parseHead(text);
    const lines = await Promise.all(packs.map((pack) => this.#secrets.readLines(pack, signal)));
    // The first line of each pack only makes its name unique.
    const state = stateAfter(
      lines.flatMap((each) => each.slice(1)),
      ids,
    );
    return { state: uid === configMap?.uid ? state : asRestored(state), packs, ids, configMap };
  }

  #unreadable(cause: KeelsonError): KeelsonError {
    const place = `ConfigMap ${SYSTEM_NAMESPACE}/${this.#name}`;
    const advice = `Restore ${SYSTEM_NAMESPACE} from a backup, or run the release that wrote it. To give up the history and take over what runs, remove the key ${HEAD_KEY}`;
    return new KeelsonError("Unreadable", `${place}: the state cannot be read: ${cause.message}. ${advice}`, { cause });
  }

  /**
   * Replaces the state that was last loaded or saved. If that has been deleted meanwhile, all of the new one is written.
   *
   * @throws KeelsonError Conflict if another instance has written it meanwhile
   */
  async save(state: State, signal: AbortSignal): Promise<void> {
    if (state !== this.#known?.state) await this.#write(state, false, signal);
  }

  /** Writes all of the last state again, after one of its Secrets or the ConfigMap was deleted. */
  async rewrite(signal: AbortSignal): Promise<void> {
    if (this.#known !== undefined && this.#known.packs.length > 0) await this.#write(this.#known.state, true, signal);
  }

  async #write(state: State, isWhole: boolean, signal: AbortSignal): Promise<void> {
    const known = this.#known;
    if (known === undefined) throw new KeelsonError("Internal", "the state was written before it was read");
    const base = isWhole || known.packs.length >= MAX_PACKS ? undefined : known;
    // Whoever has written a pack that exists now, and that this update does not list, will fail its precondition.
    const obsolete =
      base === undefined || base.packs.length === 0 ? await this.#secrets.packSecrets("state", signal) : [];
    const ids = new Map(base?.ids);
    const pack = await packLines([randomUUID(), ...changesBetween(base?.state ?? EMPTY_STATE, state, ids)]);
    const packs = [...(base?.packs ?? []), await this.#secrets.writePack(pack, { kind: "state" }, signal)];
    const configMap = await this.#commit(packs, known.configMap, signal);
    if (configMap === undefined) return this.#write(state, true, signal);
    this.#known = { state, packs, ids, configMap };
    // The update has been made, so a failure only leaves Secrets for the next time.
    for (const name of obsolete) await this.#secrets.delete(name, signal).catch(() => {});
  }

  /** Makes the chain the state. Returns undefined if the state has been deleted, so that its earlier packs may be gone too. */
  async #commit(
    packs: readonly PackRef[],
    seen: OwnConfigMap | undefined,
    signal: AbortSignal,
  ): Promise<OwnConfigMap | undefined> {
    const write = { manager: this.#secrets.manager, signal };
    for (let [current, attempt] = [seen, 1]; ; attempt++) {
      current ??= await createOwn(this.#client, this.#name, write);
      const text = JSON.stringify({ format: EMPTY_STATE.format, uid: current.uid, packs });
      if (headOf(current) === text) return current;
      if (headOf(current) === undefined && packs.length > 1) return undefined;
      if ((headOf(current) ?? headOf(seen)) !== headOf(seen))
        throw new KeelsonError(
          "Conflict",
          `ConfigMap ${SYSTEM_NAMESPACE}/${this.#name}: another instance has changed the state`,
        );
      try {
        const { resourceVersion = "" } = current;
        return await writeOwn(this.#client, this.#name, { ...write, data: { [HEAD_KEY]: text }, resourceVersion });
      } catch (error) {
        if (attempt === ATTEMPTS || !(isKeelsonError(error, "Conflict") || isKeelsonError(error, "NotFound")))
          throw error;
        current = await readOwn(this.#client, this.#name, signal);
      }
    }
  }
}

function headOf(configMap: OwnConfigMap | undefined): string | undefined {
  return configMap?.data[HEAD_KEY];
}

function parseHead(text: string): v.InferOutput<typeof HEAD> {
  const json = v.safeParse(FORMAT, text);
  if (json.success && json.output.format > EMPTY_STATE.format)
    throw new KeelsonError("Unreadable", `a later release has written it, in format ${json.output.format}`);
  const head = v.safeParse(HEAD, json.output);
  if (!head.success) throw new KeelsonError("Unreadable", `${HEAD_KEY} is damaged`);
  return head.output;
}
