import { DATA_WARNINGS } from "../../../addons/index.ts";
import { escapeControls } from "../../../base/log/index.ts";
import { abridged, describeRef, holdsData, type ObjectRef } from "../../../kubernetes/object/index.ts";
import type { PlanReport, StepReport } from "../../operations/index.ts";
import { countOf, formatSummary } from "../terminal/table.ts";
import { append, type PlanGroup } from "./plan-groups.ts";
import type { Paint } from "./report.ts";

const ACTIONS: readonly string[] = [
  "create",
  "ensure",
  "apply",
  "delete",
  "release",
  "hold",
  "keep",
  "wait",
  "unchanged",
];
/**
 * Maximum length of each list (restarts, deletions and so on) in an add-on's summary. Applies only if the full plan is
 * printed after the summary.
 */
const MAX_LINES = 5;
const NAMES_PER_LINE = 8;
const RENEWALS = {
  subject: "its subject changes",
  hosts: "its hosts change",
  lifetime: "its lifetime changes",
  "key type": "its key type changes",
  signer: "its signer changes",
  age: "half of its life is over",
} as const;

const VALUE_VERBS = { added: "sets", changed: "changes", removed: "removes" } as const;

/**
 * Summarizes the effect of each add-on's changes on the cluster.
 *
 * @param isComplete if true, no list is shortened, because the user may see only this summary and not the full plan
 */
export function printPlanSummary(groups: readonly PlanGroup[], paint: Paint, isComplete = false): string {
  if (!isComplete && groups.every(({ addon }) => addon === undefined)) return "";
  return groups.map((group) => printGroup(group, paint, isComplete)).join("");
}

function printGroup(group: PlanGroup, paint: Paint, isComplete: boolean): string {
  const { addon, chart, steps } = group;
  const objects = (verb: string, selected: readonly StepReport[]): readonly string[] =>
    listed(
      selected.map(({ object }) => object),
      `${verb} `,
      isComplete,
    );
  const some = (texts: readonly string[]): readonly string[] => (isComplete ? texts : firstOf(texts));
  const awaited = new Set(steps.flatMap(({ after }) => after?.join(", ") ?? []));
  const lines = (texts: readonly string[], colour: (text: string) => string = String): readonly string[] =>
    texts.map((text) => `    ${colour(escapeControls(text))}\n`);
  const replaced = chart?.replaced ?? [];
  const restarting = steps.filter(({ restarts }) => restarts);
  const recreated = steps.filter(({ recreates }) => recreates);
  const deleted = steps.filter(({ action }) => action === "delete");
  return [
    `${paint.strong(escapeControls(describeGroup(group)))}\n`,
    ...lines(
      chart?.versionStep === "skips-minor" ? ["skips a minor version: check that the chart supports that"] : [],
      paint.warned,
    ),
    ...lines(chart === undefined ? some(imageChanges(steps)) : []),
    ...lines(some(chart?.values?.map(({ change, path }) => `${VALUE_VERBS[change]} the value ${path}`) ?? [])),
    ...lines(describeHooks(chart?.hooks ?? [])),
    ...lines(isComplete ? describeCode(group) : [], paint.warned),
    ...lines(objects("restarts", restarting), paint.warned),
    ...lines(
      joinedFields(chart?.generated.filter((field) => !replaced.includes(field)) ?? []).map(
        (field) => `generates ${field}`,
      ),
    ),
    ...lines(
      joinedFields(replaced).map((field) => `generates ${field}, which replaces the current value`),
      paint.warned,
    ),
    ...lines(
      chart?.renewed?.map(({ object, cause }) => `renews the certificate in ${object}, because ${RENEWALS[cause]}`) ??
        [],
    ),
    ...lines(objects("deletes and recreates", recreated), paint.removed),
    ...lines(objects("deletes", deleted), paint.removed),
    ...lines(
      listed(
        steps.flatMap(({ deletesClaims = [] }) => deletesClaims),
        "scales down and deletes ",
        true,
      ),
      paint.removed,
    ),
    ...lines(
      some(chart?.dropped?.map((object) => `drops ${object}, which then becomes subject to pruning`) ?? []),
      paint.removed,
    ),
    ...lines(dataWarnings(deleted), paint.warned),
    ...lines(isComplete ? steps.flatMap(describeTakes) : [], paint.removed),
    ...lines(
      isComplete
        ? objects(
            "orphans",
            steps.filter(({ action }) => action === "release"),
          )
        : [],
    ),
    ...lines(chart?.paused ? [`Changes of ${addon} wait for the end of its pause.`] : []),
    ...lines([...awaited].map((after) => `Changes of ${addon} wait for ${after} to be in sync and ready.`)),
  ].join("");
}

