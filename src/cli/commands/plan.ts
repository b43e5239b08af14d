import { KeelsonError } from "../../errors/index.ts";
import type { PlanReport } from "../../operations/index.ts";
import {
  ADDON_OPERAND,
  ADDON_OPTION,
  type BackedInvocation,
  type Command,
  type CommandOption,
  DIRECTORY_OPERAND,
  FILENAME_OPTIONS,
  OUTPUT_OPTION,
} from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { MAY_REMOVE_OPTION, requireAnnounced } from "../flags/announced-removals.ts";
import { reportText } from "../print/report-text.ts";
import { shellQuote } from "../terminal/shell-quote.ts";

const FORMAT_OPTION: CommandOption = {
  ...OUTPUT_OPTION,
  words: [...(OUTPUT_OPTION.words ?? []), "markdown"],
  help: "output format; markdown is for a comment on a pull request",
};

/** The approximate number of bytes that flags such as `--context` and `--set` add to a command that the plan suggests. */
const SUGGESTION_BYTES = 200;

/** Previews the changes that one reconciliation pass would make. */
export const planCommand: Command = {
  kind: "backed",
  name: "plan",
  group: "keep",
  summary: "preview the changes that apply would make",
  description:
    "Compares a directory or one file with the cluster, and shows a summary for each add-on, then each step with its reason and changed fields. Writes nothing. --offline compares with a saved state (keelson sandbox --save) or an empty cluster.",
  operands: [DIRECTORY_OPERAND, ADDON_OPERAND],
  options: [
    ADDON_OPTION,
    ...FILENAME_OPTIONS,
    { name: "offline", help: "plan without a cluster: against --snapshot, or against an empty cluster" },
    { name: "snapshot", value: "PATH", help: "with --offline: the saved state to plan against" },
    {
      name: "explain",
      value: "OBJECT",
      help: "show the file, planned action and field managers of one object (KIND/NAMESPACE/NAME)",
    },
    { name: "fields", help: "print every object with its fields, also new objects and repeated changes" },
    { name: "summary", help: "print a complete summary, and no steps" },
    {
      name: "max-bytes",
      value: "NUMBER",
      help: "with -o markdown: leave out details beyond this size; 0 for no limit (default: 60000)",
    },
    MAY_REMOVE_OPTION,
    FORMAT_OPTION,
  ],
  examples: [
    { args: "plan addons/", does: "preview the changes to the current cluster" },
    { args: "plan addons/ -o json > plan.json", does: "for keelson apply --plan" },
    {
      args: "plan addons/ --explain Deployment/kube-system/dns",
      does: "one object: its file, its fields and who owns them",
    },
  ],
  exitCodes: [
    { code: EXIT.ok, meaning: "no changes" },
    { code: EXIT.changes, meaning: "there are changes" },
    {
      code: EXIT.user,
      meaning: "files have errors, so the plan is incomplete; or --may-remove does not allow a removal",
    },
  ],
  settings: "plan",
  takesDirectory: true,
  async run(invocation) {
    const { operations, settings, io, host, options } = invocation;
    const maxBytes = limitOf(options);
    const snapshot = options.get("snapshot");
    if (snapshot !== undefined && !options.has("offline")) {
      const message = `--snapshot="${snapshot}": only with --offline, which plans against it`;
      throw new KeelsonError("InvalidFlag", message, { object: "--snapshot" });
    }
    const object = options.get("explain");
    if (object !== undefined) {
      if (options.get("output") === "markdown")
        throw new KeelsonError("InvalidFlag", "-o markdown: not with --explain");
      const explained = await operations.explain(settings, object, io);
      const { printReport: print } = await import("../print/report.ts");
      const { printExplain } = await import("../print/explain.ts");
      print(host, options, { report: explained, print: printExplain });
      return EXIT.ok;
    }
    const report = await (options.has("offline")
      ? operations.planOffline(settings, snapshot, io, options.get("addon"))
      : operations.plan(settings, io, options.get("addon")));
    await printPlanned(report, invocation, maxBytes);
    await requireAnnounced(report, invocation.allOf("may-remove"));
    const changes = changesIn(report) > 0 || report.packages?.some(({ hooks }) => hooks.length > 0);
    if (report.problems.length > 0) return EXIT.user;
    return changes ? EXIT.changes : EXIT.ok;
  },
};

