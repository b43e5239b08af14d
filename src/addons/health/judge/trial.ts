// An add-on's trial: its DaemonSets get their nodes together, and pass together. `trial-step.ts` has the steps of each one.
import { describeRef, parseRefKey } from "../../../kubernetes/object/index.ts";
import type { NodeFacts } from "../../../kubernetes/readiness/index.ts";
import { type Ruling, type Trial, UNKNOWN_TEMPLATE } from "../../decide/index.ts";
import type { VerdictReport, VersionFinding } from "../../explain/index.ts";
import type { Candidates, Facts, ObjectFacts, TrialFacts } from "./facts.ts";
import type { Action, Judgement, VersionRecord } from "./record.ts";
import { isEmptied } from "./subjects.ts";
import { chooseNode } from "./trial-node.ts";
import { failed, nextStep, type TrialStep, timeLeft, waiting, withPause } from "./trial-step.ts";

/** A node or a test Pod can change while the DaemonSet's Pods do not. */
const EVERY_MS = { testing: 500, otherwise: 3_000 } as const;
const SIBLING_FAILED = "another DaemonSet of the add-on has failed its trial";
const NOT_APPLIED = "its new template is not applied yet";

/** One step of all of an add-on's trials. */
export interface TrialSteps extends NonNullable<Judgement["trial"]> {
  readonly trials: readonly Trial[];
  readonly actions: readonly Action[];
  /** The time so far does not count against the version. */
  readonly isExcused: boolean;
  readonly dueInMs: number;
}

/** Whether two records are of the same trial. */
export function isSameTrial(a: Trial, b: Trial): boolean {
  return a.key === b.key && a.revision === b.revision && a.generation === b.generation;
}

function trialsOf({ trials = [] }: VersionRecord, { stored }: TrialFacts): readonly Trial[] {
  return stored.map((each) => trials.find((own) => isSameTrial(own, each)) ?? each);
}

/** @param isOverdue whether the version's timer has expired */
export function stepTrials(record: VersionRecord, facts: Facts, isOverdue: boolean): TrialSteps | undefined {
  const given = facts.trial;
  if (given === undefined) return undefined;
  const all = trialsOf(record, given).map((trial) =>
    isOpen(trial) ? withPause(trial, given.isPaused, facts.now) : trial,
  );
  const steps = stepsOf(all, { record, facts, given, isOverdue });
  const havePassed = steps.every(({ trial, isOver }) => isOver === true || trial.hasPassed === true);
  const actions = steps.flatMap(({ action }) => action ?? []);
  const isTesting = actions.some(({ kind }) => kind === "test-network");
  return {
    trials: steps.map(({ trial }) => (havePassed ? { ...trial, hasPassed: true } : trial)),
    doing: new Map(steps.map(({ trial, doing }) => [trial.key, havePassed ? "it has passed" : doing])),
    actions,
    isExcused: steps.some(({ isExcused }) => isExcused),
    isMoving: all.some(isOpen) && !steps.some(({ isWaiting }) => isWaiting),
    dueInMs: steps.some(({ trial }) => isOpen(trial)) ? EVERY_MS[isTesting ? "testing" : "otherwise"] : Infinity,
  };
}

/** Whether a trial has neither passed nor failed. */
export function isOpen({ failure, hasPassed }: Trial): boolean {
  return failure === undefined && hasPassed !== true;
}

interface Context {
  readonly record: VersionRecord;
  readonly facts: Facts;
  readonly given: TrialFacts;
  readonly isOverdue: boolean;
}

function stepsOf(all: readonly Trial[], context: Context): readonly TrialStep[] {
  const { record, facts, given } = context;
  const each = (step: (trial: Trial) => TrialStep): readonly TrialStep[] =>
    all.map((trial) => (isOpen(trial) ? step(trial) : { trial, doing: trial.failure?.reason ?? "it has passed" }));
  const open = all.filter(isOpen);
  if (all.some(({ failure }) => failure !== undefined)) return each((trial) => waiting(trial, SIBLING_FAILED));
  const obstacle = given.isPaused ? "it is paused" : open.map((trial) => obstacleOf(trial, context)).find(Boolean);
  if (obstacle !== undefined) return each((trial) => waiting(trial, obstacle));
  const emptied = open.find(({ key }) => isEmptied(key, record, facts));
  if (emptied !== undefined)
    return each((trial) =>
      trial === emptied ? failed(trial, "it no longer matches any node", facts.now) : waiting(trial, SIBLING_FAILED),
    );
  if (open.some(({ place }) => place === undefined)) return placed(all, context);
  // No failover may delete a second Pod.
  const isStored = (trial: Trial): boolean =>
    given.stored.some((stored) => isSameTrial(stored, trial) && stored.place?.node === trial.place?.node);
  if (!open.every(isStored)) return each((trial) => waiting(trial, "its node is being stored"));
  return each((trial) =>
    nextStep(trial, { ...context, group: all.filter(({ place }) => place?.node === trial.place?.node) }),
  );
}

