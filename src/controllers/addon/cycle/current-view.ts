import type { Clock } from "../../../async/index.ts";
import { type DesiredSet, type Engine, NOTHING_DESIRED, type ObjectRow } from "../../../engine/index.ts";
import type { ManifestObject } from "../../../manifest/index.ts";
import { haveSameItems } from "../../../object/index.ts";
import { matchingAddons } from "../config-maps/addon.ts";
import { type Control, EMPTY_CONTROL } from "../config-maps/control.ts";
import {
  type Choice,
  type ClusterView,
  type Files,
  hasAcceptedFiles,
  type Item,
  type Member,
  type NodeEntry,
  nodesAhead,
  type Requests,
  type Scope,
  type Situation,
  type State,
} from "../decide/index.ts";
import type { AddonSnapshot } from "../desired/pipeline.ts";
import type { Bodies, Damage } from "../store/index.ts";
import type { NodeEntries } from "../store/nodes.ts";
import { areAlike } from "./alike.ts";
import { Choices } from "./choices.ts";
import { type ClusterPorts, clusterView } from "./cluster-view.ts";
import { Trust } from "./damage.ts";
import type { EngineFeed } from "./engine-feed.ts";
import { FilesBuilder, type FilesPorts, type PackageOffer } from "./files.ts";
import type { StateKeeper } from "./keeper.ts";
import type { Merger } from "./merge.ts";
import { Needed } from "./needed.ts";
import { awaitsUnpause } from "./paused-change.ts";
import { requestsOf } from "./requests.ts";
import type { SetView } from "./view.ts";

/** A change of the state that waits for the next update. */
export interface Edit {
  readonly edit: (situation: Situation) => State;
  readonly done: () => void;
  readonly fail: (error: unknown) => void;
}

/** What the other parts contribute to a `Situation`. They are built after the view, and read it in turn. */
export interface Contributors {
  readonly engine: Pick<Engine, "health" | "isBusy" | "objects" | "object">;
  readonly feed: EngineFeed;
  readonly packages: Pick<ClusterView, "jobs" | "apis" | "hasOtherValues"> & {
    readonly offers: ReadonlyMap<string, PackageOffer>;
    isComplete(name: string): boolean;
    isWrittenOrStuck(key: string): boolean;
  };
  readonly health: Required<Pick<ClusterPorts, "healthOf" | "failureOf" | "isReady">>;
  readonly removals: Pick<Requests, "confirmed"> & Pick<ClusterView, "outcomeOf"> & { readonly isEmptyMeant: boolean };
}

/** The dependencies of a {@link CurrentView}. */
export interface ViewPorts extends FilesPorts {
  readonly keeper: StateKeeper;
  readonly merger: Merger;
  readonly nodes: NodeEntries | undefined;
  readonly clock: Clock;
  readonly parts: () => Contributors;
  readonly limitsOf: (state: State) => Situation["limits"];
  /** `--prune-settle`. */
  readonly settleMs: number;
  /** True for a command, which waits for the files to stop changing only if something is to be deleted. */
  readonly isSinglePass: boolean;
  /** Called when an edit is due. */
  readonly onEdit: () => void;
}

/** How long a revision waits for the renders of its change. */
const REVISION_OPEN_MS = 5_000;
/** How long a new leader waits for the rest of a copy. */
const NEW_LEADER_MS = 10_000;
const NOTHING: ReadonlySet<string> = new Set();
const NO_NODES: ReadonlyMap<string, NodeEntry> = new Map();

/** Assembles the `Situation` from the state, the files and the other parts, and caches it until one of them changes. */
export class CurrentView implements SetView {
  source: AddonSnapshot | undefined;
  offered: DesiredSet = NOTHING_DESIRED;
  control: Control = EMPTY_CONTROL;
  readonly #ports: ViewPorts;
  readonly #builder: FilesBuilder;
  readonly #needed: Needed;
  readonly #trust: Trust = new Trust();
  readonly #choices: Choices = new Choices();
  readonly #manifests: WeakMap<Member, readonly [stored: ManifestObject, own: ManifestObject]> = new WeakMap();
  #situation: Situation | undefined;
  /** What users have requested, and what the situation has of that. */
  #requested: Requests | undefined;
  #requests: Requests | undefined;
  #files: { readonly inputs: readonly unknown[]; readonly files: Files | undefined } | undefined;
  #edits: Edit[] = [];
  /** When the content of the files last changed, in monotonic milliseconds. Values in the cluster count too. */
  #editedAt = Number.NEGATIVE_INFINITY;
  #revisedAt = Number.NEGATIVE_INFINITY;
  /** See `Leader.distrustsUpTo`. `until` is in monotonic milliseconds. */
  #distrust = { upTo: 0, until: Number.NEGATIVE_INFINITY };
  /** For a preview: the objects whose dry run was refused, and the entry that this node would write. */
  #refusals: ReadonlyMap<string, string> = new Map();
  #assumed: NodeEntry | undefined;

