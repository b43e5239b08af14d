// Converts the add-ons in a status report to their UI views. States are copied from the report, so they match `keelson
// status`.

import type { AddonStatus, AddonView, FileStatus, StatusReport } from "../../../addons/index.ts";
import { byUrgency } from "../../../addons/index.ts";
import type { ObjectState, ReadinessView } from "../../../base/appearance/index.ts";
import { appearanceOfAddon, describeChart } from "../../../base/appearance/index.ts";
import { compareText, describeRef } from "../../../kubernetes/object/index.ts";
import { addonsToExplain, explainAddon, latestNotes } from "../../operations/index.ts";
import type { Addon, AddonFile, Cause, ProblemView } from "../api/addon-types.ts";
import type { PauseView } from "../api/control-types.ts";
import type { ObjectRowView } from "../api/object-types.ts";
import type { AddonGroup, AddonsSummary } from "../api/overview-types.ts";
import { causeViews } from "./addon-causes.ts";
import { controlOf } from "./control.ts";
import { shortText } from "./texts.ts";

/** The data from which the add-on views are built. */
export interface AddonsInput extends Pick<AddonView, "details"> {
  readonly status: StatusReport;
  readonly rows: readonly ObjectRowView[];
}

/** The readiness states, from worst to best. */
const READINESS: readonly ReadinessView[] = ["Failed", "NotFound", "Terminating", "InProgress", "Unknown", "Current"];
/** Maps add-on states to object states, which the API's `state` field uses. */
const OBJECT_STATE: Readonly<Record<AddonStatus["state"], ObjectState>> = {
  broken: "failed",
  failed: "failed",
  progressing: "pending",
  waiting: "converged",
  ready: "converged",
};
const MAX_NAMED = 6;
const MAX_WITH_PROBLEMS = 30;

/** Builds the views of the `selected` add-ons. The default is all add-ons, failures first. Pure. */
export function addonsOf(
  input: AddonsInput,
  selected: readonly AddonStatus[] = sorted(input.status),
): readonly Addon[] {
  const { status, rows } = input;
  const { pauses } = controlOf(status);
  const causesFor = causesIn(input);
  const rowsByFile = Map.groupBy(rows, (row) => row.file);
  const rowsByAddon = Map.groupBy(rows, (row) => row.addon);
  const filesByAddon = Map.groupBy(status.files ?? [], (file) => file.addon);
  const problemsByFile = Map.groupBy(problemsOf(status), (problem) => problem.file);
  const pauseOf = (kind: "addon" | "file", name: string): { readonly pause?: PauseView } => {
    const pause = pauses.find(
      ({ target }) =>
        target.kind === kind &&
        (target.kind === "file" ? target.file : target.kind === "addon" && target.addon) === name,
    );
    return pause === undefined ? {} : { pause };
  };
  return selected.map((addon) => {
    const { name, kind, chart, warnings, message } = addon;
    const own = (filesByAddon.get(name) ?? []).toSorted((a, b) => compareText(a.file, b.file));
    const files = own.map((each) => ({
      ...entryOf(each.file, each, rowsByFile.get(each.file)),
      problems: problemsByFile.get(each.file) ?? [],
      ...pauseOf("file", each.file),
    }));
    const { lastChange } = latestNotes(own);
    const unwatched = rowsByAddon.get(name)?.find((row) => row.unwatched)?.unwatched;
    return {
      ...entryOf(name, addon, rowsByAddon.get(name)),
      status: addon,
      files,
      problems: files.flatMap(({ problems }) => problems),
      causes: causesFor(addon),
      ...pauseOf(kind === "file" ? "file" : "addon", name),
      ...(kind === "file" && pauseOf("addon", name)),
      ...(message !== undefined && { message: shortText(message) }),
      ...(chart && { chart: describeChart(chart) }),
      ...(warnings && { warnings }),
      ...(unwatched && { unwatched }),
      ...(lastChange && { lastChange: lastChange.at }),
    };
  });
}

/** The summary of the add-ons on the overview page. Pure. */
export function summaryOf(input: Omit<AddonsInput, "rows">): AddonsSummary {
  const all = sorted(input.status);
  const causesFor = causesIn(input);
  const troubled = all.flatMap((status) =>
    causesFor(status)
      .slice(0, 1)
      .map((cause) => ({ status, cause })),
  );
  const named = new Set(troubled.map(({ status }) => status));
  const notable = all.filter((addon) => named.has(addon) || addon.state !== "ready");
  const groups = [...Map.groupBy(notable, (addon) => appearanceOfAddon(addon).label).values()].flatMap(
    (addons): AddonGroup | [] => {
      const [first] = addons;
      const names = addons.slice(0, MAX_NAMED).map(({ name }) => name);
      return first === undefined ? [] : { look: appearanceOfAddon(first), count: addons.length, names };
    },
  );
  return {
    count: all.length,
    ready: all.filter(({ state }) => state === "ready").length,
    groups,
    troubled: troubled.slice(0, MAX_WITH_PROBLEMS),
    moreTroubled: Math.max(0, troubled.length - MAX_WITH_PROBLEMS),
  };
}

/** The errors in files and settings, and the manifests that are skipped, with messages of bounded length. */
export function problemsOf({ problems, objects }: StatusReport): readonly ProblemView[] {
  const skipped = objects.flatMap(({ addon, state, object, file = "", line = 0, message }): readonly ProblemView[] =>
    state === "omitted"
      ? [
          {
            ...(addon !== undefined && { addon }),
            file,
            line,
            message: `${describeRef(object)}: ${message}`,
            isSkipped: true,
          },
        ]
      : [],
  );
  return [...problems, ...skipped].map((problem) => ({ ...problem, message: shortText(problem.message) }));
}

/** The add-ons in the order in which `keelson status` prints them. */
function sorted({ addons = [] }: StatusReport): readonly AddonStatus[] {
  const isCurrent = ({ stage = "current" }: AddonStatus): boolean => stage === "current";
  return byUrgency([...addons.filter((addon) => !isCurrent(addon)), ...addons.filter(isCurrent)]);
}

/** Returns a function that gives the causes of each add-on of a status. Pure. */
export function causesIn({ status, details }: Omit<AddonsInput, "rows">): (addon: AddonStatus) => readonly Cause[] {
  const candidates = addonsToExplain(status);
  const now = Date.parse(status.updated);
  return (addon) => {
    // Only the daemon knows of a failed hook, which keeps its add-on from being ready.
    if (addon.state === "ready" && !candidates.has(addon.name)) return [];
    const { hooks } = details(addon.name);
    return causeViews(addon, explainAddon(status, addon.name, { now, hooks }), hooks);
  };
}

function entryOf(
  path: string,
  { state, objects, ready }: AddonStatus | FileStatus,
  rows: readonly ObjectRowView[] = [],
): Omit<AddonFile, "problems"> {
  const states: Partial<Record<ObjectState, number>> = {};
  for (const row of rows) states[row.state] = (states[row.state] ?? 0) + 1;
  const readiness = READINESS.find((each) => rows.some((row) => row.readiness === each)) ?? "Unknown";
  const { message } = rows.find((row) => row.state !== "converged") ?? rows.find((row) => row.message) ?? {};
  return { path, objects, state: OBJECT_STATE[state], readiness, states, ready, ...(message && { message }) };
}