/** Why no step is possible. The DaemonSet must be as declared, and its controller must have seen that. */
function obstacleOf({ key }: Trial, { facts, given }: Context): string | undefined {
  const object = facts.objectOf(key);
  const error = given.error ?? object?.unread?.why;
  if (error !== undefined) return `it cannot go on: ${error}`;
  if (object?.isApplied !== true || !object.isInSync || object.counts === undefined) return NOT_APPLIED;
  return object.pods === undefined ? "its Pods are being read" : undefined;
}

/** Gives each trial a node. */
function placed(all: readonly Trial[], { facts, given: { candidates, isTaken } }: Context): readonly TrialStep[] {
  const steps: TrialStep[] = [];
  const lacksNode = (trial: Trial): boolean => isOpen(trial) && trial.place === undefined;
  for (const [at, trial] of all.entries()) {
    const object = facts.objectOf(trial.key);
    const nodes = new Set([...steps.map((step) => step.trial), ...all].flatMap(({ place }) => place?.node ?? []));
    const later = all.slice(at + 1).filter(lacksNode);
    const unplaced = later.flatMap(({ key }) => facts.objectOf(key) ?? []).filter(({ counts }) => counts?.wanted !== 0);
    if (!lacksNode(trial) || object === undefined)
      steps.push(waiting(trial, "the add-on's other DaemonSets get their nodes"));
    else if (candidates === undefined) steps.push(waiting(trial, "the nodes are being read"));
    else
      steps.push(
        withPlace(trial, object, {
          node: chooseNode(
            object,
            { unplaced, nodes, isResumed: trial.from === UNKNOWN_TEMPLATE },
            { ...candidates, isTaken },
          ),
          candidates,
        }),
      );
  }
  return steps;
}

function withPlace(
  trial: Trial,
  { counts }: ObjectFacts,
  { node, candidates }: { readonly node: NodeFacts | undefined; readonly candidates: Candidates },
): TrialStep {
  // A DaemonSet that runs nowhere has no rollout to hold back.
  if (counts?.wanted === 0) return { trial: { ...trial, hasPassed: true }, doing: "it has passed" };
  if (node === undefined) return waiting(trial, "no node that has one of its Pods would get a new one");
  const place = {
    node: node.name,
    ...(node.isCordoned && { wasCordoned: true as const }),
    ...(candidates.broken.has(node.name) && { wasBroken: true as const }),
  };
  return waiting({ ...trial, place }, "its node is being stored");
}

/** Set if a trial has failed, and nothing speaks against a rollback. */
export function trialRollbackOf({ trials = [] }: VersionRecord, facts: Facts): Ruling["rollback"] {
  const { key = "", place, failure } = trials.find((trial) => trial.failure !== undefined) ?? {};
  if (failure === undefined || facts.trial === undefined || facts.trial.refusal !== undefined) return undefined;
  const subject = `${describeRef(parseRefKey(key))}${place === undefined ? "" : ` on node ${place.node}`}`;
  return { failure: { ...failure, reason: `the trial of ${subject} has failed: ${failure.reason}` }, to: "healthy" };
}

/** The verdict on a version that is on trial. `doing` is from the last judgement. */
export function trialVerdictOf(
  record: VersionRecord,
  facts: Facts,
  doing: ReadonlyMap<string, string> | undefined,
): Pick<VerdictReport, "verdict" | "findings"> | undefined {
  const given = facts.trial;
  const all = given === undefined ? [] : trialsOf(record, given);
  if (given === undefined || all.length === 0) return undefined;
  const { refusal } = given;
  const failures = all.flatMap(({ key, place, failure }): VersionFinding | [] =>
    failure === undefined || refusal === undefined
      ? []
      : { kind: "trial-failed", object: parseRefKey(key), node: place?.node, message: failure.reason, refusal },
  );
  if (failures.length > 0) return { verdict: "failed", findings: failures };
  const findings = all.map((trial): VersionFinding => {
    const { key, place } = trial;
    return {
      kind: "trial",
      object: parseRefKey(key),
      node: place?.node,
      leftMs: timeLeft(trial, { now: facts.now, lastsMs: given.lastsMsOf(key) }),
      doing: doing?.get(key) ?? NOT_APPLIED,
      untested: place?.untested,
      noTraffic: place?.noTraffic,
    };
  });
  return { verdict: "unproven", findings };
}