  constructor(ports: ViewPorts) {
    this.#ports = ports;
    this.#builder = new FilesBuilder(ports);
    this.#needed = new Needed(ports.bodies, ports.merger);
  }

  get state(): State {
    return this.#ports.keeper.state;
  }

  get isLoaded(): boolean {
    return this.#ports.keeper.isLoaded;
  }

  get error(): string | undefined {
    return this.#ports.keeper.readError ?? this.#ports.keeper.writeError;
  }

  get damage(): Damage | undefined {
    return this.#ports.keeper.damage;
  }

  get trusted(): readonly string[] | undefined {
    const { engine } = this.#ports.parts();
    if (this.damage?.hasGap === true)
      return this.#trust.trusted(this.situation, engine.health.isSynced && this.isDeclared ? engine.objects : []);
    return undefined;
  }

  get isUnstored(): boolean {
    return this.#ports.keeper.isUnstored;
  }

  get bodies(): Bodies {
    return this.#ports.bodies;
  }

  get nodesAhead(): readonly string[] {
    return this.situation.leader.files === undefined ? [] : nodesAhead(this.situation);
  }

  get isDeclared(): boolean {
    return this.#ports.parts().feed.state === this.state;
  }

  get situation(): Situation {
    if (this.#situation?.state !== this.state) {
      if (this.#situation !== undefined) this.#choices.reset();
      this.#situation = this.#assemble();
    }
    return this.#situation;
  }

  /** The time until which the files count as changing, in monotonic milliseconds. */
  get settlesAt(): number {
    return Math.max(this.source?.snapshot.lastChange?.at ?? -Infinity, this.#editedAt) + this.#ports.settleMs;
  }

  /** The time until which this leader counts as new, in monotonic milliseconds. */
  get distrustsUntil(): number {
    return this.#distrust.until;
  }

  /** What the next decisions can concern. Undefined stands for everything. */
  get scope(): Scope | undefined {
    const addons = this.#choices.open;
    return addons && { addons, objects: addons.flatMap((name) => this.itemsOf(name).map(([key]) => key)) };
  }

  /** Whether no event in the cluster can make a decision due. */
  get isAtRest(): boolean {
    return this.#choices.open?.length === 0;
  }

  choiceOf(addon: string): Choice | undefined {
    // Reading the situation may forget the choices, so it has to come first.
    const { situation } = this;
    return this.#needed.has(situation, addon) ? this.#choices.of(situation, addon) : undefined;
  }

  refusalOf(key: string): string | undefined {
    return this.#refusals.get(key);
  }

  itemsOf(addon: string): readonly (readonly [string, Item])[] {
    return this.#choices.itemsOf(this.state, addon);
  }

  manifestOf = (member: Member | undefined): ManifestObject | undefined => {
    const stored = member && this.bodies.getAsStored(member);
    if (member === undefined || stored === undefined || stored.origin.file === member.file) return stored;
    const known = this.#manifests.get(member);
    const own = known?.[0] === stored ? known[1] : (this.bodies.get(member) ?? stored);
    this.#manifests.set(member, [stored, own]);
    return own;
  };

  rowOf(key: string): ObjectRow | undefined {
    return this.#ports.parts().feed.rowOf(key);
  }

  keyOf(engineKey: string): string {
    return this.#ports.parts().feed.keyOf(engineKey);
  }

  update(edit: Edit["edit"]): Promise<void> {
    return new Promise((done, fail) => {
      this.#edits.push({ edit, done, fail });
      this.#ports.onEdit();
    });
  }

  get hasEdits(): boolean {
    return this.#edits.length > 0;
  }

  takeEdits(): readonly Edit[] {
    return this.#edits.splice(0);
  }

  returnEdits(edits: readonly Edit[]): void {
    this.#edits.unshift(...edits);
  }

  rejectEdits(error: unknown): void {
    for (const { fail } of this.takeEdits()) fail(error);
  }

  /** Called with a new reading of the files. */
  onSource(source: AddonSnapshot, offered: DesiredSet): void {
    [this.source, this.offered] = [source, offered];
    this.invalidate();
  }

  /**
   * Called when a daemon that reads a directory begins to lead, before it accepts. If it has the accepted files, or there are
   * none, no copy has hidden an object of the inventory that is not removed yet. A copy that begins later is seen to change.
   */
  onLeading(): void {
    const isKnown = this.state.generation === 0 || hasAcceptedFiles(this.situation);
    const upTo = isKnown ? this.state.generation : Infinity;
    this.#distrust = { upTo, until: this.#ports.clock.monotonic() + NEW_LEADER_MS };
    this.invalidate();
  }

  onControl(control: Control): void {
    this.control = control;
    this.invalidate();
  }

  /** Called when this process has changed the state. */
  onState(before: State): void {
    if (this.state.revision > before.revision) this.#revisedAt = this.#ports.clock.monotonic();
    this.invalidate();
  }

  /** Called when a request, a verdict or a package has changed. */
  invalidate(): void {
    this.#situation = undefined;
    this.#requested = undefined;
    this.#requests = undefined;
    this.#choices.reset();
  }

  /** Called when an object has changed in the cluster, or time has passed. */
  touch(): void {
    if (this.#situation?.state !== this.state && this.#situation !== undefined) this.#choices.reset();
    this.#situation = undefined;
    this.#choices.touch();
  }

  /** Called when nothing is left to decide. */
  settle(): void {
    this.#choices.settle(this.situation);
  }

  /** For a preview. */
  assumeRefusals(refusals: ReadonlyMap<string, string>): void {
    this.#refusals = refusals;
    this.invalidate();
  }

  /** For a preview. */
  assumeEntry(entry: NodeEntry): void {
    this.#assumed = entry;
  }

  /** Loads the manifests that the situation needs, or will need with another state. */
  load(signal: AbortSignal, state: State = this.state): Promise<void> {
    return this.#needed.load({ ...this.situation, state }, this.source?.overrides, signal);
  }

  /** Frees the manifests that nothing needs. */
  free(): void {
    const { situation } = this;
    const own = [...(situation.leader.files?.addons.values() ?? [])];
    this.#needed.free(
      situation,
      own.flatMap(({ source }) => [...(source.plain?.members.values() ?? [])]),
    );
  }

  #assemble(): Situation {
    const { state } = this;
    const { merger, clock, bodies, limitsOf, parts } = this.#ports;
    const { packages, removals } = parts();
    this.#requests ??= { ...this.#currentRequests(), confirmed: removals.confirmed };
    const files = this.#currentFiles();
    let names: ReadonlySet<string> | undefined;
    return {
      state,
      requests: this.#requests,
      cluster: this.#cluster(),
      leader: {
        ...this.#entries(),
        files:
          files?.addons.size === 0 && files.isMissing !== true && removals.isEmptyMeant
            ? { ...files, isEmptyMeant: true }
            : files,
        isSettled: this.#isSettled(),
        isComplete: (name) => packages.isComplete(name),
        isRevisionOpen: clock.monotonic() - this.#revisedAt < REVISION_OPEN_MS,
        distrustsUpTo: clock.monotonic() < this.#distrust.until ? this.#distrust.upTo : undefined,
        cannotStore: this.error !== undefined,
        hasNoStore: this.isUnstored,
      },
      merge: merger.merge,
      withPasswords: merger.withPasswords,
      areAlike: (a, b) => areAlike(bodies.get(a), bodies.get(b)),
      nameOf(text) {
        names ??= new Set([...state.addons].flatMap(([name, { source }]) => (source === undefined ? [] : name)));
        const [name = text, ...others] = matchingAddons(text, names);
        return others.length === 0 ? name : text;
      },
      limits: limitsOf(state),
    };
  }

  /** The add-ons that are paused now. The situation of a plan has none. */
  get pausedAddons(): ReadonlySet<string> {
    return this.#realRequests().pausedAddons;
  }

  #realRequests(): Requests {
    this.#requested ??= requestsOf(this.control, this.#ports.clock.now());
    return this.#requested;
  }

