// Turns the core's verdicts into the engine's findings. A confirmation then covers exactly the reasons that were shown.
import {
  FIX_FIRST,
  type Finding,
  type Found,
  HOOKS_FIRST,
  type Inventory,
  type LiveRecord,
  untilConfirmed,
  untilFixed,
  WAS_EMPTY,
} from "../../../engine/index.ts";
import { parseRefKey } from "../../../object/index.ts";
import {
  hasAcceptedFiles,
  type Item,
  isEmptied,
  isUsable,
  mustAccept,
  type Named,
  named,
  pinOf,
  pruneOf,
  type Situation,
  Survey,
  uninstallVerdict,
  type Verdict,
  verdictsOn,
} from "../core/index.ts";
import type { RemovalsPorts } from "./ports.ts";
import { isPackage, type Obstacle, obstaclesOf } from "./progress.ts";
import { type UnresolvedOf, unresolvedIn } from "./unresolved.ts";

/** The delay before a wait is checked again: for an apply in progress, and for anything that can take long. */
const SOON_MS = 100;
const LATER_MS = 1_000;
/** After this time, a user can confirm a prune that waits for a dependency, which may become ready only after that prune. */
const DEADLOCK_MS = 5 * 60_000;

const URGENCY: readonly Obstacle["state"][] = ["failed", "waiting", "soon"];
const UNPROTECTED = "it was held or about to be protected, and no confirmation has listed it";
const UNKNOWN = "it is in no inventory of this set, so Keelson has not seen its removal";

/** An object that the engine does not reconcile. */
interface Subject {
  readonly key: string;
  readonly item: Item | undefined;
  /** Undefined for a finished Job that its TTL has deleted. */
  readonly live: LiveRecord | undefined;
  readonly sinceMs: number;
  /** See `Finding.doubt`. */
  readonly doubt: "first" | "late";
}

/** An add-on that a deletion waits for, with the most urgent thing that it has yet to do. */
interface Awaited {
  readonly other: Named;
  readonly obstacle: Obstacle;
  readonly isFirm: boolean;
}

/** The findings for one situation. */
export class Findings {
  readonly situation: Situation;
  readonly #ports: RemovalsPorts;
  readonly #inventory: Inventory;
  readonly #survey: Survey;
  readonly #obstacles: Map<string, readonly Obstacle[]> = new Map();
  #unresolved: UnresolvedOf | undefined;

