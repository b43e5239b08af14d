import type { Declared, DesiredInput, Engine, ObjectRow } from "../../engine/index.ts";
import type { ManifestObject } from "../../manifest/index.ts";
import { haveSameItems, parseRefKey, refKey } from "../../object/index.ts";
import { isEmptied, mustAccept, type State } from "../decide/index.ts";
import { maskedObjects, secretManifests } from "../store/index.ts";
import { type DesiredFacts, declaredInPart, declaredOf, namespacesOf, releasesOf } from "./desired.ts";
import type { SetView } from "./view.ts";

/** The dependencies of an {@link EngineFeed}. */
export interface FeedPorts {
  readonly view: SetView;
  readonly engine: () => Pick<Engine, "declare" | "desired" | "object">;
  /** The source is a single file. */
  readonly isPartial: boolean;
}

/** Gives the engine the objects of the state. */
export class EngineFeed {
  readonly #ports: FeedPorts;
  /** What the engine's input was last built from, and what it consisted of. */
  #sources: readonly unknown[] = [];
  #inputs: readonly unknown[] = [];
  #state: State | undefined;

  #namespaces: ReadonlyMap<string, Declared> = new Map();
  #aliases: { readonly inventory: State["inventory"]; readonly keys: ReadonlyMap<string, string> } | undefined;

  constructor(ports: FeedPorts) {
    this.#ports = ports;
  }

  /** The state from which the engine's desired set was built. */
  get state(): State | undefined {
    return this.#state;
  }

  /** Declares the view's objects, unless the engine has them. Resolves to whether it did. */
  async declare(facts: DesiredFacts, causeOf: () => string | undefined): Promise<boolean> {
    const { view, engine, isPartial } = this.#ports;
    const { situation, offered, state } = view;
    const unsaved = [...facts.unsaved].map(([key, member]) => `${key} ${member?.digest}`);
    const sources = [
      state,
      offered,
      view.control,
      isEmptied(situation),
      mustAccept(situation),
      ...facts.withheld,
      ...unsaved,
    ];
    if (haveSameItems(sources, this.#sources)) return false;
    this.#sources = [];
    const declared = [...(isPartial ? declaredInPart(view) : declaredOf(view, facts)).values()];
    declared.push(...(isPartial ? [] : this.#withIdentity(namespacesOf(view, declared))));
    const releases = releasesOf(situation);
    const inputs = [
      offered,
      JSON.stringify([...releases]),
      ...declared.flatMap((each) => [each.manifest, each.restored === undefined, each.isOfEarlierRelease]),
    ];
    const isNew = !haveSameItems(inputs, this.#inputs);
    if (isNew) {
      const input: DesiredInput = {
        snapshot: offered.snapshot,
        declared,
        mentioned: [],
        broken: offered.broken,
        isMissing: false,
        isSourceEmpty: isEmptied(situation),
        reduced: offered.reduced,
        cause: causeOf(),
        isCaused: (key) => view.control.setPin !== undefined || isInNewestRevision(state, this.keyOf(key)),
        releases,
        offered,
        otherSecrets: { secrets: () => secretManifests(view), maskedIn: (addon) => maskedObjects(view, addon) },
      };
      await engine().declare(input);
    }
    [this.#inputs, this.#state, this.#sources] = [inputs, state, sources];
    return isNew;
  }

  /** See `SetView.rowOf`. */
  rowOf(key: string): ObjectRow | undefined {
    const engine = this.#ports.engine();
    const row = engine.object(key);
    if (row !== undefined) return row;
    const ref = parseRefKey(key);
    return ref.namespace === "" ? undefined : engine.object(refKey({ ...ref, namespace: "" }));
  }

  /** See `SetView.keyOf`. */
  keyOf(engineKey: string): string {
    const [{ inventory }, ref] = [this.#ports.view.state, parseRefKey(engineKey)];
    if (inventory.has(engineKey) || ref.namespace !== "") return engineKey;
    if (this.#aliases?.inventory !== inventory) {
      const keys = [...inventory.keys()].map((key) => [refKey({ ...parseRefKey(key), namespace: "" }), key] as const);
      this.#aliases = { inventory, keys: new Map(keys) };
    }
    return this.#aliases.keys.get(engineKey) ?? engineKey;
  }

  /** The engine recognizes an unchanged manifest by its identity. */
  #withIdentity(namespaces: readonly ManifestObject[]): readonly Declared[] {
    this.#namespaces = new Map(
      namespaces.map((manifest) => {
        const id = `${manifest.digest} ${manifest.origin.file}`;
        return [id, this.#namespaces.get(id) ?? { manifest, mode: "EnsureExists" }];
      }),
    );
    return [...this.#namespaces.values()];
  }
}

/** Whether the newest revision has changed the version of an object's add-on. */
function isInNewestRevision({ inventory, addons, revision }: State, key: string): boolean {
  return addons.get(inventory.get(key)?.addon ?? "")?.history.at(-1)?.revision === revision;
}
