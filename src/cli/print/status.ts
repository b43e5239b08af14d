import {
  type ChangeNote,
  canConfirm,
  checkFix,
  type DaemonReport,
  describeItems,
  type HeldItem,
  readerOf,
  type StatusReport,
} from "../../addons/index.ts";
import { appearanceOfAddon } from "../../appearance/index.ts";
import { escapeControls } from "../../log/index.ts";
import { abridged, describeRef } from "../../object/index.ts";
import { addonOfItem, statusOfAddon } from "../../operations/index.ts";
import { artifactLabel, describeArtifact } from "../artifact.ts";
import { formatAge } from "../terminal/format-age.ts";
import { shellQuote } from "../terminal/shell-quote.ts";
import { countOf, formatPlace, formatSummary, formatTable, joinSections } from "../terminal/table.ts";
import { wrapText } from "../terminal/wrap-text.ts";
import { type AddonStatus, addonsOf, describeVersion, printAddonTable } from "./addons.ts";
import { clusterRows } from "./cluster.ts";
import { printHeld } from "./held.ts";
import { describeHold, printWaiting } from "./hold.ts";
import { printOmitted } from "./omitted.ts";
import type { Paint } from "./report.ts";
import { cellOf, stateCell } from "./state.ts";
import {
  causesIn,
  describeFailedPods,
  describeHeld,
  hasHolds,
  type NextStep,
  nextSteps,
  ownMessage,
  stepOf,
} from "./status-causes.ts";
import { printOverrides } from "./status-overrides.ts";
import { permissionRows } from "./status-permissions.ts";
import { type SharedCause, splitShared } from "./status-shared.ts";

/** A status, with or without the state of its daemon. */
type Shown = StatusReport & { readonly daemon?: DaemonReport; readonly clusterName?: string };

/** How to print a status. */
export interface PrintStatusOptions {
  /** The current time in milliseconds since the epoch, used to compute ages. */
  readonly now?: number;
  /** Print every entry in full, and include the digests that confirm held prunes. */
  readonly isWhole?: boolean;
  /** Width of the terminal. */
  readonly columns?: number | undefined;
  /** The add-on directory to use in suggested commands. Set only if the directory exists on this machine. */
  readonly directory?: string | undefined;
}

interface View {
  readonly paint: Paint;
  readonly now: number;
  readonly isWhole: boolean;
  readonly columns: number;
  readonly directory: string;
  /** Messages that many add-ons share, for example that a node has older files. They are printed once. */
  readonly common: ReadonlySet<string>;
}

/**
 * Size limits for the default, shortened status output:
 * - `rows`: rows in the table of add-ons;
 * - `addons`: add-ons whose problems are explained;
 * - `causes`: explanations in each category, such as file errors or unready objects;
 * - `lines`: lines in one explanation;
 * - `columns`: the line width if the output is not a terminal.
 */
const SHORT = { rows: 50, addons: 10, causes: 2, lines: 7, columns: 120 } as const;

/**
 * Prints one line for each add-on, failures first. Then explains the problems and suggests commands for them. Ends with the
 * overall status and the state of the daemon.
 */
export function printStatus(report: Shown, paint: Paint, options: PrintStatusOptions = {}): string {
  const { now = Date.now(), isWhole = false, directory = "DIR" } = options;
  const columns = options.columns ?? (isWhole ? Number.POSITIVE_INFINITY : SHORT.columns);
  const { daemon, hold, pins = [], objects } = report;
  const addons = addonsOf(report);
  const view = { paint, now, isWhole, columns, directory, common: commonMessages(addons) };
  const listed = isWhole ? addons : addons.slice(0, SHORT.rows);
  const { shared, rest } = isWhole ? { shared: [], rest: report } : splitShared(report);
  const own = (addon: AddonStatus): AddonStatus => rest.addons?.find(({ name }) => name === addon.name) ?? addon;
  const blocks = listed.map((addon) => printAddon(own(addon), rest, view)).filter((block) => block !== "");
  const shown = isWhole ? blocks : blocks.slice(0, SHORT.addons);
  return joinSections([
    daemon?.state === "stopped"
      ? `${paint.removed("The daemon is not running:")} ${formatTable([[daemon.message]])}`
      : "",
    printAddonTable({ ...report, addons: listed }, paint, now) + more(addons.length - listed.length, "add-on"),
    ...shared.map((cause) => printShared(cause, view)),
    ...shown,
    more(blocks.length - shown.length, "add-on needs attention", "add-ons need attention"),
    printSetCauses(report, new Set(addons.map(({ name }) => name)), view),
    ...webhookNotes(report).map((note) => wrapText(note, { columns, indent: 0 })),
    printOmitted(
      objects.filter(({ state }) => state === "omitted"),
      paint,
      report.summary.omitted,
    ),
    ...[hold ?? [], pins].flat().map((pin) => printWaiting(pin, paint, isWhole)),
    isWhole ? printHeld(report.held, paint) : "",
    printSet(report, view),
  ]);
}

