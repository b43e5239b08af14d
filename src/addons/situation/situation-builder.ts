import type { Clock } from "../../base/async/index.ts";
import type { Engine } from "../../engine/index.ts";
import { claimSizeOf, isSmaller, type ManifestObject, treeOf } from "../../kubernetes/manifest/index.ts";
import { equalJson, haveSameItems, portableContentOf } from "../../kubernetes/object/index.ts";
import {
  activeOf,
  type ClusterView,
  type Files,
  isPaused,
  NO_VERSION,
  type NodeEntry,
  type Requests,
  type Situation,
  type State,
} from "../decide/index.ts";
import type { AddonSnapshot } from "../desired/source-reader.ts";
import type { FoundPackage } from "../source/index.ts";
import { matchingAddons } from "../state/config-maps/addon.ts";
import type { Control } from "../state/config-maps/control.ts";
import type { NodeEntries } from "../state/store/nodes.ts";
import { packagesWithVariables, withBoundOverrides } from "./bound-overrides.ts";
import { type ClusterPorts, clusterView } from "./cluster-view.ts";
import { withRestarts } from "./config-restarts.ts";
import { FilesBuilder, type FilesPorts, type PackageOffer } from "./files.ts";
import type { StateKeeper } from "./keeper.ts";
import type { Merger } from "./merge.ts";
import { isHeldBack, stagedOf } from "./staged-manifests.ts";
import type { SetView } from "./view.ts";

/** The parts that carry out decisions. What they observe meanwhile is an input of the next decision. */
export interface Observers {
  readonly engine: Pick<Engine, "health" | "isBusy" | "isListed" | "objects" | "object">;
  readonly packages: Pick<ClusterView, "jobs" | "apis" | "hasOtherValues"> & {
    readonly offers: ReadonlyMap<string, PackageOffer>;
    readonly checks: Pick<ClusterView, "checkResultOf">;
    foundOf(name: string): FoundPackage | undefined;
    isComplete(name: string): boolean;
    hasFailed(name: string): boolean;
    isWrittenOrStuck(key: string): boolean;
  };
  readonly health: Required<Pick<ClusterPorts, "rulingOn" | "isReady" | "trialOutlookOf" | "mayBeOnTrial">>;
  readonly removals: Pick<Requests, "confirmed"> & Pick<ClusterView, "outcomeOf"> & { readonly isEmptyMeant: boolean };
}

/** The dependencies of a {@link SituationBuilder}. */
export interface SituationPorts extends FilesPorts {
  readonly keeper: StateKeeper;
  readonly merger: Merger;
  readonly nodes: NodeEntries | undefined;
  readonly clock: Clock;
  /** The parts read the view, so they are built after the view. */
  readonly observers: () => Observers;
  readonly limitsOf: (state: State) => Situation["limits"];
  /** `--prune-settle`. */
  readonly settleMs: number;
  /** True for a command, which waits for the files to stop changing only if something is to be deleted. */
  readonly isSinglePass: boolean;
}

/** What the loop has told the view. Times are monotonic milliseconds. */
export interface Given {
  readonly source: AddonSnapshot | undefined;
  readonly control: Control;
  /** When this process last began a revision. */
  readonly revisedAt: number;
  /** See `Leader.distrustsUpTo`. */
  readonly distrust: { readonly upTo: number; readonly until: number };
  /** For a preview: the objects whose dry run was refused, and the entry that this node would write. */
  readonly refusals: ReadonlyMap<string, string>;
  readonly assumed?: NodeEntry;
}

/** How long a revision waits for the renders of its change. */
const REVISION_OPEN_MS = 5_000;
const NOTHING: ReadonlySet<string> = new Set();
const NO_NODES: ReadonlyMap<string, NodeEntry> = new Map();

/** Assembles a `Situation` from the state, the files and the other parts. */
export class SituationBuilder {
  readonly #ports: SituationPorts;
  readonly #view: Pick<SetView, "offered" | "rowOf" | "isDeclared">;
  readonly #builder: FilesBuilder;
  #requests: { readonly inputs: readonly unknown[]; readonly all: Requests } | undefined;
  #files: { readonly inputs: readonly unknown[]; readonly files: Files | undefined } | undefined;
  /** When the content of the files last changed, in monotonic milliseconds. Values in the cluster count too. */
  #editedAt = Number.NEGATIVE_INFINITY;

  constructor(ports: SituationPorts, view: Pick<SetView, "offered" | "rowOf" | "isDeclared">) {
    this.#view = view;
    this.#ports = ports;
    this.#builder = new FilesBuilder(ports);
  }

