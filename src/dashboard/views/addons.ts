import type { AddonStatus } from "../../controllers/addon/index.ts";
import { addonOfFile } from "../../manifest/index.ts";
import {
  type Addon,
  type AddonFile,
  OBJECT_STATES,
  type ObjectRowView,
  type ObjectState,
  type PauseView,
  type ProblemView,
  type ReadinessView,
} from "../api/types.ts";

/** From the worst to the best. */
const READINESS: readonly ReadinessView[] = ["Failed", "NotFound", "Terminating", "InProgress", "Unknown", "Current"];

/** What the files of the directory come to, by path. Pure. */
export function addonsOf(
  rows: readonly ObjectRowView[],
  problems: readonly ProblemView[],
  pauses: readonly PauseView[],
): readonly Addon[] {
  const contents = new Map<string, Content>();
  const contentOf = (path: string): Content => {
    const content = contents.get(path) ?? { rows: [], problems: [] };
    contents.set(path, content);
    return content;
  };
  for (const row of rows) if (row.file !== undefined) contentOf(row.file).rows.push(row);
  for (const problem of problems) if (problem.file !== "") contentOf(problem.file).problems.push(problem);
  const addons = new Map<string, string[]>();
  for (const file of [...contents.keys()].sort()) {
    const content = contentOf(file);
    const name = content.rows[0]?.addon ?? content.problems[0]?.addon ?? addonOfFile(file);
    addons.set(name, [...(addons.get(name) ?? []), file]);
  }
  return [...addons].map(([name, paths]) => {
    const files = paths.map((path) => {
      const pause = pauses.find(({ target }) => target.kind === "file" && target.file === path);
      return { ...fileOf(path, contentOf(path)), ...(pause === undefined ? {} : { pause }) };
    });
    const [first] = files;
    if (first?.path === name) return { ...first, files };
    const all = paths.map(contentOf);
    const together = { rows: all.flatMap((each) => each.rows), problems: all.flatMap((each) => each.problems) };
    const pause = pauses.find(({ target }) => target.kind === "addon" && target.addon === name);
    return { ...fileOf(name, together), files, ...(pause && { pause }) };
  });
}

/** Adds each package's chart, warnings and hook in progress. A package that waits for its first hook has no object yet. */
export function withPackageStatus(addons: readonly Addon[], statuses: readonly AddonStatus[]): readonly Addon[] {
  const byName = new Map(addons.map((addon) => [addon.path, addon]));
  for (const { name, chart, warnings, message, state } of statuses) {
    if ((chart ?? warnings ?? message) === undefined) continue;
    const app = chart?.appVersion === undefined ? "" : ` (app ${chart.appVersion})`;
    const addon = byName.get(name) ?? { ...fileOf(name, { rows: [], problems: [] }), files: [] };
    byName.set(name, {
      ...addon,
      ...(chart && { chart: `${chart.name} ${chart.version}${app}` }),
      ...(warnings && { warnings }),
      ...(message !== undefined &&
        state !== "broken" && { message, state: addon.state === "converged" ? "pending" : addon.state }),
    });
  }
  return [...byName.values()];
}

interface Content {
  readonly rows: ObjectRowView[];
  readonly problems: ProblemView[];
}

function fileOf(path: string, { rows, problems }: Content): AddonFile {
  const states: Partial<Record<ObjectState, number>> = {};
  for (const { state } of rows) states[state] = (states[state] ?? 0) + 1;
  const state = problems.length > 0 ? "failed" : worst(OBJECT_STATES, rows, (row) => row.state);
  const readiness = rows.length === 0 ? "Unknown" : worst(READINESS, rows, (row) => row.readiness);
  const troubled =
    rows.find((row) => row.state === state && row.state !== "converged") ??
    rows.find((row) => row.readiness === readiness && readiness !== "Current");
  return {
    path,
    objects: rows.length,
    state,
    readiness,
    states,
    ready: rows.filter((row) => row.readiness === "Current").length,
    ...(troubled?.message === undefined ? {} : { message: troubled.message }),
    problems,
  };
}

function worst<T>(order: readonly T[], rows: readonly ObjectRowView[], of: (row: ObjectRowView) => T): T {
  const present = new Set(rows.map(of));
  return order.find((each) => present.has(each)) ?? (order.at(-1) as T);
}