/** These are never shortened, because they end with commands and selectors. */
function webhookNotes({ advice = [], webhooks }: StatusReport): readonly string[] {
  return [...advice, ...(webhooks?.warnings ?? []).map(({ message }) => `Warning: ${message}`)];
}

function commonMessages(addons: readonly AddonStatus[]): ReadonlySet<string> {
  const messages = addons.flatMap(({ stage, message }) =>
    stage === "lagging" || stage === "control-error" ? (message ?? []) : [],
  );
  return new Set(messages.filter((message, at) => messages.indexOf(message) !== at));
}

function more(count: number, one: string, many = `${one}s`): string {
  return count === 0 ? "" : `${countOf(count, `more ${one}`, `more ${many}`)}: keelson status --all\n`;
}

function printShared({ title, cause, subjects, steps }: SharedCause, view: View): string {
  const details: NextStep = ["For details", "keelson status --all"];
  const causes = [[cause], [subjects.join(", ")]];
  return `${view.paint.strong(escapeControls(title))}\n${printCauses(causes, { steps, details }, view)}`;
}

/** Prints an add-on's details. Empty if its table row already shows everything. */
function printAddon(addon: AddonStatus, report: StatusReport, view: View): string {
  const { paint, now, isWhole, directory } = view;
  const part = statusOfAddon(report, addon.name);
  const own = { ...part, problems: part.problems.filter((problem) => addonOfItem(problem) === addon.name) };
  const held = isWhole ? [] : describeHeld(own.held);
  const warnings = addon.warnings?.map((warning) => `Warning: ${warning}`) ?? [];
  const [problems = [], pins = [], ...effects] = causesIn(own, now);
  const message = ownMessage(addon, own).filter((text) => !view.common.has(text));
  const failedPods = describeFailedPods(addon, isWhole);
  // A failed hook's message suggests `keelson status ADDON` for the log. Remove that hint if the log is printed here.
  const hint = isWhole && failedPods.length > 0 ? `; for its log, see keelson status ${addon.name}` : "";
  const causes = [
    problems.map((text) => text.replace(hint, "")),
    pins,
    message,
    failedPods,
    ...effects,
    held,
    warnings,
  ];
  const hasMore = (addon.chart ?? addon.held) !== undefined || own.objects.some(({ after }) => after !== undefined);
  if (causes.flat().length === 0 && !(isWhole && hasMore)) return "";
  const name = shellQuote(addon.name);
  const steps = [
    ...nextSteps(addon, own, directory),
    ...(isWhole || !hasHolds(own.held) ? [] : [["To review and confirm", `keelson prune ${name}`] as const]),
    ...(addon.held === undefined || addon.state === "broken"
      ? []
      : [["To keep the objects", "restore their files"] as const]),
  ];
  const state = cellOf(appearanceOfAddon(addon), paint);
  const version = describeVersion(addon, isWhole);
  const title = `${paint.strong(escapeControls(addon.name))}: ${state.paint(state.text)}`;
  const details: NextStep = ["For details", `keelson status ${name}`];
  return `${title}${version === "" ? "" : `; ${escapeControls(version)}`}\n${printCauses(causes, { steps, details }, view)}${printOverrides(own, view)}`;
}

/** Prints the status entries that do not belong to any of the listed add-ons. */
function printSetCauses(report: StatusReport, names: ReadonlySet<string>, view: View): string {
  const { hold, suspended, overrides, leftOut, held } = report;
  const isOther = (item: Parameters<typeof addonOfItem>[0]): boolean => !names.has(addonOfItem(item) ?? "");
  const rest = {
    ...report,
    files: report.files?.filter(isOther) ?? [],
    problems: report.problems.filter(isOther),
    objects: report.objects.filter(isOther),
    pins: report.pins?.filter(isOther) ?? [],
    pauses: report.pauses?.filter(isOther) ?? [],
    dependencies: report.dependencies?.filter(isOther) ?? [],
  };
  const [objects, more, waiting] = [
    held.objects.filter(isOther),
    held.more?.filter(isOther),
    held.waiting?.filter(isOther),
  ];
  const removed = { objects, more: more ?? [], waiting: waiting ?? [], findings: held.findings ?? [] };
  const causes = [
    hold === undefined ? [] : [describeHold(hold, view.now)],
    suspended === undefined
      ? []
      : [
          `Objects that differ from revision ${suspended.revision}, which an older release had pinned, are not written to`,
        ],
    [...view.common],
    ...causesIn(rest, view.now),
    view.isWhole ? [] : describeHeld(removed),
    overrides?.warnings?.map(({ message, ...place }) => `Warning: ${formatPlace(place)}: ${message}`) ?? [],
    leftOut === undefined ? [] : [`Not shown (status size limit): ${formatSummary({ ...leftOut }, [])}`],
  ];
  if (causes.flat().length === 0) return "";
  const hasFailure =
    rest.problems.some(({ file }) => file !== "") || rest.objects.some(({ state }) => state === "failed");
  const steps: readonly NextStep[] = [
    ...(hasFailure ? [stepOf(checkFix(), report, view.directory)] : []),
    ...((hold ?? suspended) === undefined ? [] : [["To end the rollback", "keelson resume"] as const]),
    ...(!hasHolds(removed) || view.isWhole ? [] : [["To review and confirm", "keelson prune"] as const]),
  ];
  const details: NextStep = ["For details", "keelson status --all"];
  return `${view.paint.strong("The set:")}\n${printCauses(causes, { steps, details }, view)}`;
}

