// One outage often affects many add-ons for the same reason. The short status prints a shared reason once, with the
// affected objects below it.
import type { StatusReport } from "../../addons/index.ts";
import { describeRef, refKey } from "../../object/index.ts";
import { addonOfItem } from "../../operations/index.ts";
import { shellQuote } from "../terminal/shell-quote.ts";
import { append } from "./plan-groups.ts";
import { stateCell } from "./state.ts";
import type { NextStep } from "./status-causes.ts";

/** A problem that several add-ons have in common. */
export interface SharedCause {
  readonly title: string;
  readonly cause: string;
  /** The affected objects or add-ons. */
  readonly subjects: readonly string[];
  readonly steps: readonly NextStep[];
}

interface Entry {
  /** The original item in the status report. */
  readonly item: object;
  readonly addon: string;
  readonly state: string;
  /** The grouping key: equal for entries that have the same reason. */
  readonly reason: string;
  readonly text: string;
  readonly subject: string;
  readonly after?: readonly string[];
}

/** Print a reason only once if at least this many add-ons share it. With fewer add-ons, separate blocks are shorter. */
const MIN_ADDONS = 3;
/** Matches `Pod NAME: REASON` at the start of an unready object's `why`, and captures the reason. */
const POD = /^Pod \S+: ([^:]*)/;

/** Splits a status into the reasons that many add-ons share, and the remaining entries. */
export function splitShared(report: StatusReport): {
  readonly shared: readonly SharedCause[];
  readonly rest: StatusReport;
} {
  const groups = new Map<string, Entry[]>();
  for (const entry of entriesOf(report)) append(groups, `${entry.state}\n${entry.reason}`, entry);
  const common = [...groups.values()].filter((group) => addonsOf(group).length >= MIN_ADDONS);
  const moved = new Set(common.flat().map(({ item }) => item));
  const failed = new Set(report.objects.filter((each) => moved.has(each)).map(({ object }) => refKey(object)));
  const waiting = new Set(common.flat().flatMap(({ addon, after }) => (after === undefined ? [] : addon)));
  const rest = {
    ...report,
    objects: report.objects.filter((each) => !moved.has(each)),
    dependencies: report.dependencies?.filter((each) => !moved.has(each)) ?? [],
    files: (report.files ?? []).map((file) => ({
      ...file,
      unready: file.unready?.filter((each) => !moved.has(each) && !failed.has(refKey(each.object))) ?? [],
    })),
    // A dependency that several add-ons wait for is printed once. Drop those add-ons' own messages, which would repeat it.
    ...(report.addons && {
      addons: report.addons.map(({ message, ...addon }) =>
        message === undefined || (addon.stage === "waiting" && waiting.has(addon.name)) ? addon : { ...addon, message },
      ),
    }),
  };
  return { shared: common.flatMap(causeOf), rest };
}

function addonsOf(group: readonly Entry[]): readonly string[] {
  return [...new Set(group.map(({ addon }) => addon))];
}

function causeOf(group: readonly Entry[]): readonly SharedCause[] {
  const [first] = group;
  if (first === undefined) return [];
  const isSame = group.every(({ text }) => withoutPod(text) === withoutPod(first.text));
  const why = (first.after ?? []).map((name): NextStep => ["To see why", `keelson status ${shellQuote(name)}`]);
  return [
    {
      title: `${addonsOf(group).length} add-ons: ${first.state}`,
      cause: isSame ? withoutPod(first.text) : `For example, ${first.subject}: ${first.text}`,
      subjects: [...new Set(group.map(({ subject }) => subject))],
      steps: [...why, ["For one add-on", "keelson status ADDON"]],
    },
  ];
}

function withoutPod(text: string): string {
  return text.replace(POD, "$1");
}

function* entriesOf({ files = [], objects, dependencies = [] }: StatusReport): Iterable<Entry> {
  const listed = new Set(objects.map(({ object }) => refKey(object)));
  for (const file of files)
    for (const item of file.unready ?? []) {
      const { object, readiness, message, why } = item;
      if (readiness === "NotFound" && listed.has(refKey(object))) continue;
      const [state, text] = [stateCell("readiness", readiness).text, why ?? message];
      const reason = POD.exec(text)?.[1] ?? text.replace(/\d+/g, "N");
      yield { item, addon: addonOfItem(file) ?? "", state, reason, text, subject: describeRef(object) };
    }
  for (const item of objects) {
    if (item.state !== "failed") continue;
    const [state, text] = [stateCell("object", item.state).text, item.message];
    yield { item, addon: addonOfItem(item) ?? "", state, reason: text, text, subject: describeRef(item.object) };
  }
  for (const item of dependencies) {
    const { addon, after, reason } = item;
    yield { item, addon, after, state: `waiting for ${after.join(", ")}`, reason, text: reason, subject: addon };
  }
}
