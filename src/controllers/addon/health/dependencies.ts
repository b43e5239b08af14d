import type { DesiredSet, ObjectRow } from "../../../engine/index.ts";
import type { Logger } from "../../../log/index.ts";
import type { Digest, ObjectRef } from "../../../object/index.ts";
import { AFTER_ANNOTATION, equalJson } from "../../../object/index.ts";
import type { ValidPackage } from "../../../source/index.ts";
import { type AddonSnapshot, hasInvalidFiles } from "../candidates/pipeline.ts";
import type { Dependency } from "../candidates/rules.ts";
import type { DependenciesState } from "../state/saved-state.ts";
import { type Decisions, isUnderWay } from "../versions/decide.ts";
import type { DesiredRow, SetView, Unready } from "./addon-rows.ts";
import { delayedAddons, isSettled, partlyHiddenAddons, rowsByAddon, unreadyIn } from "./addon-rows.ts";
import type { DependencyMemory } from "./dependency-memory.ts";
import type { NetworkWatch } from "./network-watch.ts";
import type { ObjectGatePorts } from "./object-gate.ts";
import { ObjectGate } from "./object-gate.ts";
import { mayOnlyLackNodes, type PodReader } from "./pod-reader.ts";

/** The collaborators of {@link Dependencies}. */
export interface DependenciesPorts extends SetView, ObjectGatePorts {
  readonly memory: DependencyMemory;
  readonly pods: PodReader;
  readonly network: Pick<NetworkWatch, "unreadyIn">;
  readonly log: Logger;
  /** Called when a wait begins or ends, or its reason changes. */
  readonly onChange: () => void;
}

/** An installation or upgrade that waits for other add-ons. `file` and `line` locate its `keelson.dev/after`. */
export interface DependencyReport {
  readonly file?: string;
  readonly line?: number;
  readonly addon: string;
  /** The object that waits. Absent if the whole package waits. */
  readonly object?: ObjectRef;
  readonly after: readonly string[];
  /** Why the add-ons in `after` do not count as in sync and ready. */
  readonly reason: string;
  /** The time at which the wait began; RFC 3339. */
  readonly since: string;
}

/** A package or object whose new version is waiting for other add-ons. */
interface Waiter {
  readonly id: string;
  readonly dependency: Dependency;
  /** The digest of the object, or of the package's input. */
  readonly digest: Digest;
  readonly object?: ObjectRef;
}

type Wait = Waiter & { readonly why: Unready };

/** How often nodes are polled. A node can be lost, or return, without a change in the status of its workloads. */
const NODES_EVERY_MS = 15_000;

const UNSETTLED: Unready = { reason: "the directory has only just changed", isTemporary: true };

/** Delays packages and objects with `keelson.dev/after` until the add-ons that they name are in sync and ready. */
export class Dependencies {
  readonly #ports: DependenciesPorts;
  readonly #gate: ObjectGate;
  /** For each package whose dependencies were met, the input digest of the version that may now be rendered. */
  readonly #released: Map<string, Digest> = new Map();
  #since: ReadonlyMap<string, number> = new Map();
  #waits: readonly Wait[] = [];
  /** If true, dependencies delay nothing. Set while a plan is computed, because a plan shows the final result. */
  isIgnored = false;

  constructor(ports: DependenciesPorts, state: DependenciesState | undefined) {
    this.#ports = ports;
    this.#gate = new ObjectGate(ports);
    this.#restore(state);
  }

  /** Whether the directory declares dependencies, or a removed add-on with dependencies still has objects to prune. */
  get isUsed(): boolean {
    return !this.#ports.memory.isEmpty || this.#since.size > 0;
  }