/** How many objects a plan would write to. */
export function changesIn({ steps }: Pick<PlanReport, "steps">): number {
  return steps.filter(({ action }) => action !== "hold" && action !== "keep" && action !== "wait").length;
}

/** Parses `--max-bytes`, and rejects flags that the output format would ignore. */
function limitOf(options: BackedInvocation["options"]): number | undefined {
  const [format, text] = [options.get("output"), options.get("max-bytes")];
  if (options.has("summary") && (options.has("fields") || format === "json" || format === "yaml"))
    throw new KeelsonError("InvalidFlag", "--summary: not with --fields, -o json or -o yaml");
  if (text === undefined) return undefined;
  if (format !== "markdown" || !/^\d+$/.test(text))
    throw new KeelsonError(
      "InvalidFlag",
      `--max-bytes="${text}": expected a number of bytes, together with -o markdown`,
    );
  return Number(text) || Number.POSITIVE_INFINITY;
}

/**
 * Returns the `keelson plan` command line that prints the same plan in text format. It omits flags such as `--context` and
 * `--set`, which are added later, when the command line is printed.
 */
function commandOf({ settings, options }: BackedInvocation, { environment = [] }: PlanReport): string {
  const flags = [
    ...["addon", "snapshot"].map((name) => [name, options.get(name)]),
    ["kube-version", options.has("offline") ? settings.kubeVersion : undefined],
    ["environment", environment.join(",") || (settings.environment && "none")],
    ...settings.overrides.map((path) => ["overrides", path]),
  ].flatMap(([name, value]) => (value === undefined ? [] : `--${name} ${shellQuote(value)}`));
  const switches = ["offline", "fields"].flatMap((name) => (options.has(name) ? `--${name}` : []));
  return ["keelson plan", shellQuote(settings.addonPath), ...flags, ...switches].join(" ");
}

async function printPlanned(
  report: PlanReport,
  invocation: BackedInvocation,
  limit: number | undefined,
): Promise<void> {
  const { host, io, options } = invocation;
  const view = { isWhole: options.has("fields"), isSummary: options.has("summary") };
  if (options.get("output") === "markdown") {
    const { MAX_COMMENT_BYTES, printPlanMarkdown } = await import("../print/plan-markdown.ts");
    const [maxBytes, command] = [limit ?? MAX_COMMENT_BYTES, commandOf(invocation, report)];
    const within = (bytes: number): string =>
      reportText(host, report, (plan) => printPlanMarkdown(plan, { ...view, maxBytes: bytes, command }));
    let text = within(maxBytes);
    // The text can still exceed the limit, because `reportText` adds flags such as `--context` to the suggested commands
    // after the plan has been shortened. In that case, format the plan again with a lower limit.
    for (let room = maxBytes, round = 0; Buffer.byteLength(text) > maxBytes && round < 3; round += 1) {
      room -= 4 ** round * (Buffer.byteLength(text) - maxBytes + SUGGESTION_BYTES);
      text = within(room);
    }
    if (Buffer.byteLength(text) > maxBytes)
      io.log.warn("The plan has more than {limit} bytes: its summary, deletions and warnings are never shortened", {
        limit: maxBytes,
      });
    host.progress.clear();
    host.stdout.write(text);
    return;
  }
  const { printReport } = await import("../print/report.ts");
  const { printPlan } = await import("../print/plan.ts");
  printReport(host, options, { report, print: (plan, paint) => printPlan(plan, paint, view) });
}