/**
 * Lists objects, one per line. A long list is truncated. If `isComplete` is true, a long list is instead grouped by kind
 * and namespace, with several names on each line.
 */
function listed(objects: readonly ObjectRef[], prefix: string, isComplete: boolean): readonly string[] {
  if (!isComplete || objects.length <= MAX_LINES + 1)
    return firstOf(objects.map((object) => prefix + describeRef(object)));
  const byPlace = Map.groupBy(objects, (object) => describeRef({ ...object, name: "" }));
  return [...byPlace.values()].flatMap((same) =>
    Array.from({ length: Math.ceil(same.length / NAMES_PER_LINE) }, (_, line) => {
      const part = same.slice(line * NAMES_PER_LINE, (line + 1) * NAMES_PER_LINE);
      return prefix + part.map((object, at) => (at === 0 ? describeRef(object) : object.name)).join(", ");
    }),
  );
}

/** Lists the hooks that run Pods, and counts the others by kind. Each hook is given as `EVENT KIND NAME`. */
function describeHooks(hooks: readonly string[]): readonly string[] {
  const runs = (hook: string): boolean => /^\S+ (?:Job|Pod) /.test(hook);
  const others = hooks.filter((hook) => !runs(hook));
  const byKind = Map.groupBy(others, (hook) => hook.split(" ")[1] ?? "");
  const kinds = [...byKind].map(([kind, { length }]) => `${length} ${kind}`).join(", ");
  return [
    ...hooks.filter(runs).map((hook) => `runs the hook ${hook}`),
    ...(others.length === 0 ? [] : [`creates ${countOf(others.length, "hook object")}: ${kinds}`]),
  ];
}

/** For a reader who sees no steps: what new workloads, bindings and hooks get, and which hooks change. */
function describeCode({ chart, steps }: PlanGroup): readonly string[] {
  const added = ({ object, grants }: Pick<StepReport, "object" | "grants">, what = ""): readonly string[] =>
    grants === undefined || object.kind.endsWith("Role") ? [] : [`adds ${what}${describeRef(object)}: ${grants}`];
  const ofHooks = (chart?.hookChanges ?? []).flatMap((hook) => {
    if (hook.action !== "change") return added(hook, "the hook ");
    if (hook.diff.every(({ path }) => path.includes("metadata.labels"))) return [];
    return [[`changes the hook ${describeRef(hook.object)}`, ...imageChanges([hook])].join("; ")];
  });
  return [...ofHooks, ...steps.flatMap((step) => added(step))];
}

/** Joins the fields of one object that differ only in the item of a list, such as the `caBundle` of each webhook. */
function joinedFields(fields: readonly string[]): readonly string[] {
  const alike = Map.groupBy(fields, (field) =>
    /\.caBundle$/.test(field) ? field.replace(/\[[^\]]*\]/g, "[*]") : field,
  );
  return [...alike].map(([general, [first = general, ...others]]) =>
    others.length === 0 ? first : `${general} (${others.length + 1} fields)`,
  );
}

function dataWarnings(deleted: readonly StepReport[]): readonly string[] {
  const kinds = new Set(deleted.flatMap(({ object }) => (holdsData(object) ? object.kind : [])));
  return [...DATA_WARNINGS].flatMap(([kind, warning]) => (kinds.has(kind) ? `Warning: ${warning}` : []));
}

function describeTakes({ object, action, takes = [] }: StepReport): readonly string[] {
  if (takes.length === 0 || action === "wait") return [];
  return [`deletes with ${describeRef(object)}: ${takes.map(({ kind, count }) => `${count} ${kind}`).join(", ")}`];
}

/**
 * Formats an add-on's heading: `Package dns: upgrade coredns 1.45.0 to 1.46.2 (1 create, 12 apply)`, or `Add-on web/: 1
 * apply`.
 */
