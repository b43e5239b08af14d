// The effects of an action are the plan with it, less the plan without it. Pure.
import { addonAt, covers, type HeldReport, type Place, type StatusReport } from "../../../addons/index.ts";
import { describeRef, type ObjectRef, refKey } from "../../../kubernetes/object/index.ts";
import type { FieldChange, PlanReport, StepReport } from "../reports.ts";

/** What an action does to one object. `hold` is a deletion that needs a confirmation. */
export interface Effect extends Place {
  readonly action: "create" | "apply" | "recreate" | "delete" | "release" | "hold" | "keep";
  readonly object: ObjectRef;
  readonly addon?: string | undefined;
  /** What a user should know beyond the action, such as that Pods restart, or what a deletion waits for. */
  readonly note?: string;
  /** The plan's reason for the step. */
  readonly reason?: string;
  readonly diff: readonly FieldChange[];
}

/** What an action does. */
export interface Effects {
  readonly steps: readonly Effect[];
  /** Hooks, replaced values, held changes, errors and the plan's own warnings. */
  readonly warnings: readonly string[];
}

/** What the leader has reported, and the add-on that the action names. */
interface Context {
  readonly status: StatusReport | undefined;
  readonly addon: string | undefined;
}

/** Whether the object is gone afterwards, also if a new one takes its place. */
export function deletes({ action }: Pick<Effect, "action">): boolean {
  return action === "delete" || action === "recreate";
}

/** The steps and warnings that `after` has and `before` lacks, and those that the action can set free. */
export function effectsOf(before: PlanReport, after: PlanReport, { status, addon }: Context): Effects {
  // The reason tells two waits of a deletion apart: the action may replace a lasting wait by a short one.
  const isNew = lacking(before.steps, (step) => [
    refKey(step.object),
    step.action === "wait" ? step.reason : step.action,
    step.digest,
  ]);
  const own = after.steps.filter(isNew);
  const touched = new Set([addon, ...own.map((step) => step.addon)]);
  const written = new Set(own.map(({ object }) => refKey(object)));
  const freed = waitingFor(touched, status, after);
  const waits = new Map(waitingPrunes(after.held).map((wait) => [refKey(wait.object), wait]));
  const steps = after.steps.flatMap((step) => {
    const wait = waits.get(refKey(step.object));
    const effects = wait === undefined ? effectsOfStep(step) : [{ ...wait.effect, addon: step.addon }];
    if (isNew(step) || freed.has(step.addon) || wait?.about.some((key) => written.has(key))) return effects;
    // A plan cannot tell when a wait ends, so a pending deletion of a changed add-on may be the action's doing.
    return touched.has(step.addon) ? effects.filter(deletes) : [];
  });
  const isNewPackage = lacking(before.packages, ({ name, action, input, failed, paused }) => [
    name,
    action,
    input,
    failed,
    paused,
  ]);
  const packages = (after.packages ?? []).filter((each) => isNewPackage(each) || freed.has(each.name));
  const isOwn = (name: string | undefined): boolean => name !== undefined && (name === addon || freed.has(name));
  const isNewWarning = lacking(before.warnings, (each) => [each.addon, each.message]);
  const isNewProblem = lacking(before.problems, ({ file, line }) => [file, line]);
  const warnings = [
    ...packages.flatMap((each) => describePackage(each, awaitedBy(after, each.name))),
    ...(after.warnings ?? []).flatMap((each) =>
      isNewWarning(each) || isOwn(each.addon) ? `${each.addon}: ${each.message}` : [],
    ),
    ...after.problems.flatMap((each) =>
      each.file !== "" && (isNewProblem(each) || isOwn(addonOfFileIn(status, each.file)))
        ? `${each.file}: ${each.message}`
        : [],
    ),
  ];
  return { steps, warnings };
}

/** A deletion that needs no confirmation, but waits for a condition. `about` has the keys of the objects in that condition. */
interface WaitingPrune {
  readonly object: ObjectRef;
  readonly about: readonly string[];
  readonly effect: Effect;
}

/** The prunes that only wait, for example until no Pod template mounts the object. */
export function waitingPrunes({ objects, waiting = [], findings = [] }: HeldReport): readonly WaitingPrune[] {
  return [...objects, ...waiting].flatMap(({ object, addon, findings: places = [] }) => {
    const own = places.flatMap((at) => findings[at] ?? []);
    if (own.length === 0 || own.some(({ effect, hidden }) => effect !== "wait" || hidden)) return [];
    const conditions = [...new Set(own.flatMap(({ until }) => until ?? []))].join(" and ") || "its wait ends";
    const note = `${describeRef(object)} will be deleted when ${conditions}.`;
    const effect = { action: "delete", object, addon, note, diff: [] } as const;
    return { object, about: own.flatMap(({ about }) => about ?? []), effect };
  });
}

/** Returns a test for whether `earlier` lacks an item with the same identity. */
function lacking<T>(earlier: readonly T[] = [], identityOf: (item: T) => unknown): (item: T) => boolean {
  const known = new Set(earlier.map((item) => JSON.stringify(identityOf(item))));
  return (item) => !known.has(JSON.stringify(identityOf(item)));
}

