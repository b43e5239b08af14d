import type { Clock } from "../../../async/index.ts";
import type { Engine, ObjectRow } from "../../../engine/index.ts";
import type { Logger } from "../../../log/index.ts";
import { equalJson, type ObjectRef, parseRefKey } from "../../../object/index.ts";
import type { Dependency } from "../candidates/rules.ts";
import { type Addon, activeOf, isChanging, isReady, type Member, type Reason } from "../core/index.ts";
import type { SetView } from "../cycle/view.ts";
import type { SavedHealth } from "../state/saved-health.ts";
import { AddonIndex, type DesiredRow, delayedIn, gatedIn, packageOf, rowsOf, type Unready } from "./addon-rows.ts";
import { mayOnlyLackNodes, type PodReader } from "./pod-reader.ts";

/** The collaborators of {@link Dependencies}. */
export interface DependenciesPorts {
  readonly view: SetView;
  readonly engine: Pick<Engine, "health">;
  readonly pods: Pick<PodReader, "read">;
  /** Why one of these objects does not count as ready. */
  readonly unreadyIn: (rows: readonly DesiredRow[]) => Unready | undefined;
  readonly clock: Clock;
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
interface Waiter extends Pick<Dependency, "addon" | "after" | "error"> {
  readonly id: string;
  readonly origin: Dependency["origin"] | undefined;
  readonly object?: ObjectRef;
}

type Wait = Waiter & { readonly why: Unready };

/** How often nodes are polled. A node can be lost, or return, without a change in the status of its workloads. */
const NODES_EVERY_MS = 15_000;

const UNSETTLED: Unready = { reason: "the directory has only just changed", isTemporary: true };

/** Why an add-on does not run its files, by the reason of its choice, and whether that ends without a user's action. */
const OBSTACLES: Readonly<Partial<Record<Reason["kind"], readonly [text: string, isTemporary: boolean]>>> = {
  "invalid-request": ["has an invalid control entry", false],
  pinned: ["is rolled back", false],
  "pin-expired": ["has an invalid control entry", false],
  "pin-refused": ["has an invalid control entry", false],
  rejected: ["is rolled back", false],
  dependency: ["waits for its own dependencies", false],
  conflict: ["declares an object that another add-on keeps", false],
  lagging: ["waits for a leader that has its files", false],
  rendering: ["is being rendered", true],
  "taking-over": ["is being taken over", true],
  hooks: ["is running its hooks", true],
};

/** Explains the waits for `keelson.dev/after`, and polls the nodes whose loss can end them. The core decides what waits. */
export class Dependencies {
  readonly #ports: DependenciesPorts;
  readonly #dependents: AddonIndex = new AddonIndex(
    (addon) =>
      addon.source !== undefined && addon.settings.after.length + gatedIn(activeOf(addon).manifests).length > 0,
  );
  #since: ReadonlyMap<string, number> = new Map();
  #waits: readonly Wait[] = [];

  constructor(ports: DependenciesPorts) {
    this.#ports = ports;
  }

  /** Whether an add-on has dependencies. */
  get isUsed(): boolean {
    return this.#since.size > 0 || this.#dependents.of(this.#ports.view.state).size > 0;
  }

  /** Whether {@link update} has to be called again even if nothing else happens. */
  get isDue(): boolean {
    return this.#waits.length > 0;
  }

  /** Whether at least one wait for a dependency can end without a user's action. */
  get isWorthWaiting(): boolean {
    return this.#waits.some(({ why }) => why.isTemporary);
  }

