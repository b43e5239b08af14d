import { isKeelsonError, KeelsonError } from "../../../errors/index.ts";
import { addedByOthers, type Revision, type RevisionStore, whyIncomplete } from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import type { Digest } from "../../../object/index.ts";
import { type ActiveRevision, NOT_ROLLED_BACK } from "../state/active-revisions.ts";
import { type Control, EMPTY_CONTROL, type InvalidEntry, isAbout, isSamePin, type Pin } from "../state/control.ts";
import { type Verdicts, verdictsOf } from "../state/rejections.ts";
import type { HealthyVersion } from "../state/saved-state.ts";
import { type AddonRecord, type Decisions, SOURCE, UNKNOWN, type Version } from "./decide.ts";

/** A rollback with its pinned revision, or with the error that prevented reading the revision. */
export type LoadedPin = { readonly pin: Pin } & (
  | { readonly revision: Revision; readonly error?: undefined }
  | { readonly revision?: undefined; readonly error: KeelsonError }
);

/** The dependencies of {@link AddonRecords}. */
export interface RecordsPorts {
  readonly store: Pick<RevisionStore, "list" | "load" | "members">;
  /** Runs an API read. In the daemon, the read is retried until it succeeds. */
  readonly read: <T>(what: string, request: () => Promise<T>) => Promise<T>;
  readonly healthy: ReadonlyMap<string, HealthyVersion>;
  readonly keepsRevisions: boolean;
  readonly signal: AbortSignal;
}

/** How rollbacks restrict the rendering of a package. */
interface Rollback {
  /** The stored revision that is applied instead of the package's rendered manifests. */
  readonly running: Revision | undefined;
  /** The active revision. It differs from `running` while a pause keeps a pinned revision from being applied. */
  readonly applied: Revision | undefined;
  /** True if a user chose the `running` revision, false for an automatic rollback. */
  readonly isReviewed: boolean;
  /** The digests of rolled-back versions of the package, which must not be rendered again. */
  readonly barred: readonly Digest[];
}

/** An add-on's active revision, both as stored in the status ConfigMap and as a loaded `Version`. */
interface Active {
  readonly stored: ActiveRevision;
  /** Undefined for `NOT_ROLLED_BACK`. */
  readonly version?: Version | undefined;
}

/** Builds the `AddonRecord` of each add-on from the control ConfigMap, the status ConfigMap and the stored revisions. */
export class AddonRecords {
  readonly #ports: RecordsPorts;
  #control: Control = EMPTY_CONTROL;
  #verdicts: Verdicts = verdictsOf();
  #pins: ReadonlyMap<string, LoadedPin> = new Map();
  #previewed: ReadonlyMap<string, LoadedPin> = new Map();
  #active: ReadonlyMap<string, Active> = new Map();
  /**
   * The version in the newest revision. It is loaded only while an entry in the control ConfigMap has an error. The affected
   * add-ons must then keep their active version. For plain manifest files, only the newest revision stores that version.
   */
  #newest: Version | undefined;

  #ranBefore: Revision["contents"] | undefined;

  constructor(ports: RecordsPorts) {
    this.#ports = ports;
  }

  get control(): Control {
    return this.#control;
  }

  /** The rejected versions of all add-ons. */
  get verdicts(): Verdicts {
    return this.#verdicts;
  }

  /** The pinned revisions, by add-on. The key "" is for a rollback of all add-ons. */
  get pins(): ReadonlyMap<string, LoadedPin> {
    return this.#pins;
  }

  /** The pins of {@link preview}, by add-on. */
  get previewed(): ReadonlyMap<string, LoadedPin> {
    return this.#previewed;
  }

  /**
   * The objects that were applied before this process became leader, taken from the newest revision. They are loaded only if
   * an add-on is rolled back.
   */
  get ranBefore(): Revision["contents"] | undefined {
    return this.#ranBefore;
  }