  /** The time until which the files count as changing, in monotonic milliseconds. */
  settlesAt({ source }: Given): number {
    return Math.max(source?.snapshot.lastChange?.at ?? -Infinity, this.#editedAt) + this.#ports.settleMs;
  }

  /** The situation at this moment. */
  build(given: Given, requested: Requests): Situation {
    const { keeper, merger, clock, bodies, limitsOf, observers } = this.#ports;
    const { packages, removals } = observers();
    const { state } = keeper;
    const files = this.#currentFiles(given, requested);
    let names: ReadonlySet<string> | undefined;
    return {
      state,
      requests: this.#requestsFrom(requested, files),
      cluster: this.#cluster(given, requested),
      leader: {
        ...this.#entries(given),
        files:
          files?.addons.size === 0 && files.isMissing !== true && removals.isEmptyMeant
            ? { ...files, isEmptyMeant: true }
            : files,
        isSettled: this.#isSettled(given),
        isComplete: (name) => packages.isComplete(name),
        hasFailed: (name) => packages.hasFailed(name),
        isRevisionOpen: clock.monotonic() - given.revisedAt < REVISION_OPEN_MS,
        distrustsUpTo: clock.monotonic() < given.distrust.until ? given.distrust.upTo : undefined,
        cannotStore: (keeper.readError ?? keeper.writeError) !== undefined,
        hasNoStore: keeper.isUnstored,
      },
      merge: merger.merge,
      overridesOf: merger.overridesOf,
      withPasswords: merger.withPasswords,
      withRestarts: (addon, version, isRollback) =>
        withRestarts(version, {
          bodies,
          addon,
          isRollback,
          liveMarkerOf: (key) => this.#view.rowOf(key)?.live?.configRevision,
          livePodsOf: (key) => this.#view.rowOf(key)?.live?.pods?.wanted,
          isInSet: (key) => state.inventory.has(key),
        }),
      stagedOf: (addon, member, running) => stagedOf(bodies, addon, [member, running]),
      areAlike: (a, b) => areAlike(bodies.get(a), bodies.get(b)),
      requestsLess: (a, b) => isSmaller(sizeIn(bodies.get(a)), sizeIn(bodies.get(b))),
      nameOf(text) {
        names ??= new Set([...state.addons].flatMap(([name, { source }]) => (source === undefined ? [] : name)));
        const [name = text, ...others] = matchingAddons(text, names);
        return others.length === 0 ? name : text;
      },
      limits: limitsOf(state),
    };
  }

  /**
   * A plan shows what happens once the pauses have ended. The engine still knows them, and lists those steps as paused. It
   * cannot do that for an add-on that the files lack, whose objects may now have another add-on's name, so that pause stays.
   */
  #requestsFrom(requested: Requests, files: Files | undefined): Requests {
    const { keeper, observers } = this.#ports;
    const inputs = [requested, keeper.isPreview && files];
    if (this.#requests !== undefined && haveSameItems(inputs, this.#requests.inputs)) return this.#requests.all;
    const pausedAddons = new Set([...requested.pausedAddons].filter((name) => files?.addons.has(name) === false));
    const unpaused = keeper.isPreview &&
      !keeper.keepsPauses && { pausedAddons, pausedFiles: NOTHING, pausedObjects: NOTHING };
    this.#requests = { inputs, all: { ...requested, ...unpaused, confirmed: observers().removals.confirmed } };
    return this.#requests.all;
  }

  #currentFiles({ source }: Given, requests: Requests): Files | undefined {
    const { state } = this.#ports.keeper;
    if (source === undefined) return undefined;
    const { packages: all } = this.#ports.observers();
    const { offers } = all;
    const { overrides } = source;
    const packages = packagesWithVariables(overrides).map((name) => all.foundOf(name));
    const { offered } = this.#view;
    const inputs = [offered, state.generation, state.digest, offers, ...packages, packages.length > 0 && requests];
    if (this.#files !== undefined && haveSameItems(inputs, this.#files.inputs)) return this.#files.files;
    const before = this.#files?.files;
    const built = this.#builder.build({ source, offered, packages: offers }, state);
    const bound =
      built && overrides && packages.length > 0
        ? withBoundOverrides(built, { overrides, packages }, { state, requests })
        : undefined;
    this.#ports.merger.offer(bound?.texts ?? []);
    const files = bound?.files ?? built;
    const hasOtherValues = files !== undefined && before?.digest === files.digest && before.content !== files.content;
    if (hasOtherValues && !this.#ports.isSinglePass) this.#editedAt = this.#ports.clock.monotonic();
    this.#files = { inputs, files };
    return files;
  }

  #entries(given: Given): Pick<Situation["leader"], "node" | "nodes"> {
    const { nodes, keeper } = this.#ports;
    const node = keeper.isUnstored ? undefined : nodes?.node;
    if (nodes === undefined || node === undefined) return { node, nodes: NO_NODES };
    const assumed = keeper.isPreview ? given.assumed : undefined;
    return { node, nodes: assumed === undefined ? nodes.entries : new Map([...nodes.entries, [node, assumed]]) };
  }

  #isSettled(given: Given): boolean {
    const { keeper, clock, isSinglePass } = this.#ports;
    if (this.settlesAt(given) <= clock.monotonic() && !given.source?.snapshot.unsettled.size) return true;
    // The state is the only evidence of a removal, so the files must have been accepted and their versions chosen.
    const { inventory, content, addons } = keeper.state;
    if (!isSinglePass || content !== this.#files?.files?.content) return false;
    const mayRemove = [...addons.values()].some(
      ({ firstEdit, history, settings }) =>
        firstEdit !== undefined && history.length > 0 && settings.after.length === 0,
    );
    return !mayRemove && ![...inventory.values()].some(({ removal }) => removal !== undefined);
  }

  #cluster({ refusals }: Given, requested: Requests): ClusterView {
    const { state } = this.#ports.keeper;
    const { engine, packages, health, removals } = this.#ports.observers();
    const view = this.#view;
    let jobs: ClusterView["jobs"] | undefined;
    const live: ClusterView = {
      ...clusterView(state, {
        engine,
        rowOf: (key) => view.rowOf(key),
        refusals,
        isSuperseded: (key) => view.rowOf(key)?.key !== key && state.inventory.has(view.rowOf(key)?.key ?? ""),
        hasOtherValues: (key, member) => packages.hasOtherValues(key, member),
        isReady: (key, dependent) => health.isReady(key, dependent),
        outcomeOf: (key) => removals.outcomeOf(key),
        rulingOn: (name, revision) => health.rulingOn(name, revision),
        trialOutlookOf: (key) => health.trialOutlookOf(key),
        mayBeOnTrial: (key) => health.mayBeOnTrial(key),
        checkResultOf: (check) => {
          const result = packages.checks.checkResultOf(check);
          // A plan shows the writes that follow a successful check. It lists each unanswered one as not checked.
          return result && this.#ports.keeper.isPreview ? { ...result, unanswered: [] } : result;
        },
      }),
      get jobs() {
        // The result takes a pass over all packages, and the core asks for each add-on.
        jobs ??= packages.jobs;
        return jobs;
      },
      get apis() {
        return packages.apis;
      },
    };
    // An update can activate two versions in a row. The engine has then not seen the objects of the first.
    const awaitsWrite = (key: string): boolean =>
      !state.inventory.has(key) || !view.isDeclared || !engine.health.isSynced || !packages.isWrittenOrStuck(key);
    if (!this.#ports.keeper.isPreview) return Object.assign(live, { awaitsWrite });
    const real = { requests: requested, state: this.#ports.keeper.stored };
    return {
      ...live,
      willApply: (key) => !refusals.has(key),
      awaitsUnpause: (name) => awaitsUnpause(real, { cluster: live, state }, name),
      isReady: () => true,
      mayBeOnTrial: (key) => isHeldBack(view.rowOf(key)?.live?.pods),
      rulingOn: (name, revision) => ({ ...live.rulingOn(name, revision), health: "healthy" }),
    };
  }
}

/**
 * Whether a pause in the `real` requests keeps an add-on from running the version that it has in the plan's state. The plan must
 * then not show the deletions that wait for that version as due.
 */
function awaitsUnpause(
  real: Pick<Situation, "requests" | "state">,
  planned: { readonly state: State; readonly cluster: Pick<ClusterView, "matches"> },
  name: string,
): boolean {
  const addon = planned.state.addons.get(name);
  const stored = real.state.addons.get(name);
  if (addon === undefined) return false;
  const version = activeOf(addon);
  const isActive = version.id === (stored === undefined ? NO_VERSION : activeOf(stored)).id;
  if (!isActive && isPaused(real, { addon: name })) return true;
  if (isActive && stored?.history.at(-1)?.wasApplied === true) return false;
  return [...version.manifests.members].some(
    ([key, member]) => isPaused(real, { key, file: member.file, addon: name }) && !planned.cluster.matches(key, member),
  );
}

/** Whether two manifests differ only by the marks of their add-ons. Charts often ship the same object, such as a CRD. */
function areAlike(a: ManifestObject | undefined, b: ManifestObject | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  return a.body === b.body || equalJson(portableContentOf(treeOf(a), ""), portableContentOf(treeOf(b), ""));
}

function sizeIn(claim: ManifestObject | undefined): unknown {
  return claim && claimSizeOf(treeOf(claim));
}