/**
 * The add-ons that wait for one of the `touched` add-ons, directly or through others. A plan assumes that every add-on
 * becomes ready, so both plans have their steps, although only the action may let them happen.
 */
function waitingFor(
  touched: ReadonlySet<string | undefined>,
  status: StatusReport | undefined,
  plan: PlanReport,
): ReadonlySet<string | undefined> {
  // The status lists only the first dependencies, but has the stage of every add-on.
  const waiting = new Set(status?.addons?.flatMap(({ name, stage }) => (stage === "waiting" ? name : [])));
  const waits = [
    ...(status?.dependencies ?? []),
    ...(status?.objects ?? []),
    ...plan.steps.filter(({ addon = "" }) => waiting.has(addon)),
  ];
  const found = new Set<string | undefined>();
  const awaited = new Set(touched);
  for (const name of awaited)
    for (const { addon, after = [] } of waits) {
      if (name === undefined || addon === name || ![after].flat().includes(name)) continue;
      found.add(addon);
      awaited.add(addon);
    }
  return found;
}

/** The step itself, and the claims that the StatefulSet controller deletes because of it. */
function effectsOfStep(step: StepReport): readonly Effect[] {
  const { object, addon, diff, file, line = 0, takes = [], deletesClaims = [] } = step;
  const isDelayed = step.action === "wait" || step.action === "hold";
  const note = [
    ...conditionOf(step.after),
    ...(isDelayed ? [`It ${step.action === "hold" ? "is held" : "waits"}: ${step.reason}.`] : []),
    ...(step.recreates ? ["It is deleted and created again."] : []),
    ...(step.restarts ? ["Its Pods restart."] : []),
    ...sentence(
      "It takes along",
      takes.map(({ count, kind }) => `${count} ${kind}`),
    ),
  ].join(" ");
  const words = { ...(note !== "" && { note }), ...(!isDelayed && { reason: step.reason }) };
  const scaled = { action: "delete", addon, note: `${describeRef(object)} is scaled down.`, diff: [] } as const;
  return [
    { action: actionOf(step), object, addon, diff, ...words, ...(file !== undefined && { file, line }) },
    ...deletesClaims.map((claim) => ({ ...scaled, object: claim })),
  ];
}

/** A preview does not predict which add-ons become ready. */
function conditionOf(awaited: readonly string[] = []): readonly string[] {
  return awaited.length === 0
    ? []
    : [`Only once ${awaited.join(", ")} ${awaited.length === 1 ? "is" : "are"} in sync and ready.`];
}

function awaitedBy({ steps }: PlanReport, name: string): readonly string[] {
  return [...new Set(steps.flatMap(({ addon, after = [] }) => (addon === name ? after : [])))];
}

function actionOf({ action, uid, recreates }: StepReport): Effect["action"] {
  if (recreates) return "recreate";
  if (action === "ensure") return "apply";
  // An object that exists and waits is deleted once its condition is met, without a confirmation.
  if (action === "wait") return uid === undefined ? "create" : "delete";
  return action;
}

const PACKAGE_ACTIONS = { install: "installed", upgrade: "upgraded", migrate: "taken over", uninstall: "uninstalled" };

function describePackage(
  plan: NonNullable<PlanReport["packages"]>[number],
  awaited: readonly string[],
): readonly string[] {
  const { name, action, hooks, replaced = [], dropped = [], failed, paused } = plan;
  if (failed || paused) return [];
  return [
    [`Package ${name} is ${PACKAGE_ACTIONS[action]}.`, ...conditionOf(awaited)].join(" "),
    ...sentence(`These hooks of ${name} run`, hooks),
    ...sentence(`These generated values of ${name} are replaced`, replaced),
    ...sentence(`These objects of ${name} are pruned afterwards`, dropped),
  ];
}

/** `LEAD: a, b.`, or nothing for an empty list. */
export function sentence(lead: string, items: readonly string[] = []): readonly string[] {
  return items.length === 0 ? [] : [`${lead}: ${items.join(", ")}.`];
}

/** What keeps a plan from seeing everything, such as a source or a kind that cannot be read. */
export function gapOf({ problems }: PlanReport): string | undefined {
  return problems.find(({ file }) => file === "")?.message;
}

/** The add-on of a file. Only the status knows which folders are packages. */
export function addonOfFileIn(status: StatusReport | undefined, file: string): string {
  const packages = (status?.addons ?? []).flatMap(({ name, kind, path: folder }) =>
    kind === "package" && folder !== undefined ? { name, folder } : [],
  );
  return addonAt(file, packages);
}

/** Names the pauses that cover one of these objects. `outlook` follows the pause's end in the sentence. */
export function pauseWarnings(
  status: StatusReport | undefined,
  objects: readonly Partial<Pick<Effect, "object" | "file" | "addon">>[],
  outlook: string,
): readonly string[] {
  const names = objects.map(({ object, file, addon }) => ({ key: object && refKey(object), file, addon }));
  return (status?.pauses ?? []).flatMap(({ addon, file, object, until }) => {
    const target = { addon, file, key: object && refKey(object) };
    const name = object === undefined ? (addon ?? file) : describeRef(object);
    return names.some((each) => covers(target, each)) ? `${name} is paused until ${until}, and ${outlook}.` : [];
  });
}