  /** The packages and objects that were waiting at the last {@link update}. */
  get reports(): readonly DependencyReport[] {
    return this.#waits.map(({ id, addon, after, origin, object, why }) => ({
      addon,
      ...(object && { object }),
      ...origin,
      after,
      reason: why.reason,
      since: new Date(this.#since.get(id) ?? 0).toISOString(),
    }));
  }

  get state(): SavedHealth["dependencies"] {
    return this.#since.size === 0 ? undefined : { since: [...this.#since] };
  }

  restore(state: SavedHealth["dependencies"]): void {
    [this.#since, this.#waits] = [new Map(state?.since), []];
  }

  async update(): Promise<void> {
    const { engine, view, pods, onChange } = this.#ports;
    if (!this.isUsed || !engine.health.isSynced) return;
    const awaited = new Set(this.#waiters().flatMap(({ after }) => after));
    await pods.read([...awaited].flatMap((name) => rowsOf(view, name)).filter(mayOnlyLackNodes), NODES_EVERY_MS);
    const known = new Map<string, Unready | undefined>();
    const unreadyAddon = (name: string): Unready | undefined =>
      (known.has(name) ? known : known.set(name, this.#unreadyAddon(name))).get(name);
    const waiters = this.#waiters();
    const waits = waiters.flatMap((waiter) => {
      const { error, after } = waiter;
      const unready =
        error === undefined ? after.map(unreadyAddon).find(Boolean) : { reason: error, isTemporary: false };
      const why = unready ?? (isChanging(view.situation) ? UNSETTLED : undefined);
      return why === undefined ? [] : { ...waiter, why };
    });
    const before = this.reports;
    this.#setWaits(waits);
    if (waits.length < waiters.length || !equalJson(before, this.reports)) onChange();
  }

  #waiters(): readonly Waiter[] {
    const { view } = this.#ports;
    // Only this node's files know the line of an annotation, and what is wrong with it.
    const written = new Map<string, readonly Dependency[]>();
    for (const each of view.source?.rules.dependencies ?? [])
      written.set(each.addon, [...(written.get(each.addon) ?? []), each]);
    return [...this.#dependents.of(view.state)].flatMap(([name, addon]) =>
      this.#waitersIn(name, addon, written.get(name) ?? []),
    );
  }

  #waitersIn(addon: string, { settings }: Addon, written: readonly Dependency[]): readonly Waiter[] {
    const { view } = this.#ports;
    const kind = view.choiceOf(addon)?.reason.kind;
    if (kind === "pinned" || kind === "rejected") return [];
    const objects = delayedIn(view, addon).map(([key, member]: readonly [string, Member]): Waiter => {
      const found = written.find(({ manifest }) => manifest?.digest === member.digest);
      const { after = member.after ?? [], origin = view.manifestOf(member)?.origin, error } = found ?? {};
      return { id: key, addon, object: parseRefKey(key), after, origin, error };
    });
    if (kind !== "dependency") return objects;
    const { after = settings.after, origin, error } = written.find(({ manifest }) => manifest === undefined) ?? {};
    return [{ id: addon, addon, after, origin, error }, ...objects];
  }

  /** Explains the core's `isReady`. */
  #unreadyAddon(name: string): Unready | undefined {
    const { view, unreadyIn } = this.#ports;
    if (isReady(view.situation, name)) return undefined;
    const because = (text: string, isTemporary = false): Unready => ({ reason: `${name} ${text}`, isTemporary });
    const [source, { state, message } = {}] = [view.state.addons.get(name)?.source, packageOf(view, name)];
    if (source === undefined) return because("declares no object");
    if (state === "failed") return because(`has failed: ${message}`);
    if (source.error !== undefined) return because("has an error or an empty file");
    const { kind = "current" } = view.choiceOf(name)?.reason ?? {};
    const [obstacle, isTemporary] = OBSTACLES[kind] ?? [];
    if (obstacle !== undefined) return because(isTemporary && message ? `is ${message}` : obstacle, isTemporary);
    if (delayedIn(view, name).length > 0) return because("waits for its own dependencies");
    const rows = rowsOf(view, name);
    const unready = unreadyIn(rows) ?? (rows.some(hasDrifted) ? because("has drifted", true) : undefined);
    const isPaused = kind === "paused" || rows.some(({ pausedUntil }) => pausedUntil !== undefined);
    return unready ?? because(isPaused ? "is waiting for the end of its pause" : "is not applied yet", !isPaused);
  }

  #setWaits(waits: readonly Wait[]): void {
    const { clock, log } = this.#ports;
    const logged = new Set(this.#waits.filter(({ why }) => why !== UNSETTLED).map(({ addon }) => addon));
    for (const { addon, after, why } of waits) {
      if (why === UNSETTLED || logged.has(addon)) continue;
      logged.add(addon);
      log.info("Add-on {addon} waits for {after}: {reason}", { addon, after: after.join(", "), reason: why.reason });
    }
    this.#waits = waits;
    this.#since = new Map(waits.map(({ id }) => [id, this.#since.get(id) ?? clock.now()]));
  }
}

function hasDrifted({ decision }: ObjectRow): boolean {
  return decision.kind === "step" && decision.step.reason.kind === "drifted";
}
