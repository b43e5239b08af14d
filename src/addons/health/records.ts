import { activeOf, type Entry, isInstalled, type Named, type State } from "../decide/index.ts";
import type { SavedHealth } from "../state/config-maps/saved-health.ts";
import type { PodSubject, Subject } from "../state/config-maps/saved-watches.ts";
import { forEarlierLeaders } from "../state/migration/index.ts";
import { savedPhase } from "./judge/phases.ts";
import type { VersionRecord } from "./judge/record.ts";
import { withUpgrade } from "./judge/rollback.ts";
import { isPodSubject } from "./judge/subjects.ts";
import type { FactsReader } from "./readers/facts-reader.ts";
import type { HealthPorts } from "./readers/ports.ts";
import type { UpgradeFacts } from "./readers/upgrade-facts.ts";
import { subjectsOf } from "./readers/version-subjects.ts";

/** The dependencies of {@link Records}. */
export interface RecordsPorts extends Pick<HealthPorts, "view" | "clock" | "onChange"> {
  readonly facts: Pick<UpgradeFacts, "limitOf" | "watchMsOf">;
  readonly reader: FactsReader;
}

/** Keeps the judge's records: it begins one for each new version, and saves them for the next leader. */
export class Records {
  readonly #ports: RecordsPorts;
  #records: Map<string, VersionRecord> = new Map();
  /** See `SavedWatches`. Undefined until a state is known. */
  #judged: { readonly revision: number; readonly addons: ReadonlySet<string> } | undefined;
  #followed: State["addons"] | undefined;
  /** The saved upgrades of versions that had no record, until {@link follow} knows their revisions. */
  #upgrades: SavedHealth["upgrades"];
  /** By add-on: the reads of the Pods that are about to be replaced. */
  readonly #earlierPods: Map<string, Promise<unknown>> = new Map();

  constructor(ports: RecordsPorts) {
    this.#ports = ports;
  }

  /** By add-on. A version that has passed has a record only while the judge has something to remember. */
  get all(): ReadonlyMap<string, VersionRecord> {
    return this.#records;
  }

