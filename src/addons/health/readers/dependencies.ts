import type { ObjectRow } from "../../../engine/index.ts";
import { equalJson, type ObjectRef, parseRefKey } from "../../../kubernetes/object/index.ts";
import {
  type Addon,
  activeOf,
  awaitedBy,
  isChanging,
  isInstalled,
  isReady,
  type Member,
  named,
  runsItsFiles,
} from "../../decide/index.ts";
import type { Dependency } from "../../desired/rules.ts";
import { type DependencyReport, explain } from "../../explain/index.ts";
import type { SavedHealth } from "../../state/config-maps/saved-health.ts";
import type { Unready } from "../judge/facts.ts";
import { AddonIndex, type DesiredRow, delayedIn, gatedIn, rowsOf } from "./addon-rows.ts";
import { mayOnlyLackNodes, type PodReader } from "./pods.ts";
import type { HealthPorts } from "./ports.ts";

/** The collaborators of {@link Dependencies}. */
export interface DependenciesPorts
  extends Pick<HealthPorts, "view" | "packages" | "engine" | "clock" | "log" | "onChange"> {
  readonly pods: Pick<PodReader, "read">;
  /** Why one of these objects does not count as ready. */
  readonly unreadyIn: (rows: readonly DesiredRow[]) => Unready | undefined;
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

/** Explains the waits for `keelson.dev/after`, and polls the nodes whose loss can end them. The core decides what waits. */
export class Dependencies {
  readonly #ports: DependenciesPorts;
  readonly #dependents: AddonIndex = new AddonIndex(
    (addon) => addon.source !== undefined && awaitedBy(addon).length + gatedIn(activeOf(addon).manifests).length > 0,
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
      const awaited = after.filter((name) => error === undefined && unreadyAddon(name) !== undefined);
      return why === undefined ? [] : { ...waiter, ...(awaited.length > 0 && { after: awaited }), why };
    });
    const before = this.reports;
    this.#setWaits(waits);
    if (waits.length < waiters.length || !equalJson(before, this.reports)) onChange();
  }

  #waiters(): readonly Waiter[] {
    const { view } = this.#ports;
    // Only this node's files know the line of an annotation, and what is wrong with it.
    const written = Map.groupBy(view.offered.rules.dependencies, ({ addon }) => addon);
    const all = [...this.#dependents.of(view.state)].flatMap(([name, addon]) =>
      this.#waitersIn(name, addon, written.get(name) ?? []),
    );
    // The status lists packages first.
    return [...all.filter(({ object }) => object === undefined), ...all.filter(({ object }) => object !== undefined)];
  }

  #waitersIn(addon: string, record: Addon, written: readonly Dependency[]): readonly Waiter[] {
    const { view } = this.#ports;
    const kind = view.choiceOf(addon)?.reason.kind;
    if (kind === "pinned" || kind === "rejected") return [];
    const objects = delayedIn(view, addon).map(([key, member]: readonly [string, Member]): Waiter => {
      const found = written.find(({ manifest }) => manifest?.digest === member.digest);
      const { after = member.after ?? [], origin = view.manifestOf(member)?.origin, error } = found ?? {};
      return { id: key, addon, object: parseRefKey(key), after, origin, error };
    });
    if (kind !== "dependency") return objects;
    const isInstalling = !isInstalled(activeOf(record));
    const own = written.filter(
      ({ manifest, isForInstall }) => manifest === undefined && (isInstalling || !isForInstall),
    );
    const { origin, error } = own.find((each) => each.error !== undefined) ?? own[0] ?? {};
    const after = own.length === 0 ? awaitedBy(record) : own.flatMap((each) => each.after);
    return [{ id: addon, addon, after, origin, error }, ...objects];
  }

  /** Explains the core's `isReady`. */
  #unreadyAddon(name: string): Unready | undefined {
    const { view, packages, unreadyIn } = this.#ports;
    if (isReady(view.situation, name)) return undefined;
    const because = (text: string, isTemporary = false): Unready => ({ reason: `${name} ${text}`, isTemporary });
    const subject = named(view.state, name);
    const { state, message } = packages.viewOf(name) ?? {};
    if (subject?.addon.source === undefined) return because("declares no object");
    if (state === "failed") return because(`has failed: ${message}`);
    if (subject.addon.source.error !== undefined) return because("has an error or an empty file");
    const reason = view.choiceOf(name)?.reason ?? { kind: "current" };
    if (reason.kind === "dependency" || delayedIn(view, name).length > 0)
      return because("waits for its own dependencies");
    const { stage, detail, clause = detail, ends } = explain(reason, { name, progress: message });
    // A pause is no obstacle to an add-on that runs its files already.
    const isNoObstacle =
      stage === "current" || stage === "unmanaged" || (stage === "paused" && runsItsFiles(view.situation, subject));
    if (!isNoObstacle)
      return because(stage === "failed" ? `has failed: ${detail}` : `is ${clause}`, ends !== "by-user");
    const rows = rowsOf(view, name);
    return unreadyIn(rows) ?? because(rows.some(hasDrifted) ? "has drifted" : "is not applied yet", true);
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