/**
 * Prints the explanations in `causes`, and the suggested commands in `steps`. If an explanation was omitted or truncated,
 * also suggests the command in `details`.
 */
function printCauses(
  causes: readonly (readonly string[])[],
  { steps, details }: { readonly steps: readonly NextStep[]; readonly details: NextStep },
  { paint, isWhole, columns }: View,
): string {
  const print = (texts: readonly string[], maxLines?: number): string =>
    texts.map((text) => wrapText(text, { columns, indent: 2, maxLines })).join("");
  const whole = print(causes.flat());
  const firsts = causes.flatMap((list) => (list.length > SHORT.causes + 1 ? abridged(list, SHORT.causes) : list));
  const text = isWhole ? whole : print(firsts, SHORT.lines);
  const rows = [...steps, ...(text === whole ? [] : [details])];
  return (
    text +
    formatTable(
      rows.map(([purpose, command]) => [{ text: `${purpose}:`, paint: paint.faint }, command]),
      2,
    )
  );
}

function printSet(report: Shown, { paint, now, isWhole }: View): string {
  const { phase, message, summary, revision, lastChange, lastDrift } = report;
  const { desired = 0, converged = 0, ready = 0 } = summary;
  const addons = addonsOf(report);
  const unready = addons.filter(({ state }) => state !== "ready");
  const unpruned = (label: string, isSelected: (item: HeldItem) => boolean): string[][] => {
    const items = isWhole ? [] : [...report.held.objects, ...(report.held.more ?? [])].filter(isSelected);
    return items.length === 0 ? [] : [[label, `${describeItems(items)}: see keelson prune`]];
  };
  const note = (label: string, of: ChangeNote | undefined): string[][] =>
    of === undefined ? [] : [[label, `${formatAge(of.at, now)} ago: ${describeRef(of.object)} ${of.text}`]];
  // Show the overall message next to the phase, unless an add-on has the same message and so prints it already. A status
  // that is filtered to one add-on has such a duplicate.
  const isOwn = message !== undefined && !report.addons?.some((addon) => addon.message === message);
  return formatTable([
    ["Phase:", { ...stateCell("phase", phase, paint), text: isOwn ? `${phase}: ${message}` : phase }],
    ...(addons.length < 2 ? [] : [["Add-ons:", `${addons.length - unready.length} of ${addons.length} ready`]]),
    ["Objects:", `${converged} of ${desired} in sync, ${ready} ready`],
    ...unpruned("Left over:", ({ leftOver }) => leftOver === true),
    ...unpruned("Kept:", (item) => !canConfirm(item) && item.leftOver !== true),
    ...permissionRows(report),
    ...clusterRows(report),
    ...(report.set === "" ? [] : [["Set:", report.set]]),
    ["Directory:", report.path],
    ...readerOf(report, report.path).overrides.map((path) => ["Overrides:", path]),
    ...[report.artifact ?? []].flat().map((artifact) => [artifactLabel(artifact), describeArtifact(artifact)]),
    ["Leader:", leaderText(report, isWhole)],
    ...(isWhole && revision !== undefined ? [["Revision:", String(revision)]] : []),
    ...(isWhole || report.daemon?.state !== "running" ? [["Written:", `${formatAge(report.updated, now)} ago`]] : []),
    ...(isWhole ? note("Last change:", lastChange) : []),
    ...note("Last drift:", lastDrift),
  ]);
}

function leaderText({ instance, leader, daemon }: Shown, isWhole: boolean): string {
  if (leader === undefined) return `none: this status is from a single apply by ${instance}`;
  const how = isWhole ? ` (${ELECTION[leader.election]}${leader.lease === undefined ? "" : ` ${leader.lease}`})` : "";
  if (daemon === undefined || daemon.state === "stopped") return `${instance}${how}`;
  return `${instance}${how}; ${daemon.state}${isWhole || daemon.state !== "running" ? `: ${daemon.message}` : ""}`;
}

const ELECTION: Readonly<Record<"follow" | "lease" | "always", string>> = {
  follow: "follows the Lease",
  lease: "holds the Lease",
  always: "no election",
};
