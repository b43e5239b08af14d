import { isAgreed, isInteractive, YES_OPTION } from "../ask.ts";
import { type BackedInvocation, type Command, DIRECTORY_OPERAND, FILENAME_OPTIONS, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { countOf } from "../table.ts";
import { changesIn } from "./plan.ts";

/** One pass. */
export const applyCommand: Command = {
  kind: "backed",
  name: "apply",
  group: "keep",
  summary: "make one pass, then exit",
  description:
    "Makes one pass as the daemon does: admission controls, add-ons, prune, with its holds and its leadership. Where another instance leads, nothing is written. With --plan exactly the steps of a reviewed plan are taken (without the admission controls), each on the very version of the object that was planned for. On a terminal the plan is shown first, and it asks.",
  operands: [DIRECTORY_OPERAND],
  options: [
    ...FILENAME_OPTIONS,
    {
      name: "plan",
      value: "FILE",
      help: "take the steps of this plan (keelson plan -o json) and no others, or refuse; DIR defaults to the plan's",
    },
    YES_OPTION,
    OUTPUT_OPTION,
  ],
  examples: [
    { args: "apply addons/", does: "one pass over a directory" },
    { args: "apply --plan plan.json", does: "exactly what was reviewed" },
  ],
  exitCodes: [
    { code: EXIT.ok, meaning: "everything is as declared" },
    {
      code: EXIT.changes,
      meaning: "objects failed or files have problems, everything else was done; or somebody was asked, and said no",
    },
    { code: EXIT.user, meaning: "with --plan: the cluster or the directory moved since; nothing was written" },
    { code: EXIT.terminal, meaning: "another instance leads or acts; nothing was written" },
  ],
  settings: "apply",
  takesDirectory: true,
  async run(invocation) {
    const { operations, settings, io, host, options, givenFlags } = invocation;
    const plan = options.get("plan");
    if (plan === undefined && isInteractive(invocation) && !(await isPlanAgreed(invocation))) return EXIT.changes;
    const isDirectoryGiven = givenFlags.has("--addon-path");
    const isElectionConfigured =
      givenFlags.has("--leader-elect") || Boolean(host.environment.ADDON_MANAGER_LEADER_ELECTION);
    const maySkipElection = (isDirectoryGiven || plan !== undefined) && !isElectionConfigured;
    const report = await (plan === undefined
      ? operations.apply(settings, io, { maySkipElection })
      : operations.applyPlan(settings, { plan, isDirectoryGiven, maySkipElection }, io));
    const { printReport } = await import("../print-report.ts");
    const { printApply } = await import("../print-apply.ts");
    const isShort = host.stdout.isTerminal;
    printReport(host, options, { report, print: (done, paint) => printApply(done, paint, { isShort }) });
    const failed = report.objects.some(({ outcome }) => outcome === "failed");
    return failed || report.problems.length > 0 ? EXIT.changes : EXIT.ok;
  },
};

/** Shows what would change, and asks; a cluster that is as declared needs no answer. */
async function isPlanAgreed(invocation: BackedInvocation): Promise<boolean> {
  const { operations, settings, io, host, options } = invocation;
  const report = await operations.plan(settings, io);
  const changes = changesIn(report);
  if (changes === 0) return true;
  const { printReport } = await import("../print-report.ts");
  const { printPlan } = await import("../print-plan.ts");
  printReport(host, options, { report, print: (plan, paint) => printPlan(plan, paint) });
  return isAgreed(`Change ${countOf(changes, "object")}?`, invocation);
}