  constructor(ports: RemovalsPorts, inventory: Inventory) {
    [this.#ports, this.#inventory, this.situation] = [ports, inventory, ports.view.situation];
    this.#survey = new Survey(this.situation);
  }

  /** The life cycle's reasons not to delete the object with this key of the engine. */
  of(engineKey: string): readonly Finding[] {
    const { view, engine } = this.#ports;
    const [key, { sinceMs, isRemoved }] = [view.keyOf(engineKey), this.#inventory.of(engineKey)];
    const [item, live] = [this.situation.state.inventory.get(key), engine().object(engineKey)?.live];
    const subject = { key, item, live, sinceMs, doubt: isRemoved === true ? "late" : "first" } as const;
    const own =
      item !== undefined && item.removal === undefined ? this.#ofMember(subject, item) : this.#ofRemoved(subject);
    return [...this.#ofDocuments(engineKey, subject), ...own, ...this.#ofState(subject)];
  }

  #brief(rule: string): Finding {
    return { rule, effect: "wait", message: "", isFirm: true, untilMs: this.#ports.clock.monotonic() + SOON_MS };
  }

  /** Nothing is deleted unless the stored state is the newest, and the engine has followed it. */
  #ofState({ key, item, doubt }: Subject): readonly Finding[] {
    const [{ view }, { situation }] = [this.#ports, this];
    const stays = (message: string): Finding => ({
      rule: "doubtful-source",
      ...untilFixed(message),
      isFirm: true,
      doubt,
    });
    if (view.error !== undefined && !isUsable(situation)) return [stays(view.error)];
    if (!view.isLoaded || !view.isDeclared || mustAccept(situation)) return [{ ...this.#brief("just-left"), doubt }];
    if (isUsable(situation)) {
      const isAhead = situation.cluster.stampOn(key) !== undefined && pruneOf(situation, key)?.effect === "keep";
      return isAhead ? [stays("it was applied from files that could not be stored")] : [];
    }
    return item === undefined && isEmptied(situation) ? [] : [stays("no source has been accepted yet")];
  }

  #ofDocuments(engineKey: string, { item }: Subject): readonly Finding[] {
    const [{ view, engine }, { situation }] = [this.#ports, this];
    // A pinned add-on does not run its files, so their typos hide nothing.
    if (item !== undefined && pinOf(situation, item.addon) !== undefined) return [];
    this.#unresolved ??= unresolvedIn(hasAcceptedFiles(situation) ? view.source : undefined, engine().desired);
    const found = untilFixed(this.#unresolved(parseRefKey(engineKey), item));
    return found === undefined ? [] : [{ ...found, rule: "unresolved", doubt: "first" }];
  }

  /** The object is still a part of its add-on's active version. */
  #ofMember(subject: Subject, { addon, member }: Item): readonly Finding[] {
    const { situation } = this;
    const brief = { ...this.#brief("just-left"), doubt: "first" } as const;
    // A confirmation makes the leader accept the empty source. The deletion waits for that, so that delete hooks run.
    if (isEmptied(situation) && pinOf(situation, addon) === undefined)
      return [{ ...untilConfirmed(WAS_EMPTY), rule: "doubtful-source", doubt: "first" }, brief];
    if (member === undefined) return [this.#declared(subject, addon)];
    const error = situation.state.addons.get(addon)?.source?.error;
    if (member.isUnread !== true || error === undefined) return [brief];
    const taker = this.#survey.declarersOf(subject.key).find(({ name }) => name !== addon);
    return [
      { ...untilFixed(error), rule: "doubtful-source", doubt: "first" },
      ...(taker === undefined ? [] : [this.#declared(subject, taker.name)]),
      ...(situation.state.settled < situation.state.generation ? [brief] : []),
    ];
  }

  #ofRemoved(subject: Subject): readonly Finding[] {
    const verdicts = verdictsOn(this.#survey, subject.key);
    const isWait = ({ rule }: Verdict): boolean => rule === "change-incomplete" || rule === "package-not-rendered";
    const awaited = verdicts.filter(isWait).map((verdict) => this.#awaited(subject, verdict));
    // The Service goes first if another one is rejected for having its address. That upgrade cannot get healthy before.
    const isInTheWay = awaited.includes(undefined);
    const others = verdicts.filter((each) => !isWait(each) && !(isInTheWay && each.rule === "upgrade-not-healthy"));
    const waits = awaited.flatMap((each) => each ?? []).sort((a, b) => rankOf(a.obstacle) - rankOf(b.obstacle));
    const found = waits.map((each) => this.#waiting(subject, each));
    // One finding for each rule names the worst cause.
    const rules = new Set(found.map(({ rule }) => rule));
    return [
      ...found.filter(({ rule }) => rules.delete(rule)),
      ...others.flatMap((verdict) => this.#ofVerdict(subject, verdict) ?? []),
      ...(uninstallVerdict(this.situation, subject.key) === undefined ? [] : [this.#brief(HOOKS_FIRST)]),
    ];
  }

  /** Undefined if the add-on only waits for this object's deletion. */
  #awaited({ live }: Subject, { addon, effect }: Verdict): Awaited | undefined {
    const other = named(this.situation.state, addon);
    if (other === undefined) return undefined;
    const all = this.#obstaclesOf(other);
    const obstacle = all.find(({ takenAddress = "" }) => live?.addresses?.includes(takenAddress) !== true);
    const isFirm = effect === "keep" && live?.isProven === true && !this.#ports.view.isUnstored;
    return obstacle && { other, obstacle, isFirm };
  }

  #obstaclesOf(other: Named): readonly Obstacle[] {
    const found =
      this.#obstacles.get(other.name) ??
      (hasFileError(other)
        ? [{ state: "failed", reason: other.addon.source?.error ?? "" } as const]
        : obstaclesOf(this.#ports, other, this.#survey.isKnown(other)).toSorted((a, b) => rankOf(a) - rankOf(b)));
    this.#obstacles.set(other.name, found);
    return found;
  }

  #waiting({ item, sinceMs, doubt }: Subject, { other, obstacle, isFirm }: Awaited): Finding {
    const { state, reason, isDependency, isHook } = obstacle;
    const [{ name }, now] = [other, this.#ports.clock.monotonic()];
    if (hasFileError(other)) return { ...untilFixed(reason), rule: "doubtful-source", doubt, isFirm };
    const isKnown = this.#survey.isKnown(other);
    const base = isKnown ? { rule: "change-incomplete" } : { rule: "package-not-rendered", doubt };
    if (state === "soon") return { ...this.#brief(base.rule), ...base };
    if (state === "failed" && !isKnown) {
      const message = `it may belong to a package without a render: ${reason}`;
      const until = `package ${name} is applied and does not declare the object`;
      return { ...base, effect: "wait", isStuck: true, isFirm, message, until, remedy: FIX_FIRST };
    }
    if (state === "failed" && isHook === true && item?.addon === name)
      return { rule: "package-hold", effect: "wait", isStuck: true, message: reason, until: "the hook has succeeded" };
    const message = `it may be replaced by a change that is not complete: ${reason}`;
    const isStuck = state === "failed" || (isDependency === true && now - sinceMs > DEADLOCK_MS);
    const end = isStuck ? { isStuck } : { untilMs: now + LATER_MS, after: name };
    return { ...base, effect: "wait", isFirm, message, until: `the change of ${name} is applied`, ...end };
  }

  #ofVerdict(subject: Subject, { rule, addon = "", suspect }: Verdict): Finding | undefined {
    if (suspect !== undefined) return { ...untilFixed(suspect), rule, doubt: subject.doubt };
    if (rule === "delayed") return this.#declared(subject, addon);
    if (rule === "just-left") return { ...this.#brief(rule), doubt: subject.doubt };
    // If the live object is `EnsureExists`, the engine ignores it. Otherwise that mode has not reached the cluster.
    if (rule === "ensure-exists" || rule === "not-confirmed") return this.#unconfirmed(subject);
    const found = this.#found(subject, rule, addon);
    return found && { ...found, rule };
  }

  #found({ key, item, doubt }: Subject, rule: string, addon: string): Found | undefined {
    switch (rule) {
      case "paused":
        return { effect: "wait", isStuck: true, isFirm: true, message: "it is paused", until: "the pause ends" };
      case "unmanaged":
        return { effect: "orphan", message: `package ${addon} is Unmanaged` };
      case "doubtful-source":
        return { ...untilConfirmed(describeDoubt(this.situation)), doubt };
      case "package-hold":
        return { effect: "confirm", message: `package ${addon} omits it since the cluster's version or APIs changed` };
      case "rollback-data": {
        const entry = named(this.situation.state, item?.addon)?.addon.history.at(-1);
        const what = entry?.automatic === undefined ? "a rollback" : "an automatic rollback";
        return { effect: "confirm", isLeftOver: true, message: `${what} deletes no ${parseRefKey(key).kind}` };
      }
      default:
        return this.#unhealthy(addon);
    }
  }

  #unhealthy(addon: string): Found | undefined {
    const { waitOf, isPlan, clock } = this.#ports;
    if (isPlan) return undefined;
    const { reason: message = `the upgrade of ${addon} is not healthy yet`, isConfirmable: isStuck } =
      waitOf(addon) ?? {};
    return { effect: "wait", message, isStuck, until: "the upgrade is healthy", untilMs: clock.monotonic() + LATER_MS };
  }

  /** The rule `unproven` decides about the objects of another addon manager, and a live mark speaks for itself. */
  #unconfirmed({ item, live, doubt }: Subject): Finding | undefined {
    if (live?.isProven !== true || live.isPruneDisabled) return undefined;
    const { situation } = this;
    if (item === undefined && this.#ports.view.isUnstored)
      return situation.state.doubt && { ...untilConfirmed(describeDoubt(situation)), rule: "doubtful-source", doubt };
    return { rule: "not-confirmed", effect: "confirm", message: item === undefined ? UNKNOWN : UNPROTECTED };
  }

  #declared({ item }: Subject, declarer: string): Finding {
    const kept = { rule: "delayed", effect: "keep", doubt: "first" } as const;
    const { kind } = this.#ports.view.choiceOf(declarer)?.reason ?? {};
    if (item?.addon === declarer && (kind === "pinned" || kind === "rejected")) {
      const message = "its add-on is rolled back, and the undone change did not create it";
      return { ...kept, message, until: "another version of its add-on is applied" };
    }
    const isDelayed = kind === "dependency" || (kind === "current" && item?.addon === declarer);
    if (isDelayed) return { ...kept, message: "its new version waits for a dependency (keelson.dev/after)" };
    return { ...kept, message: `${declarer} declares it, in a version that is not active` };
  }
}

function rankOf({ state }: Obstacle): number {
  return URGENCY.indexOf(state);
}

/** The error of a plain add-on says which file to fix. */
function hasFileError(subject: Named): boolean {
  return subject.addon.source?.error !== undefined && !isPackage(subject);
}

function describeDoubt(situation: Situation): string {
  const { doubt, source } = situation.state;
  if (isEmptied(situation) || doubt?.cause !== "other source") return WAS_EMPTY;
  return `it may have been applied from another source (path, --source or default namespace), and ${source} does not declare it`;
}
