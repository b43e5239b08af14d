// Puts each add-on's `Choice` into the words of the status. No decision reads the result. Pure.

import { describeRollback, isAbout } from "../config-maps/control.ts";
import type { SetView } from "../cycle/view.ts";
import { resumeCommand, userPinOf, whyStuck } from "../cycle/why.ts";
import {
  activeOf,
  awaitedBy,
  type Choice,
  isActive,
  isApplied,
  isRejected,
  type Named,
  owesHooks,
  pinOf,
  type Reason,
  type Situation,
  wantedOf,
} from "../decide/index.ts";
import type { PackageView } from "../desired/package-view.ts";
import { automaticPinOf, refusalOf } from "./control-reports.ts";
import { lagOf } from "./source-state.ts";
import type { Stage } from "./stage-names.ts";

/** Where an add-on is, and why. */
export interface AddonStage {
  readonly stage: Stage;
  readonly reason?: string | undefined;
  /** A change is being prepared or waits, and has not failed. */
  readonly isUnderWay?: boolean;
  /** Nothing blocks the version that is to run, but it has not reached all objects yet. */
  readonly isBehind?: boolean;
  /** Its files have an error, or they hide one of its objects. */
  readonly hasError?: boolean;
  /** The version of the files is not active, because it waits or has failed. */
  readonly isBlocked?: boolean;
  /** The revision that the active version comes from, unless that is the version of the files. */
  readonly revision?: number | undefined;
  /** The add-on has left the files, and these new ones wait for its objects. */
  readonly renamedTo?: readonly string[];
}

/** The stage of each add-on of the state, by name. */
export type Stages = ReadonlyMap<string, AddonStage>;

/** The parts of the controller that stages are read from. */
export interface StageParts {
  readonly cycle: SetView;
  readonly packages: { readonly views: readonly PackageView[]; errorOf(name: string): string | undefined };
}

/** One add-on, with what its stage is derived from. */
interface Subject extends Named {
  readonly view: SetView;
  readonly situation: Situation;
  readonly choice: Choice;
  /** What the package reports about a render or hook that is under way. */
  readonly progress: string | undefined;
  /** Why its render, its hook or one of its overrides has failed. */
  readonly failure: string | undefined;
}

/** The stage of an add-on that the state does not have. */
export const CURRENT: AddonStage = { stage: "current" };

const STAGES: { readonly [K in Reason["kind"]]: (subject: Subject) => AddonStage } = {
  "invalid-request": invalidRequest,
  "pin-expired": unusablePin,
  "pin-refused": unusablePin,
  paused,
  pinned,
  rejected: rolledBack,
  error: (subject) => failed(subject.failure ?? subject.addon.source?.error),
  dependency: (subject) => underWay(subject, "waiting", `waiting for ${awaitedBy(subject.addon).join(", ")}`),
  conflict: (subject) => underWay(subject, "waiting", whyStuck(subject.view, subject.name)),
  lagging: (subject) => underWay(subject, "rendering", whyStuck(subject.view, subject.name)),
  rendering: (subject) => underWay(subject, "rendering", subject.progress),
  "taking-over": (subject) => underWay(subject, "taking-over", subject.progress),
  hooks: (subject) => underWay(subject, "hooks", subject.progress ?? "waiting for its hooks"),
  unmanaged,
  current,
};

/** The stage of each add-on. */
export function stagesOf({ cycle: view, packages }: StageParts): Stages {
  const [{ situation }, lag] = [view, lagOf(view)];
  // The packages of a leader that lags are not the accepted ones.
  const views = new Map(lag === undefined ? packages.views.map((each) => [each.name, each]) : []);
  const stages = new Map<string, AddonStage>();
  for (const [name, addon] of view.state.addons) {
    const choice = view.choiceOf(name);
    if (choice === undefined) continue;
    const { state, message } = views.get(name) ?? {};
    const isStale = lag === undefined && view.source?.staleOverrides.has(name) === true;
    const error = state === "failed" ? message : addon.source && packages.errorOf(name);
    const failure = error ?? (isStale ? "one of its overrides has an error" : undefined);
    const subject = { name, addon, view, situation, choice, progress: message, failure };
    const own = withLag(subject, completed(subject, STAGES[choice.reason.kind](subject)), lag);
    stages.set(name, addon.source?.error === undefined ? own : { ...own, hasError: true });
  }
  for (const name of withoutState(view)) stages.set(name, failed(`it waits, because ${view.error}`));
  for (const [name, owner] of waitingRenames(view)) {
    const former = stages.get(owner) ?? CURRENT;
    stages.set(owner, { ...former, renamedTo: [...(former.renamedTo ?? []), name] });
  }
  return stages;
}

/** The add-ons that cannot go on with what is left of a damaged state. */
function withoutState({ damage, trusted, situation }: SetView): readonly string[] {
  if (damage === undefined) return [];
  const files = [...(situation.leader.files?.addons ?? [])];
  const needsRecord = ([name, { source, settings }]: (typeof files)[number]): boolean =>
    source.plain === undefined || settings.rollsBack || pinOf(situation, name) !== undefined;
  const lost = files.filter((each) => damage.addons.includes(each[0]) && needsRecord(each));
  return (trusted === undefined ? lost : files.filter(([name]) => !trusted.includes(name))).map(([name]) => name);
}