  /** Whether {@link update} has to be called again even if nothing else happens. */
  get isDue(): boolean {
    return this.isUsed && (this.#gate.isIncomplete || this.#waits.length > 0 || !isSettled(this.#ports));
  }

  /** Whether at least one wait for a dependency can end without a user's action. */
  get isWorthWaiting(): boolean {
    return this.#waits.some(({ why }) => why.isTemporary);
  }

  /** The packages and objects that were waiting at the last {@link update}. */
  get reports(): readonly DependencyReport[] {
    return this.#waits.map(({ id, dependency: { addon, after, origin }, object, why }) => ({
      addon,
      ...(object && { object }),
      ...origin,
      after,
      reason: why.reason,
      since: new Date(this.#since.get(id) ?? 0).toISOString(),
    }));
  }

  get state(): DependenciesState | undefined {
    return this.isUsed ? { order: this.#ports.memory.state, since: [...this.#since] } : undefined;
  }

  /**
   * Call after becoming the leader, before the first write. Continues from the state that the previous leader stored and
   * applied.
   */
  async lead(state: DependenciesState | undefined): Promise<void> {
    this.#restore(state);
    if (!this.isUsed) return;
    this.#released.clear();
    await this.#ports.engine.whenIdle();
    this.#gate.reset();
    await this.#ports.engine.redeclare();
  }

  /**
   * Moves the objects that wait for a dependency into the desired set's `delayed` field, and returns the new set.
   * Implements `EngineOptions.gate`.
   */
  async filter(desired: DesiredSet, signal: AbortSignal): Promise<DesiredSet> {
    const { engine, pipeline, memory } = this.#ports;
    if (pipeline.current !== undefined) memory.take(pipeline.current, desired);
    return this.isIgnored ? desired : this.#gate.filter(desired, engine.desired, signal);
  }

  /**
   * Returns the value of the package's `keelson.dev/after` annotation if this version must still wait before it is
   * rendered.
   */
  awaitedBy({ name, input, annotations }: ValidPackage): string | undefined {
    return this.isIgnored || this.#released.get(name) === input ? undefined : annotations?.[AFTER_ANNOTATION]?.value;
  }

  /** Called for `keelson refresh`. It makes a new version of the same input, which must wait like any other. */
  waitAgain(name: string): void {
    this.#released.delete(name);
  }

  /** Whether the last {@link update} has found that a dependency of the package is not ready. */
  isUnready(name: string): boolean {
    return this.#waits.some(({ id, why }) => id === name && why !== UNSETTLED);
  }

  /** Lets packages and objects proceed once their dependencies are ready. Resolves to whether any did. */
  async update(): Promise<boolean> {
    const { engine, pipeline, memory } = this.#ports;
    if (!this.isUsed || !engine.health.isSynced) return false;
    await this.#readAwaitedPods();
    const directory = pipeline.current;
    if (directory === undefined) return false;
    const isQuiet = isSettled(this.#ports);
    if (isQuiet) memory.take(directory, engine.desired, this.#remaining());
    const waiters = this.#waiters(directory);
    const decisions = this.#ports.enforced()?.decisions;
    const unreadyAddon =
      waiters.length > 0 && decisions ? readinessOfAddons(this.#ports, directory, decisions) : () => undefined;
    const judged = waiters.map((waiter) => {
      const { error, after } = waiter.dependency;
      const why = error === undefined ? after.map(unreadyAddon).find(Boolean) : { reason: error, isTemporary: false };
      return { ...waiter, why: why ?? (isQuiet ? undefined : UNSETTLED) };
    });
    this.#setWaits(judged.flatMap(({ why, ...waiter }) => (why === undefined ? [] : [{ ...waiter, why }])));
    const free = judged.filter(({ why }) => why === undefined);
    if (free.length === 0 && !this.#gate.isIncomplete) return false;
    for (const { id, digest, object } of free) if (object === undefined) this.#released.set(id, digest);
    await this.#gate.release(
      free.map(({ digest }) => digest),
      () => engine.redeclare(),
    );
    await pipeline.update();
    this.#ports.onChange();
    return free.length > 0;
  }

  async #readAwaitedPods(): Promise<void> {
    const { engine, pipeline, pods } = this.#ports;
    const waiters = pipeline.current === undefined ? [] : this.#waiters(pipeline.current);
    if (waiters.length === 0) return;
    const [rows, awaited] = [rowsByAddon(engine), new Set(waiters.flatMap(({ dependency }) => dependency.after))];
    await pods.read([...awaited].flatMap((addon) => rows.get(addon) ?? []).filter(mayOnlyLackNodes), NODES_EVERY_MS);
  }

  #restore(state: DependenciesState | undefined): void {
    if (state !== undefined) this.#ports.memory.restore(state.order);
    this.#since = new Map(state?.since);
    this.#waits = [];
  }

  #waiters({ rules, packages }: AddonSnapshot): readonly Waiter[] {
    const delayed = new Map(
      [...(this.#ports.engine.desired.delayed?.values() ?? [])].map((object) => [object.digest, object]),
    );
    // An entry in `#released` allows one version of a package to be rendered. Drop it once that version is installed, rolled
    // back or removed from the source. The package then waits for its dependencies again if it returns.
    for (const [name, input] of this.#released) {
      const isPinned = this.#ports.enforced()?.decisions.of(name).stage === "pinned";
      if (isPinned || !packages.some((each) => each.input === input && each.state !== "current"))
        this.#released.delete(name);
    }
    return rules.dependencies.flatMap((dependency): readonly Waiter[] => {
      const { addon, manifest } = dependency;
      if (manifest === undefined)
        return packages
          .filter(({ name, waitsFor }) => name === addon && waitsFor === "dependency")
          .map(({ input }) => ({ id: addon, dependency, digest: input }));
      const object = delayed.get(manifest.digest);
      return object === undefined ? [] : [{ id: object.key, dependency, digest: object.digest, object: object.ref }];
    });
  }

  #setWaits(waits: readonly Wait[]): void {
    const { clock, log, onChange } = this.#ports;
    const before = this.reports;
    const logged = new Set(
      this.#waits.filter(({ why }) => why !== UNSETTLED).map(({ dependency }) => dependency.addon),
    );
    for (const {
      dependency: { addon, after },
      why,
    } of waits) {
      if (why === UNSETTLED || logged.has(addon)) continue;
      logged.add(addon);
      log.info("Add-on {addon} waits for {after}: {reason}", { addon, after: after.join(", "), reason: why.reason });
    }
    this.#waits = waits;
    this.#since = new Map(waits.map(({ id }) => [id, this.#since.get(id) ?? clock.now()]));
    if (!equalJson(before, this.reports)) onChange();
  }

  /** Maps the key of each removed object that still exists in the cluster to its add-on, for `DependencyMemory.take`. */
  #remaining(): ReadonlyMap<string, string | undefined> {
    const { engine, memory } = this.#ports;
    const remaining = new Map<string, string | undefined>();
    for (const { key, desired, live, decision } of engine.objects)
      if (desired === undefined && live !== undefined && decision.kind !== "ignored")
        remaining.set(key, memory.addonOf(live));
    return remaining;
  }
}

