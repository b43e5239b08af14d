// The causes of each add-on. The terminal and the dashboard both start from these, and only lay them out. Pure.
import { type AddonDetails, type Cause, causesOf, type StatusReport } from "../../../addons/index.ts";
import { addonOfItem, statusOfAddon } from "./addon-status.ts";

/** One add-on's part of a status, and why it needs attention. It needs none if it has no cause. */
export interface Explained {
  readonly own: StatusReport;
  readonly causes: readonly Cause[];
}

/** Explains one add-on. An error of the whole set is no cause of its own. */
export function explainAddon(
  report: StatusReport,
  name: string,
  reading: { readonly now: number; readonly hooks?: AddonDetails["hooks"] },
): Explained {
  const part = statusOfAddon(report, name);
  const own = { ...part, problems: part.problems.filter((problem) => addonOfItem(problem) === name) };
  return { own, causes: causesOf(own, reading) };
}

/** The add-ons that may have a cause. {@link explainAddon} reads the whole status, which is too slow for each of a thousand. */
export function addonsToExplain(report: StatusReport): ReadonlySet<string | undefined> {
  const { problems, objects, held } = report;
  const entries = [...problems, ...objects, ...held.objects, ...(held.more ?? []), ...(held.waiting ?? [])];
  return new Set([...causesOf(report, { now: 0 }).map(({ addon }) => addon), ...entries.map(addonOfItem)]);
}