/** Each new add-on that waits for an object of one that has left the files. */
function waitingRenames(view: SetView): readonly (readonly [name: string, former: string])[] {
  return [...view.state.addons].flatMap(([name, { history }]) => {
    const reason = history.length === 0 ? view.choiceOf(name)?.reason : undefined;
    const isRename = reason?.kind === "conflict" && view.state.addons.get(reason.owner)?.source === undefined;
    return isRename ? [[name, reason.owner] as const] : [];
  });
}

/** Whether the add-on cannot be in sync until a user acts. */
export function hasFailed({ stage, hasError = false }: AddonStage): boolean {
  return hasError || stage === "failed" || stage === "rolled-back";
}

function withLag({ view, choice }: Subject, own: AddonStage, lag: string | undefined): AddonStage {
  if (lag === undefined || (own.stage !== "current" && choice.reason.kind !== "lagging")) return own;
  return { ...own, stage: "lagging", reason: lag, revision: view.state.revision || undefined };
}

/** Adds the fields that follow from whether the version of the files is active. */
function completed(subject: Subject, own: AddonStage): AddonStage {
  if (own.stage === "current" || own.revision !== undefined || hasItsFiles(subject)) return own;
  const isBlocked = own.stage === "failed" || own.isUnderWay === true;
  return { ...own, isBlocked, revision: subject.addon.history.at(-1)?.restores };
}

function hasItsFiles(subject: Subject): boolean {
  return isActive(subject.addon, wantedOf(subject.situation, subject));
}

function failed(reason: string | undefined): AddonStage {
  return { stage: "failed", reason };
}

function underWay({ failure }: Subject, stage: Stage, reason: string | undefined): AddonStage {
  return failure === undefined ? { stage, reason, isUnderWay: true } : failed(failure);
}

function current({ situation, addon, choice, failure, progress }: Subject): AddonStage {
  if (failure !== undefined) return failed(failure);
  if (choice.activation === undefined && isApplied(situation, addon)) return CURRENT;
  return { ...CURRENT, reason: progress, isBehind: true };
}

function invalidRequest({ view: { control }, name }: Subject): AddonStage {
  const entries = control.invalid.filter(({ kind }) => kind !== "other");
  const entry = entries.find((each) => isAbout(each, { kind: "addon", addon: name })) ?? entries[0];
  const reason = `the control entry ${entry?.message ?? "is invalid"}; the active version stays until you correct it or run keelson resume`;
  return { stage: "control-error", reason };
}

function unusablePin({ view, name }: Subject): AddonStage {
  const pin = userPinOf(view.control, name);
  const reason =
    pin &&
    `revision ${pin.revision} was pinned by ${pin.by}, but cannot be applied: ${refusalOf(view, pin, name)}; the active version stays until you run ${resumeCommand(pin)}`;
  return { stage: "control-error", reason };
}

function pinned({ view, situation, name, choice }: Subject): AddonStage {
  const pin = userPinOf(view.control, name);
  const reason = pin && `pinned: ${describeRollback(pin)}`;
  return { stage: "pinned", reason, revision: pinOf(situation, name), isBehind: choice.activation !== undefined };
}

/** A pause shows only if it keeps something from happening, or hides a pin. */
function paused(subject: Subject): AddonStage {
  const { view, situation, name, addon, failure } = subject;
  const reason = whyStuck(view, name);
  const [pin, revision] = [userPinOf(view.control, name), addon.history.at(-1)?.restores];
  if (pin !== undefined && revision === pin.revision)
    return { stage: "paused", reason: `paused, and pinned: ${describeRollback(pin)}`, revision };
  if (pin !== undefined) return { stage: "paused", reason, isUnderWay: true };
  if (isRejected(situation, subject)) return rolledBack(subject);
  if (hasItsFiles(subject) && !owesHooks(addon, activeOf(addon), "post"))
    return addon.settings.mode === "Unmanaged" ? unmanaged(subject) : current(subject);
  const error = failure ?? (addon.source?.plain === undefined ? addon.source?.error : undefined);
  return error === undefined ? { stage: "paused", reason, isUnderWay: true } : failed(error);
}

function rolledBack({ situation, name }: Subject): AddonStage {
  const revision = automaticPinOf(situation, name)?.revision;
  const advice = `fix its files or overrides, or retry without automatic rollback: keelson resume ${name}`;
  return { stage: "rolled-back", reason: `rolled back to revision ${revision}: ${advice}`, revision };
}

function unmanaged({ view, name, choice, progress }: Subject): AddonStage {
  const isLabelled = [...view.situation.cluster.labelledAs(name)].some(
    (key) => view.rowOf(key)?.decision.kind === "candidate",
  );
  if (choice.activation === undefined && progress === undefined && !isLabelled)
    return { stage: "unmanaged", reason: "unmanaged: you can remove its folder" };
  const reason = "waiting until its objects are orphaned: keep its folder, and end any pause";
  return { stage: "orphaning", reason, isUnderWay: true };
}
