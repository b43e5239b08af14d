import type { StatusReport } from "../../controllers/addon/index.ts";
import { escapeControls } from "../../log/index.ts";
import { type BackedInvocation, type Command, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { cutLines } from "../table.ts";

/** What the daemon says of itself. */
export const statusCommand: Command = {
  kind: "backed",
  name: "status",
  group: "look",
  summary: "show what the daemon says of itself",
  description:
    "Reads the daemon's own record in the cluster: its add-ons by file, what is not as declared or not ready, what is held, and why; and asks whether the daemon still runs. With --watch it goes on: a live view on a terminal, one line for each change elsewhere, one JSON object for each with -o json.",
  operands: [],
  options: [
    { name: "all", short: "A", help: "also the add-ons that are well, a line each" },
    { name: "watch", short: "w", help: "go on showing changes, until stopped" },
    OUTPUT_OPTION,
  ],
  examples: [
    { args: "status", does: "how things stand" },
    { args: "status --watch", does: "the same, as it changes" },
  ],
  exitCodes: [{ code: EXIT.ok, meaning: "there is a record, whatever it says" }],
  settings: "status",
  takesDirectory: false,
  async run(invocation) {
    const { operations, settings, io, host, options } = invocation;
    if (options.get("watch") === "true") return watch(invocation);
    const report = await operations.status(settings, io);
    const { printReport } = await import("../print-report.ts");
    const { printStatus } = await import("../print-status.ts");
    const isWhole = options.has("all");
    printReport(host, options, { report, print: (status, paint) => printStatus(status, paint, { isWhole }) });
    return EXIT.ok;
  },
};

/** Clears the screen and what scrolled off it, and goes home. */
const CLEAR = "\u001b[H\u001b[2J\u001b[3J";

async function watch(invocation: BackedInvocation): Promise<number> {
  const { operations, settings, io, host, options } = invocation;
  const textOf = await viewOf(invocation);
  const isLive = host.stdout.isTerminal && (options.get("output") ?? "table") === "table";
  let shown: StatusReport | undefined;
  const explain = async (report: StatusReport): Promise<void> => {
    const explained = await operations.explainStatus(settings, report, io);
    if (shown === report) host.stdout.write(textOf(explained, report));
  };
  await operations.watchStatus(
    settings,
    (report) => {
      host.progress.clear();
      host.stdout.write(textOf(report, shown));
      shown = report;
      // A view without reasons is still one.
      if (isLive && report?.healthy === false) explain(report).catch(() => {});
      return false;
    },
    io,
  );
  return EXIT.ok;
}

/** What is written for a status that follows another. */
async function viewOf({
  host,
  options,
}: BackedInvocation): Promise<(report: StatusReport | undefined, before: StatusReport | undefined) => string> {
  const { formatYaml, paintFor } = await import("../print-report.ts");
  const { printStatus, statusLines } = await import("../print-status.ts");
  const format = options.get("output");
  const isWhole = options.has("all");
  return (report, before) => {
    if (report === undefined) return "no daemon has written a status for this set yet\n";
    if (format === "json") return `${escapeControls(JSON.stringify(report))}\n`;
    if (format === "yaml") return `---\n${formatYaml(report)}`;
    if (host.stdout.isTerminal) {
      const { rows, columns } = host.stdout;
      return CLEAR + fitted(cutLines(printStatus(report, paintFor(host), { isWhole }), columns), rows);
    }
    return statusLines(before, report)
      .map((line) => `${escapeControls(line)}\n`)
      .join("");
  };
}

/** A view that is longer than the screen loses its end, not its head. */
function fitted(text: string, rows: number | undefined): string {
  const lines = text.split("\n");
  if (rows === undefined || lines.length <= rows) return text;
  return `${lines.slice(0, rows - 2).join("\n")}\n… ${lines.length - rows + 1} more lines\n`;
}
