import type { Live } from "../faults/fixture/index.ts";
import { DEFINITION, encoded, fieldsOf, isWidget, KEYS, type Mode } from "./addon.ts";
import type { Directory } from "./directory.ts";

/** The expected state of one object. */
type Demand =
  | { readonly kind: "as declared"; readonly mode: Mode; readonly value: string }
  /** The object must not be deleted. */
  | { readonly kind: "stays" }
  /** The object must be deleted, or the status must list its prune as blocked ("held"). */
  | { readonly kind: "goes" }
  /** The input is ambiguous, so both outcomes are correct. */
  | { readonly kind: "either" };

/** The model's knowledge about one object. */
interface Known {
  /**
   * The uid that the object must keep. Undefined if the uid is unknown, or if the model has since allowed the object's
   * deletion.
   */
  uid: string | undefined;
  maker: "add-on" | "person" | "either";
  /** The mode in which Keelson has managed the object. */
  mode: Mode | "either";
  /** Whether another field manager applies the object too. */
  isShared: boolean;
  /** Fields that a user has set and no file declares. */
  readonly own: Map<string, string | undefined>;
}

/** The observed state of the cluster. */
export interface Seen {
  readonly objects: ReadonlyMap<string, Live>;
  /** The keys of the objects whose prune is blocked ("held"), according to Keelson's status. */
  readonly listed: ReadonlySet<string>;
}

/**
 * A model of Keelson's documented behavior for one add-on set. Its only inputs are the file changes and the users' actions.
 */
export class Model {
  readonly #directory: Directory;
  readonly #objects: Map<string, Known> = new Map();

  constructor(directory: Directory) {
    this.#directory = directory;
  }

  filesChanged(keys: Iterable<string>): void {
    for (const key of keys) {
      const declared = this.#directory.about(key);
      if (declared.kind !== "declared") continue;
      const { mode } = declared.addon;
      const known = this.#of(key, mode);
      if (known.mode !== mode) known.mode = "either";
      if (mode === "Reconcile") known.own.delete("a");
    }
    for (const [key, known] of this.#objects) if (this.#isFree(key)) this.#release(known);
  }

  /** Records that a user created the object. */
  made(key: string, uid: string, own: Readonly<Record<string, string>>): void {
    const isNamed = this.#directory.about(key).kind !== "nothing";
    const known: Known = {
      // Leave the uid unset for a custom resource whose CRD may be pruned. Deleting the CRD also deletes the resource, so
      // the model must allow the resource to disappear.
      uid: isWidget(key) && this.#isFree(DEFINITION) ? undefined : uid,
      maker: isNamed ? "either" : "person",
      mode: "either",
      isShared: false,
      own: new Map(Object.entries(own)),
    };
    this.#objects.set(key, known);
  }

  /** Records that a user deleted the object. Deleting a CRD also deletes its custom resources. */
  deleted(key: string): void {
    const gone = key === DEFINITION ? [key, ...KEYS.filter(isWidget)] : [key];
    for (const each of gone) this.#objects.delete(each);
    this.filesChanged(gone);
  }

  /** Records that a user set a field. */
  edited(key: string, live: Live, field: string): void {
    const known = this.#objects.get(key);
    if (known === undefined) return;
    if (this.#isFree(key)) return;
    known.uid = live.metadata.uid;
    if (field !== "a" || known.own.has("a") || known.mode === "EnsureExists")
      known.own.set(field, fieldsOf(live)[field]);
  }

  /** Records that another field manager applies the object from now on. */
  shared(key: string, live: Live): void {
    const known = this.#objects.get(key);
    if (known === undefined) return;
    known.isShared = true;
    known.uid = live.metadata.uid;
    for (const field of known.own.keys()) known.own.set(field, fieldsOf(live)[field]);
  }

  /** Saves the model's state, and returns a function that restores it. Used with a backup and restore of etcd. */
  remember(): () => void {
    const then = [...this.#objects].map(([key, known]) => [key, { ...known, own: new Map(known.own) }] as const);
    return () => {
      this.#objects.clear();
      for (const [key, known] of then) this.#objects.set(key, known);
    };
  }

  /**
   * Call when the cluster matches the model. Records the uid of each object that must not be deleted, to detect a later
   * recreation.
   */
  settled({ objects }: Seen): void {
    this.#directory.seen();
    for (const [key, known] of this.#objects) {
      const demand = this.#demandOn(key, known);
      if (demand.kind === "as declared") known.mode = demand.mode;
      if (demand.kind === "as declared" || demand.kind === "stays") known.uid = objects.get(key)?.metadata.uid;
    }
  }

  /** Describes each difference between the cluster and the model. */
  differences(seen: Seen): readonly string[] {
    return [...this.#objects].flatMap(([key, known]) => {
      const isServed = !isWidget(key) || seen.objects.has(DEFINITION);
      const why = difference({ known, demand: this.#demandOn(key, known), live: seen.objects.get(key), isServed });
      return why === undefined || (why === "is still there" && seen.listed.has(key)) ? [] : [`${key} ${why}`];
    });
  }

  #of(key: string, mode: Mode): Known {
    const known = this.#objects.get(key) ?? {
      uid: undefined,
      maker: "add-on",
      mode,
      isShared: false,
      own: new Map<string, string>(),
    };
    this.#objects.set(key, known);
    return known;
  }

  #demandOn(key: string, { maker, mode, isShared }: Known): Demand {
    const declared = this.#directory.about(key);
    if (declared.kind === "declared")
      return { kind: "as declared", mode: declared.addon.mode, value: declared.addon.value };
    const isKept = maker === "person" || mode === "EnsureExists" || isShared || this.#isNeeded(key);
    if (isKept || this.#directory.isSilent || (declared.kind === "unclear" && declared.wasSeen))
      return { kind: "stays" };
    return { kind: declared.kind === "unclear" || maker === "either" || mode === "either" ? "either" : "goes" };
  }

  /** Whether `key` is the CRD and the files declare one of its custom resources. The CRD must not be deleted in that case. */
  #isNeeded(key: string): boolean {
    return key === DEFINITION && KEYS.some((each) => isWidget(each) && this.#directory.about(each).kind === "declared");
  }

  /** Whether the model allows the object to be deleted. */
  #isFree(key: string): boolean {
    const known = this.#objects.get(key);
    return known !== undefined && ["goes", "either"].includes(this.#demandOn(key, known).kind);
  }

  #release(known: Known): void {
    known.uid = undefined;
    known.own.clear();
  }
}

function difference(of: {
  readonly known: Known;
  readonly demand: Demand;
  readonly live: Live | undefined;
  readonly isServed: boolean;
}): string | undefined {
  const { known, demand, live, isServed } = of;
  if (demand.kind === "goes") return live === undefined ? undefined : "is still there";
  if (demand.kind === "either") return undefined;
  if (live === undefined) {
    const mayLack = known.uid === undefined && (demand.kind === "stays" || !isServed);
    return mayLack ? undefined : "does not exist";
  }
  if (known.uid !== undefined && live.metadata.uid !== known.uid) return "was deleted and recreated";
  const fields = fieldsOf(live);
  for (const [field, value] of known.own)
    if (fields[field] !== value) return `has lost a user's ${field}: ${fields[field]} instead of ${value}`;
  if (demand.kind === "stays" || demand.mode === "EnsureExists" || fields.a === encoded(demand.value)) return;
  return `has ${fields.a} instead of ${encoded(demand.value)}`;
}