  get saved(): Pick<SavedHealth, "verdicts" | "upgrades"> {
    const { facts } = this.#ports;
    const all = [...this.#records.values()];
    const upgrades = this.#upgrades ?? all.flatMap(({ addon, upgrade }) => (upgrade ? { addon, ...upgrade } : []));
    const watches = all.filter(isWatch).map(({ addon, revision, phase, subjects, reboots }) => ({
      ...{ addon, revision, subjects, reboots },
      phase: savedPhase(phase, facts.watchMsOf(addon)),
    }));
    const { revision, addons = [] } = this.#judged ?? {};
    return {
      upgrades: upgrades.length === 0 ? undefined : upgrades,
      verdicts: revision === undefined ? undefined : forEarlierLeaders({ revision, addons: [...addons], watches }),
    };
  }

  /** Call when a leadership term begins. */
  restore({ verdicts, upgrades }: SavedHealth = {}): void {
    this.#records = new Map(verdicts?.watches.map((watch) => [watch.addon, watch]));
    this.#judged = verdicts && { revision: verdicts.revision, addons: new Set(verdicts.addons) };
    this.#upgrades = upgrades;
    this.#followed = undefined;
  }

  /** The record of an add-on's active version. Undefined if it has no version. */
  of(addon: string): VersionRecord | undefined {
    const revision = this.#ports.view.state.addons.get(addon)?.history.at(-1)?.revision;
    const known = this.#records.get(addon);
    if (revision === undefined || known?.revision === revision) return revision === undefined ? undefined : known;
    return { addon, revision, phase: { kind: "passed" }, subjects: [] };
  }

  set(record: VersionRecord): void {
    const { addon, upgrade, timer, successor } = record;
    if (isWatch(record) || (upgrade ?? timer ?? successor) !== undefined) this.#records.set(addon, record);
    else this.#records.delete(addon);
  }

  /** Whether the Pods that an add-on's version replaces are still being read. */
  earlierPodsOf(addon: string): Promise<unknown> | undefined {
    return this.#earlierPods.get(addon);
  }

  /** Begins a record for each new version of the state. Returns whether there are any. Call it before the engine gets them. */
  follow(before: State): boolean {
    const { view } = this.#ports;
    const { addons, revision } = view.state;
    if (!view.isLoaded || addons === this.#followed) return false;
    const judged = this.#judged ?? { revision: before.revision, addons: before.addons };
    const isNew = (name: string, entry: Entry): boolean =>
      entry.revision > judged.revision || (entry.revision === judged.revision && !judged.addons.has(name));
    const earlier = this.#byOwner();
    const upgrades = new Map(this.#upgrades?.map(({ addon, ...upgrade }) => [addon, upgrade]));
    const newest = new Set<string>();
    let hasBegun = false;
    this.#records = new Map();
    for (const [name, addon] of addons) {
      const active = addon.history.at(-1);
      if (active?.revision === revision) newest.add(name);
      if (active === undefined || !isInstalled(active.version)) continue;
      const upgrade = upgrades.get(name);
      const found = earlier.get(name) ?? (upgrade && this.of(name));
      const known = found && upgrade ? { ...found, upgrade } : found;
      const previous = addon.history.findLast((entry) => !isNew(name, entry));
      const record = previous === active ? known : this.#begin({ name, addon }, { previous, known, before });
      if (record?.revision === active.revision) this.#records.set(name, record);
      hasBegun ||= record !== undefined && record !== known;
    }
    this.#judged = { revision, addons: newest };
    this.#upgrades = undefined;
    this.#followed = addons;
    return hasBegun;
  }

  /** Undefined if the version has nothing to prove. */
  #begin(
    subject: Named,
    { previous, known, before }: { previous: Entry | undefined; known: VersionRecord | undefined; before: State },
  ): VersionRecord | undefined {
    const { view, clock, facts, reader } = this.#ports;
    const { name, addon } = subject;
    const { subjects: open = [], reboots, upgrade } = known ?? {};
    const inventory = before === view.state ? new Map() : before.inventory;
    const subjects = subjectsOf(view, { ...subject, previous, inventory, open, now: clock.now() });
    if (subjects.length === 0 && facts.limitOf(name) === 0) return undefined;
    const isInherited = ({ kind, key }: Subject): boolean =>
      open.some((each) => each.kind === kind && each.key === key);
    for (const each of subjects.filter(isPodSubject))
      if (!open.includes(each) && (each.kind === "config" || !(each.isNew || isInherited(each))))
        this.#noteEarlierPods(name, each);
    const revision = addon.history.at(-1)?.revision ?? 0;
    const record: VersionRecord = { addon: name, revision, phase: { kind: "rolling-out" }, subjects, reboots, upgrade };
    // The next look comes too late if the upgrade takes down the leader's node.
    return facts.limitOf(name) === 0 ? record : withUpgrade(record, reader.factsOf(name));
  }

  /** The write does not wait for this read. The controller needs longer to replace a Pod. */
  #noteEarlierPods(addon: string, subject: PodSubject): void {
    const isIt = ({ kind, key }: Subject): boolean => kind === subject.kind && key === subject.key;
    const read = this.#ports.reader.readEarlierPods(addon, subject).then((found) => {
      const record = this.#records.get(addon);
      if (record === undefined) return;
      const subjects = record.subjects.map((each) => (isIt(each) ? Object.assign({}, each, found) : each));
      this.#records.set(addon, { ...record, subjects });
    });
    const all = Promise.allSettled([this.#earlierPods.get(addon), read]).then(() => {
      if (this.#earlierPods.get(addon) === all) this.#earlierPods.delete(addon);
      this.#ports.onChange();
    });
    this.#earlierPods.set(addon, all);
  }

  /** The records by their add-on. A renamed add-on keeps its record. */
  #byOwner(): ReadonlyMap<string, VersionRecord> {
    const { addons, inventory } = this.#ports.view.state;
    const moved = [...this.#records.values()].flatMap((record) => {
      const stored = addons.get(record.addon);
      if (stored !== undefined && isInstalled(activeOf(stored))) return [];
      const [first] = record.subjects;
      const addon = first && inventory.get(first.kind === "config" ? first.config : first.key)?.addon;
      return addon === undefined ? [] : [[addon, { ...record, addon }] as const];
    });
    return moved.length === 0 ? this.#records : new Map([...moved, ...this.#records]);
  }
}

/** Whether the version has yet to pass, or has a CronJob that has yet to run. */
export function isWatch({ phase, subjects }: VersionRecord): boolean {
  return phase.kind !== "passed" || subjects.length > 0;
}