  /** A plan shows what happens once the pauses have ended. The engine still knows them, and lists those steps as paused. */
  #currentRequests(): Requests {
    const real = this.#realRequests();
    if (!this.#ports.keeper.isPreview) return real;
    return { ...real, pausedAddons: NOTHING, pausedFiles: NOTHING, pausedObjects: NOTHING };
  }

  #currentFiles(): Files | undefined {
    const { source, offered, state } = this;
    if (source === undefined) return undefined;
    const { offers } = this.#ports.parts().packages;
    const inputs = [source, state.generation, state.digest, ...offers.values()];
    if (this.#files !== undefined && haveSameItems(inputs, this.#files.inputs)) return this.#files.files;
    const [before, files] = [this.#files?.files, this.#builder.build({ source, offered, packages: offers }, state)];
    const hasOtherValues = files !== undefined && before?.digest === files.digest && before.content !== files.content;
    if (hasOtherValues && !this.#ports.isSinglePass) this.#editedAt = this.#ports.clock.monotonic();
    this.#files = { inputs, files };
    return files;
  }

  #entries(): Pick<Situation["leader"], "node" | "nodes"> {
    const { nodes, keeper } = this.#ports;
    const node = keeper.isUnstored ? undefined : nodes?.node;
    if (nodes === undefined || node === undefined) return { node, nodes: NO_NODES };
    const assumed = keeper.isPreview ? this.#assumed : undefined;
    return { node, nodes: assumed === undefined ? nodes.entries : new Map([...nodes.entries, [node, assumed]]) };
  }

  #isSettled(): boolean {
    const { clock, isSinglePass } = this.#ports;
    if (this.settlesAt <= clock.monotonic() && !this.source?.snapshot.unsettled.size) return true;
    // The state is the only evidence of a removal, so the files must have been accepted and their versions chosen.
    const { inventory, content, addons } = this.state;
    if (!isSinglePass || content !== this.#files?.files?.content) return false;
    const mayRemove = [...addons.values()].some(
      ({ firstEdit, history, settings }) =>
        firstEdit !== undefined && history.length > 0 && settings.after.length === 0,
    );
    return !mayRemove && ![...inventory.values()].some(({ removal }) => removal !== undefined);
  }

  #cluster(): ClusterView {
    const { state } = this;
    const { engine, packages, health, removals } = this.#ports.parts();
    let jobs: ClusterView["jobs"] | undefined;
    const live: ClusterView = {
      ...clusterView(state, {
        engine,
        rowOf: (key) => this.rowOf(key),
        refusals: this.#refusals,
        isSuperseded: (key) => this.rowOf(key)?.key !== key && state.inventory.has(this.rowOf(key)?.key ?? ""),
        hasOtherValues: (key, member) => packages.hasOtherValues(key, member),
        isReady: (key) => health.isReady(key),
        outcomeOf: (key) => removals.outcomeOf(key),
        healthOf: (name, revision) => health.healthOf(name, revision),
        failureOf: (name) => health.failureOf(name),
      }),
      get jobs() {
        // Finding them takes a pass over all packages, and the core asks for each add-on.
        jobs ??= packages.jobs;
        return jobs;
      },
      get apis() {
        return packages.apis;
      },
    };
    // An update can activate two versions in a row. The engine has then not seen the objects of the first.
    const awaitsWrite = (key: string): boolean =>
      !state.inventory.has(key) || !this.isDeclared || !engine.health.isSynced || !packages.isWrittenOrStuck(key);
    if (!this.#ports.keeper.isPreview) return Object.assign(live, { awaitsWrite });
    const real = { requests: this.#realRequests(), state: this.#ports.keeper.stored };
    return {
      ...live,
      willApply: (key) => !this.#refusals.has(key),
      awaitsUnpause: (name) => awaitsUnpause(real, { cluster: live, state }, name),
      isReady: () => true,
      healthOf: () => "healthy",
    };
  }
}