function describeError(view: AddonSnapshot["packages"][number] | undefined): string {
  return view?.state === "failed" ? `has failed: ${view.message}` : "has an error or an empty file";
}

/**
 * Returns a function that explains why an add-on is not in sync and ready. Pending prunes are ignored, to avoid a deadlock:
 * a prune in add-on A may wait for add-on B, while B waits for A as its dependency.
 */
function readinessOfAddons(
  { engine, pods, network }: DependenciesPorts,
  directory: AddonSnapshot,
  decisions: Decisions,
): (addon: string) => Unready | undefined {
  const [rows, delayed] = [rowsByAddon(engine), delayedAddons(engine.desired)];
  const hidden = partlyHiddenAddons(engine, directory);
  const unreadyOf = (own: readonly DesiredRow[]): Unready | undefined =>
    unreadyIn(own, (row) => pods.ignoredNodes(row).length > 0) ?? network.unreadyIn(own);
  return (addon) => {
    const because = (text: string, isTemporary = false): Unready => ({ reason: `${addon} ${text}`, isTemporary });
    const view = directory.packages.find(({ name }) => name === addon);
    const own = rows.get(addon) ?? [];
    if (hasInvalidFiles(addon, directory) || hidden.has(addon)) return because(describeError(view));
    const { stage, version, reason } = decisions.of(addon);
    if (stage === "control-error") return because("has an invalid control entry");
    if (delayed.has(addon) || stage === "waiting") return because("waits for its own dependencies");
    if (isUnderWay({ stage })) return because(`is ${reason ?? "being rendered"}`, true);
    if (version.kind !== "source") return because("is rolled back");
    if (view === undefined && own.length === 0) return because("declares no object");
    return unreadyOf(own) ?? (own.some(hasDrifted) ? because("has drifted", true) : undefined);
  };
}

function hasDrifted({ decision }: ObjectRow): boolean {
  return decision.kind === "step" && decision.step.reason.kind === "drifted";
}
