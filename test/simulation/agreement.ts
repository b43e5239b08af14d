// A part of the law "Truth": the dashboard, the terminal, the commit status and the messages tell the same story about a status.
// It calls each view's own pure function on the stored status, so it sends no request and takes no virtual time.

import { lackOfCommit } from "../../src/addons/announce/commit-verdict.ts";
import { type NoticeEvent, problemsIn } from "../../src/addons/announce/notices.ts";
import type { AddonDetails, Cause, StatusReport } from "../../src/addons/index.ts";
import { appearanceOfAddon } from "../../src/base/appearance/index.ts";
import { createPaint } from "../../src/commands/cli/print/report.ts";
import { printStatus } from "../../src/commands/cli/print/status.ts";
import type { Addon } from "../../src/commands/dashboard/api/addon-types.ts";
import { addonsOf, summaryOf } from "../../src/commands/dashboard/views/addons.ts";

const COMMIT = "a".repeat(40);
const NO_DETAILS = { hooks: [] } as unknown as AddonDetails;

/** The kinds of causes that each event of a message can stand for. Undefined stands for any. */
const EVENTS: Readonly<Record<NoticeEvent, readonly Cause["kind"][] | undefined>> = {
  failed: ["error", "reason", "hook", "object", "failed", "upgrade", "unready", "dependency"],
  "rolled-back": ["rollback", "pin"],
  "needs-confirmation": ["held"],
  "not-ready": undefined,
  expiring: undefined,
  rejected: [],
  ended: [],
};
/** These causes get a message. The others are a user's choice or a wait, which gets one only if the add-on stays unready. */
const ANNOUNCED: readonly Cause["kind"][] = ["error", "failed", "rollback", "pin"];
/** These causes keep a commit from getting `success`. */
const BLOCKING: readonly Cause["kind"][] = ["error", "failed", "rollback", "unproven", "dependency"];

/** Where the views of a status contradict each other. Empty if they agree. */
export function disagreementsIn(status: StatusReport): readonly string[] {
  const input = { status, rows: [], details: () => NO_DETAILS };
  const pages = addonsOf(input);
  const { troubled, moreTroubled } = summaryOf(input);
  const listed = troubled.map(({ status: { name }, cause }) => `${name}: ${cause.kind}`).join();
  const explained = pages.flatMap(({ path, causes: [first] }) => (first ? `${path}: ${first.kind}` : [])).join();
  return [
    ...(moreTroubled > 0 || listed === explained ? [] : [`the overview lists ${listed}, but the pages ${explained}`]),
    ...withTerminal(status, pages),
    ...withMessages(status, pages),
    ...withCommitStatus(status, pages),
  ];
}

function withTerminal(status: StatusReport, pages: readonly Addon[]): readonly string[] {
  const text = printStatus(status, createPaint(false), { isWhole: true, now: Date.parse(status.updated) });
  return pages.flatMap(({ path, status: addon, causes }) => {
    const heading = `${path}: ${appearanceOfAddon(addon).label.toLowerCase()}`;
    const block = text.split("\n\n").find((each) => each.startsWith(heading)) ?? "";
    // Skipped objects and held prunes have sections of their own.
    const own = causes.filter(({ kind }) => kind !== "skipped" && kind !== "held");
    const isOnlyChart = causes.length === 0 && !/^ {2}To /m.test(block);
    if (own.length > 0 && block === "") return `${path} has the cause ${own[0]?.kind}, which the terminal lacks`;
    if (causes.length === 0 && !isOnlyChart && !status.pauses?.length) return `only the terminal advises on ${path}`;
    const commands = causes.flatMap(({ commands = [] }) => commands.map(({ command }) => command));
    return commands.filter((command) => /\b(?:DIR|ADDON)\b/.test(command)).map((each) => `${each} has a placeholder`);
  });
}

function withMessages(report: StatusReport, pages: readonly Addon[]): readonly string[] {
  const problems = problemsIn({ report, commit: COMMIT, versionOf: () => "" }, new Set());
  // An error of the set is reported once, and not for each add-on whose files it hides.
  const hasSetError = report.problems.some(({ addon }) => addon === undefined);
  return pages.flatMap(({ path, causes }) => {
    const notices = problems.get(path) ?? [];
    const kinds = causes.map(({ kind }) => kind);
    const wrong = notices.filter(({ event }) => EVENTS[event]?.some((kind) => kinds.includes(kind)) === false);
    const isSilent = notices.length === 0 && !hasSetError && kinds.some((kind) => ANNOUNCED.includes(kind));
    return [
      ...wrong.map(({ event }) => `a message says ${event} of ${path}, whose causes are [${kinds}]`),
      ...(isSilent ? [`no message names ${path}, whose causes are [${kinds}]`] : []),
    ];
  });
}

function withCommitStatus(status: StatusReport, pages: readonly Addon[]): readonly string[] {
  const verdict = lackOfCommit({ ...status, artifact: { digest: COMMIT } }, COMMIT);
  if (verdict === undefined) {
    const blocked = pages.filter(({ causes }) => causes.some(({ kind }) => BLOCKING.includes(kind)));
    return blocked.map(({ path, causes }) => `a commit succeeds, but ${path} says: ${causes[0]?.title}`);
  }
  const { description } = verdict;
  const named = pages.find(({ path }) => description.startsWith(`${path}: `) || description.startsWith(`${path} `));
  return named?.causes.length === 0 ? [`the commit status says "${description}", but that add-on has no cause`] : [];
}
