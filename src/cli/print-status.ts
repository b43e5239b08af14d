import {
  byUrgency,
  type ChangeNote,
  type DaemonReport,
  type FileState,
  type FileStatus,
  type StatusObject,
  type StatusReport,
  UNLABELLED_ADVICE,
} from "../controllers/addon/index.ts";
import { describeRef, refKey } from "../object/index.ts";
import type { OmittedReport } from "../operations/index.ts";
import { addonOfItem, latestNotes } from "../operations/index.ts";
import { formatAge } from "./format-age.ts";
import { printHeld, printProblems } from "./print-held.ts";
import { describeHold, printPauses, printWaiting } from "./print-hold.ts";
import { printOmitted } from "./print-omitted.ts";
import { printCharts, printPackageWarnings } from "./print-packages.ts";
import type { Paint } from "./print-report.ts";
import { stateCell } from "./print-state.ts";
import type { TableRow } from "./table.ts";
import { countOf, formatPlace, formatReasonTable, formatSummary, formatTable, formatTitledTable } from "./table.ts";

/** A status, with or without what became of its writer. */
type Shown = StatusReport & { readonly daemon?: DaemonReport };

/** What a reader wants of a status. */
export interface PrintStatusOptions {
  /** Wall clock, milliseconds: ages are counted from it. Default: that of this machine. */
  readonly now?: number;
  /** Add-ons that are as declared and ready in a line each, too, instead of one number. */
  readonly isWhole?: boolean;
}

/** What the daemon says of itself: trouble first, and what is well as a number. */
export function printStatus(report: Shown, paint: Paint, view: PrintStatusOptions = {}): string {
  const { files = [], objects, held, problems, set } = report;
  const { now = Date.now(), isWhole = false } = view;
  const listed = new Set(objects.map(({ object }) => refKey(object)));
  const unready = files
    .flatMap((file) => file.unready ?? [])
    .filter(({ object, readiness }) => readiness !== "NotFound" || !listed.has(refKey(object)));
  return [
    printHead(report, paint, now),
    printProblems(problems, paint),
    // Causes first: a workload that does not run is often why other objects cannot be applied.
    formatReasonTable(
      paint.changed("Not ready:"),
      ["OBJECT", "STATE"],
      unready.map(({ object, readiness, message, why }) => ({
        cells: [describeRef(object), stateCell("readiness", readiness, paint)],
        reason: why ?? message,
      })),
    ),
    formatReasonTable(
      paint.changed("Out of sync:"),
      ["OBJECT", "STATE", "SINCE", "RETRY IN", "FILE"],
      objects
        .filter(({ state }) => state !== "omitted")
        .map((object) => ({ cells: objectRow(object, now, paint), reason: object.message })),
    ),
    printDependencies(report, paint, now),
    printOmitted(objects.filter(({ state }) => state === "omitted").map(withHint), paint, report.summary.omitted),
    printHeld(held, paint, set),
    ...[report.hold ?? [], report.pins ?? []].flat().map((pin) => printWaiting(pin, paint)),
    printPauses(report.pauses ?? [], paint),
    printAddons(report, paint, { now, isWhole }),
    printCharts(report.addons ?? [], paint),
    printPackageWarnings(
      [
        ...(report.addons ?? []),
        ...(report.overrides?.warnings ?? []).map((each) => ({ name: formatPlace(each), warnings: [each.message] })),
      ],
      paint,
    ),
    printLeftOut(report),
  ]
    .filter((part) => part !== "")
    .join("\n");
}

/** The add-ons that something is the matter with, and how many are well. */
function printAddons(report: StatusReport, paint: Paint, { now, isWhole }: Required<PrintStatusOptions>): string {
  const addons = addonsOf(report);
  const shown = isWhole ? addons : addons.filter(({ state }) => state !== "ready");
  const rows = shown.map((addon) => fileRow(addon, now, paint));
  const headings = ["ADD-ON", "STATE", "IN SYNC", "READY", "LAST CHANGE", "LAST DRIFT"];
  const notes = (report.addons ?? []).flatMap(({ name, state, message }) =>
    message === undefined || state === "broken" || report.dependencies?.some(({ addon }) => addon === name)
      ? []
      : [[`${name}: ${message}`]],
  );
  const well = addons.length - shown.length;
  const rest = well === 0 ? "" : `${countOf(well, "add-on")} in sync and ready\n`;
  return `${formatTitledTable("Add-ons:", headings, rows)}${formatTable(notes, 2)}${rest}`;
}