export function describeGroup({ addon, chart: plan, steps }: PlanGroup): string {
  const summary: Record<string, number> = {};
  for (const { action } of steps) summary[action] = (summary[action] ?? 0) + 1;
  const none = plan?.failed ? "blocked by an error" : "no object changes";
  const counts = steps.length === 0 ? none : formatSummary(summary, ACTIONS);
  if (plan === undefined) return `${addon === undefined ? "Other objects" : `Add-on ${addon}`}: ${counts}`;
  const { chart, from } = plan;
  const action = plan.versionStep === "downgrade" ? "downgrade" : plan.action;
  if (plan.isOnlyValues === true)
    return `Package ${addon}: change the values of ${chart.name} ${chart.version} (${counts})`;
  const earlier = from === undefined || from.version === chart.version ? "" : `${from.version} to `;
  return `Package ${addon}: ${action} ${chart.name} ${earlier}${chart.version} (${counts})`;
}

/** Lists the container image changes. Plain manifests have no version, so the summary shows their image changes instead. */
function imageChanges(steps: readonly Pick<StepReport, "diff">[]): readonly string[] {
  const texts = steps
    .flatMap(({ diff }) => diff)
    .flatMap(({ path, before, after }) => {
      if (!path.endsWith("].image") || typeof before !== "string" || typeof after !== "string") return [];
      const [oldTag = "", newTag = ""] = [before, after].map((image) => image.split("@")[0]);
      const [from, to] = oldTag === newTag ? [before, after] : [oldTag, newTag];
      const name = /^[^@]*:(?=[^/]*$)/.exec(from)?.[0] ?? "";
      return [`changes the image ${from} to ${to.startsWith(name) ? to.slice(name.length) : to}`];
    });
  return [...new Set(texts)];
}

function firstOf(lines: readonly string[]): readonly string[] {
  return lines.length <= MAX_LINES + 1 ? lines : abridged(lines, MAX_LINES);
}

/** Formats the totals, such as `3 apply, 120 unchanged; 1 workload restarts`. */
export function describeTotals({ steps, summary, packages = [] }: PlanReport): string {
  const restarts = steps.filter((step) => step.restarts === true).length;
  const changes = steps.some(({ action }) => action === "apply");
  const restarted = `; ${countOf(restarts, "workload")} restart${restarts === 1 ? "s" : ""}`;
  const values = packages.flatMap(({ replaced = [] }) => replaced).length;
  const rotated = values === 0 ? "" : `; ${countOf(values, "generated value")} ${values === 1 ? "is" : "are"} replaced`;
  const hooks = packages.flatMap(({ action, hookChanges = [] }) => (action === "install" ? [] : hookChanges)).length;
  const ofHooks = hooks === 0 ? [] : [countOf(hooks, "hook changes", "hooks change")];
  const ofObjects = hooks > 0 && !Object.values(summary).some(Boolean) ? [] : [formatSummary(summary, ACTIONS)];
  return `${[...ofObjects, ...ofHooks].join("; ")}${restarts > 0 ? restarted : changes ? "; nothing restarts" : ""}${rotated}`;
}

/**
 * Prints the API server's warnings from the dry runs, such as deprecated APIs and fields. Each warning appears once, with
 * the objects that caused it.
 */
export function printServerWarnings({ steps }: PlanReport, paint: Paint, isComplete = false): string {
  return printByText(
    steps.flatMap(({ object, warnings = [] }) => warnings.map((text) => [text, object] as const)),
    paint.warned("Warnings from the API server:"),
    isComplete,
  );
}

/** Prints the objects for which the plan cannot tell whether the API server accepts them. */
export function printUnchecked({ steps }: PlanReport, paint: Paint, isComplete = false): string {
  return printByText(
    steps.flatMap(({ object, unchecked }) => (unchecked === undefined ? [] : [[unchecked, object] as const])),
    paint.strong("Not checked in full:"),
    isComplete,
  );
}

function printByText(notes: readonly (readonly [string, ObjectRef])[], title: string, isComplete: boolean): string {
  const objects = new Map<string, ObjectRef[]>();
  for (const [text, object] of notes) append(objects, text, object);
  const lines = [...objects].flatMap(([text, refs]) => [`  ${text}`, ...listed(refs, "    ", isComplete)]);
  return lines.length === 0 ? "" : `${title}\n${lines.map((line) => `${escapeControls(line)}\n`).join("")}`;
}