  /** The active revisions to store in the status ConfigMap. */
  get activeRevisions(): readonly ActiveRevision[] {
    return [...this.#active.values()].map(({ stored }) => stored);
  }

  /** The numbers of the pinned and the active revisions. */
  get revisions(): readonly number[] {
    const pinned = [...this.#pins.values()].map(({ pin }) => pin.revision);
    return [...pinned, ...this.activeRevisions.map(([, revision]) => revision)];
  }

  /** The add-ons that have their own `AddonRecord` instead of the shared default. */
  get names(): readonly string[] {
    const { rejected, invalid } = this.#control;
    const named = invalid.flatMap(({ target }) => (target?.kind === "addon" ? [target.addon] : []));
    return [...this.#pins.keys(), ...this.#active.keys(), ...(rejected?.keys() ?? []), ...named];
  }

  /** The rejected versions that are healthy now, unless the control ConfigMap already says so. */
  get recoveries(): readonly (readonly [addon: string, version: Digest])[] {
    const { rejected } = this.#control;
    if (rejected === undefined) return [];
    // Compare the input too: if a chart's rejected files return after a fix, they are rendered with new generated values.
    const healthy = new Map(
      [...this.#ports.healthy.values()].flatMap(({ version, key = version }) => [
        [version, version],
        [key, version],
      ]),
    );
    return [...rejected].flatMap(([addon, { rejected: inputs, versions = [], recovered = [] }]) =>
      [...new Set([...versions, ...inputs].flatMap((each) => healthy.get(each) ?? []))]
        .filter((version) => !recovered.includes(version))
        .map((version) => [addon, version] as const),
    );
  }

  /**
   * Loads the revisions that the control ConfigMap refers to. Pass `stored` if the active revisions were read from the
   * cluster again. Calls must not overlap.
   */
  async load(control: Control, stored?: readonly ActiveRevision[]): Promise<void> {
    const revisions = new Map<number, Promise<Revision | KeelsonError>>();
    const load = (number: number): Promise<Revision | KeelsonError> => {
      const revision = revisions.get(number) ?? this.#load(number);
      revisions.set(number, revision);
      return revision;
    };
    const pins = new Map<string, LoadedPin>();
    for (const pin of [control.setPin ?? [], control.pins ?? []].flat())
      pins.set(pin.addon ?? "", await this.#loadPin(pin, load, stored !== undefined));
    const active = new Map<string, Active>();
    for (const each of stored ?? []) {
      const [addon, revision, isAutomatic] = each;
      const version = revision === NOT_ROLLED_BACK ? undefined : versionOf(await load(revision), isAutomatic);
      active.set(addon, { stored: each, version });
    }
    const hasError = control.invalid.some(concernsVersions) || [...pins.values()].some(({ error }) => error);
    const newest = hasError
      ? ((stored === undefined ? this.#newest : undefined) ?? (await this.#loadNewest()))
      : undefined;
    [this.#control, this.#pins, this.#previewed, this.#newest] = [control, pins, new Map(), newest];
    this.#verdicts = verdictsOf(control.rejected?.values());
    if (stored === undefined) return;
    this.#active = active;
    const before = [...pins.keys(), ...active.keys()].some(Boolean) ? await this.#loadNewest() : undefined;
    this.#ranBefore = before?.kind === "revision" ? before.revision.contents : undefined;
  }

  /**
   * Loads a pin's revision, unless it is known. With `isReload` it is loaded in any case: after the history was lost, its
   * number may mean another revision.
   */
  async #loadPin(
    pin: Pin,
    load: (number: number) => Promise<Revision | KeelsonError>,
    isReload: boolean,
  ): Promise<LoadedPin> {
    const known = this.#pins.get(pin.addon ?? "");
    const isKnown = known !== undefined && isSamePin(known.pin, pin);
    if (isKnown && !isReload) return { ...known, pin };
    const loaded = loadedPin(pin, await load(pin.revision));
    return isKnown && loaded.error !== undefined ? known : loaded;
  }

  /** See {@link addedByOthers}. */
  addedByOthers(addon: string, revision: number): Promise<ReadonlySet<string>> {
    return addedByOthers(this.#ports.store, { addon, revision }, this.#ports.signal);
  }

  /** For a plan: adds pins that are not stored yet to the add-ons' records, until the next {@link load}. */
  async preview(pins: readonly Pin[]): Promise<void> {
    const loaded = await Promise.all(pins.map(async (pin) => loadedPin(pin, await this.#load(pin.revision))));
    this.#previewed = new Map(loaded.map((each) => [each.pin.addon ?? "", each]));
  }

  /** The record of an add-on. For "", the shared record of all add-ons that have none of their own. */
  recordOf(addon: string, isPackage: boolean): AddonRecord {
    const [own, ofSet] = [this.#pins.get(addon) ?? this.#previewed.get(addon), this.#pins.get("")];
    // A user's rollback of all add-ons takes precedence over an automatic rollback of one add-on.
    const loaded = own?.pin.rejected === undefined ? (own ?? ofSet) : (ofSet ?? own);
    const controlError = this.#invalidFor(addon) ?? (loaded?.error && describeUnreadable(loaded.pin, loaded.error));
    const fallback = controlError === undefined || isPackage ? SOURCE : (this.#newest ?? UNKNOWN);
    const isAutomatic = loaded?.pin.rejected !== undefined;
    const rejections = this.#control.rejected?.get(addon);
    return {
      addon,
      active: this.#activeOf(addon)?.version ?? fallback,
      pin: loaded?.revision && {
        ...loaded.pin,
        version: {
          kind: "revision",
          revision: loaded.revision,
          isAutomatic,
          covers: loaded.pin.objects,
          aliases: loaded.pin.aliases,
        },
      },
      controlError,
      healthy: this.#ports.healthy.get(addon)?.version,
      members: rejections?.members,
      // The digests of a package include its name, so no other add-on's list can have them.
      ...(isPackage || addon === "" ? verdictsOf(rejections && [rejections]) : this.#verdicts),
    };
  }

  rollbackOf(addon: string): Rollback {
    const { active, pin, healthy, rejected } = this.recordOf(addon, true);
    const version = pin?.version ?? active;
    return {
      running: version.kind === "revision" ? version.revision : undefined,
      applied: active.kind === "revision" ? active.revision : undefined,
      isReviewed: version.kind === "revision" && !version.isAutomatic,
      // Block rolled-back versions only if there is a pinned revision or a healthy version to apply instead.
      barred: pin?.rejected ?? (healthy === undefined ? [] : rejected),
    };
  }

  /** Makes the decided versions the active ones. */
  activate(decisions: Decisions): void {
    const active = new Map<string, Active>();
    for (const [addon, { version, activates }] of decisions.all) {
      const before = activates ? undefined : this.#activeOf(addon);
      if (before !== undefined) active.set(addon, { ...before, stored: [addon, before.stored[1], before.stored[2]] });
      else if (activates && version.kind === "revision")
        active.set(addon, { version, stored: [addon, version.revision.revision, version.isAutomatic] });
      else active.set(addon, { stored: [addon, NOT_ROLLED_BACK, false] });
    }
    // Drop redundant entries. The entry "" is the default for all add-ons, so an add-on needs no entry with the same
    // revision. The entry "" itself is needed only if it names a revision.
    const ofSet = active.get("")?.stored[1] ?? NOT_ROLLED_BACK;
    this.#active = new Map(
      [...active].filter(([addon, { stored }]) => stored[1] !== (addon === "" ? NOT_ROLLED_BACK : ofSet)),
    );
  }

  #activeOf(addon: string): Active | undefined {
    return this.#active.get(addon) ?? this.#active.get("");
  }

  /**
   * The error of an invalid entry in the control ConfigMap that may affect this add-on. An entry that names no add-on may
   * affect all of them.
   */
  #invalidFor(addon: string): string | undefined {
    const isOf = (entry: InvalidEntry, name: string): boolean => isAbout(entry, { kind: "addon", addon: name });
    const entry = this.#control.invalid
      .filter(concernsVersions)
      .find((each) => isOf(each, addon) || !this.names.some((name) => isOf(each, name)));
    return (
      entry && `the control entry ${entry.message}; the active version stays until you correct it or run keelson resume`
    );
  }

  #load(number: number): Promise<Revision | KeelsonError> {
    const { store, read, signal } = this.#ports;
    return read(`the pinned revision ${number}`, () =>
      store.load(number, signal).catch((error: unknown) => {
        if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
        return error;
      }),
    );
  }

  async #loadNewest(): Promise<Version> {
    const { store, read, keepsRevisions, signal } = this.#ports;
    const list = (): ReturnType<typeof store.list> =>
      store.list(signal).catch((error: unknown) => {
        if (!isKeelsonError(error, "Forbidden")) throw error;
        return [];
      });
    const newest = keepsRevisions ? (await read("the revisions", list)).at(-1) : undefined;
    return newest === undefined || newest.isImported ? UNKNOWN : versionOf(await this.#load(newest.revision), false);
  }
}

function concernsVersions({ kind }: InvalidEntry): boolean {
  return kind === "pin" || kind === "rejected";
}

function versionOf(revision: Revision | KeelsonError, isAutomatic: boolean): Version {
  return revision instanceof KeelsonError ? UNKNOWN : { kind: "revision", revision, isAutomatic };
}

function loadedPin(pin: Pin, revision: Revision | KeelsonError): LoadedPin {
  if (revision instanceof KeelsonError) return { pin, error: revision };
  // Check for an incomplete revision only if a user requested the rollback. An automatic rollback returns to a healthy
  // version, and a version is recorded as healthy only while none of its objects is missing.
  const lack = pin.rejected === undefined ? whyIncomplete(revision, pin.addon) : undefined;
  if (lack !== undefined) return { pin, error: new KeelsonError("Refused", lack) };
  if (pin.addon === undefined || revision.contents.some(({ manifest }) => addonOf(manifest) === pin.addon))
    return { pin, revision };
  return { pin, error: new KeelsonError("NotFound", `revision ${pin.revision} has no add-on ${pin.addon}`) };
}

function describeUnreadable({ revision, addon, by }: Pin, error: KeelsonError): string {
  const resume = addon === undefined ? "keelson resume" : `keelson resume ${addon}`;
  return `revision ${revision} was pinned by ${by}, but cannot be applied: ${error.message}; the active version stays until you run ${resume}`;
}