/** One entry per add-on, the worst state first. The status of an older release has only files, which are added up. */
function addonsOf({ files = [], addons = [] }: StatusReport): readonly FileStatus[] {
  const reported = new Map(addons.map((addon) => [addon.name, addon]));
  const groups = new Map(addons.map(({ name }): [string, FileStatus[]] => [name, []]));
  for (const file of files) {
    const name = addonOfItem(file) ?? file.file;
    groups.set(name, [...(groups.get(name) ?? []), file]);
  }
  return byUrgency(
    [...groups].map(([name, own]) => {
      const sum = (key: "objects" | "converged" | "ready"): number => own.reduce((total, file) => total + file[key], 0);
      const counts = { objects: sum("objects"), converged: sum("converged"), ready: sum("ready") };
      return {
        file: name,
        state: byUrgency(own)[0]?.state ?? "ready",
        ...counts,
        ...latestNotes(own),
        ...reported.get(name),
      };
    }),
  );
}

function printDependencies({ dependencies = [] }: StatusReport, paint: Paint, now: number): string {
  const rows = dependencies.map(({ addon, object, after, since, reason, ...place }) => ({
    cells: [
      addon,
      object === undefined ? "all" : describeRef(object),
      after.join(", "),
      formatAge(since, now),
      formatPlace(place),
    ],
    reason,
  }));
  return formatReasonTable(
    paint.changed("Waiting for dependencies:"),
    ["ADD-ON", "OBJECT", "WAITS FOR", "SINCE", "FILE"],
    rows,
  );
}

function printHead(report: Shown, paint: Paint, now: number): string {
  const { daemon, lastChange, lastDrift } = report;
  const rows = [
    ["Phase:", { ...stateCell("phase", report.phase, paint), text: phaseText(report) }],
    ["In sync:", factText(report.asDeclared, { ...report.summary, ...upgradeCounts(report) }, "converged")],
    ["Healthy:", factText(report.healthy, report.summary, "ready")],
    ...(report.set === "" ? [] : [["Set:", report.set]]),
    ["Directory:", report.path],
    ["Leader:", leaderText(report)],
    ...(report.revision === undefined ? [] : [["Revision:", String(report.revision)]]),
    ...[report.hold ?? [], report.pins ?? []].flat().map((pin) => ["Rollback:", describeHold(pin)]),
    ...[report.suspended ?? []]
      .flat()
      .map(({ revision }) => [
        "Suspended:",
        `objects that differ from revision ${revision}, which an older release had pinned, until keelson resume`,
      ]),
    ["Written:", `${report.updated} (${formatAge(report.updated, now)} ago)`],
    ...(lastChange === undefined ? [] : [["Last change:", noteText(lastChange, now)]]),
    ...(lastDrift === undefined ? [] : [["Last drift:", noteText(lastDrift, now)]]),
  ];
  const table = formatTable(rows);
  if (daemon?.state !== "stopped") return table;
  return `${paint.removed("The daemon is not running:")} ${formatTable([[daemon.message]])}\n${table}`;
}

/** `yes, 12 of 12 objects`; `no, 11 of 12 objects (1 failed)`. */
function factText(isSo: boolean, summary: StatusReport["summary"], counted: "converged" | "ready"): string {
  const {
    desired = 0,
    converged: _,
    ready: __,
    kept: ___,
    leftOver: ____,
    fighting = 0,
    blocked = 0,
    ...rest
  } = summary;
  const others = { "in conflict": fighting, waiting: blocked, ...rest };
  const trouble = counted === "converged" && Object.values(others).some((count) => count > 0);
  const more = trouble ? ` (${formatSummary(others, ["failed"])})` : "";
  return `${isSo ? "yes" : "no"}, ${summary[counted] ?? 0} of ${countOf(desired, "object")}${more}`;
}

function upgradeCounts({ pins = [], dependencies = [] }: Shown): StatusReport["summary"] {
  return {
    "rolled back": pins.filter(({ automatic }) => automatic).length,
    "waiting for a dependency": dependencies.length,
  };
}

function phaseText({ phase, message, summary: { leftOver = 0 } }: Shown): string {
  const rest = leftOver === 0 ? "" : `, ${leftOver} left over: \`keelson prune\``;
  return message === undefined ? `${phase}${rest}` : `${phase}: ${message}${rest}`;
}

function leaderText({ instance, leader, daemon }: Shown): string {
  const how = leader === undefined ? "keelson apply" : ELECTION[leader.election];
  const state = daemon === undefined || daemon.state === "stopped" ? "" : `; ${daemon.state}: ${daemon.message}`;
  return `${instance} (${how}${leader?.lease === undefined ? "" : ` ${leader.lease}`})${state}`;
}

const ELECTION: Readonly<Record<"follow" | "lease" | "always", string>> = {
  follow: "follows the Lease",
  lease: "holds the Lease",
  always: "no election",
};

function noteText({ at, object, text }: ChangeNote, now: number): string {
  return `${formatAge(at, now)} ago: ${describeRef(object)} ${text}`;
}

function fileRow(addon: FileStatus, now: number, paint: Paint): TableRow {
  const { file, state, objects, converged, ready, lastChange, lastDrift } = addon;
  const ages = [lastChange, lastDrift].map((note) => formatAge(note?.at, now));
  return [file, stateCell("addon", state, paint), `${converged}/${objects}`, `${ready}/${objects}`, ...ages];
}

function objectRow({ object, state, since, retry, ...place }: StatusObject, now: number, paint: Paint): TableRow {
  return [
    describeRef(object),
    stateCell("object", state, paint),
    formatAge(since, now),
    formatAge(retry, now),
    formatPlace(place),
  ];
}

/** In the status, the hint about a mistyped label is the end of the message. */
function withHint(omitted: StatusObject): OmittedReport {
  const hint = /(?:skipped:|selects it;) (.*)/.exec(omitted.message)?.[1];
  return hint === undefined || hint === UNLABELLED_ADVICE ? omitted : { ...omitted, hint };
}

function printLeftOut({ leftOut }: StatusReport): string {
  if (leftOut === undefined) return "";
  return `Not shown (status size limit): ${formatSummary({ ...leftOut }, ["files", "objects", "held", "problems"])}\n`;
}

const BAD: ReadonlySet<FileState> = new Set(["broken", "failed"]);

/** What is new in a status since the one before, one line each, for a log: nothing moves the cursor. */
export function statusLines(before: StatusReport | undefined, now: StatusReport): readonly string[] {
  const lines: string[] = [];
  const summary = formatSummary(now.summary, ["desired", "converged", "ready"]);
  if (before?.phase !== now.phase || before.summary.ready !== now.summary.ready) lines.push(`${now.phase}: ${summary}`);
  const files = new Map(before?.files?.map((file) => [file.file, file]));
  for (const file of now.files ?? []) {
    const was = files.get(file.file);
    const isNews = was === undefined ? BAD.has(file.state) : was.state !== file.state;
    if (isNews)
      lines.push(`${file.file}: ${stateCell("addon", file.state).text} (${file.ready} of ${file.objects} ready)`);
    if (file.lastChange !== undefined && file.lastChange.at !== was?.lastChange?.at && before !== undefined)
      lines.push(`${describeRef(file.lastChange.object)} ${file.lastChange.text}`);
  }
  const known = new Set(before?.objects.map(textOf));
  for (const object of now.objects) if (!known.has(textOf(object))) lines.push(textOf(object));
  const held = new Set(before?.held.objects.map(({ uid }) => uid));
  for (const { uid, object, reason } of now.held.objects)
    if (!held.has(uid)) lines.push(`${describeRef(object)} is not deleted: ${reason}`);
  const problems = new Set(before?.problems.map(({ message, ...place }) => `${formatPlace(place)}: ${message}`));
  for (const { message, ...place } of now.problems) {
    const text = `${formatPlace(place)}: ${message}`;
    if (!problems.has(text)) lines.push(text);
  }
  return lines.map((line) => `${now.updated} ${line}`);
}

function textOf({ object, state, message }: StatusObject): string {
  return `${describeRef(object)} ${stateCell("object", state).text}: ${message}`;
}
