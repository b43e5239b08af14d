import { isAgreed as isConfirmed, isInteractive, YES_OPTION } from "../ask.ts";
import { type BackedInvocation, type Command, type CommandOption, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { parseRevision, REVISION_OPERAND } from "../revision-operand.ts";

/** Why, for journal, history and status. */
export const REASON_OPTION: CommandOption = {
  name: "reason",
  value: "TEXT",
  help: "a reason to record in history, journal and status",
};

/** Back to a revision. */
export const rollbackCommand: Command = {
  kind: "backed",
  name: "rollback",
  group: "act",
  summary: "roll back the set or one add-on to a revision",
  description:
    "The leader applies the revision and pins it: changes to the directory wait until keelson resume. With ADDON, only this add-on is rolled back and the others follow the directory. Fails if the API server no longer serves a kind in the revision.",
  operands: [REVISION_OPERAND],
  options: [
    REASON_OPTION,
    { name: "dry-run", help: "preview the changes without rolling back" },
    YES_OPTION,
    OUTPUT_OPTION,
  ],
  examples: [
    { args: "rollback 7 --dry-run", does: "preview a rollback" },
    { args: 'rollback 7 --reason "DNS fails"', does: "roll back the whole set to revision 7" },
  ],
  exitCodes: [
    { code: EXIT.ok, meaning: "the request is stored for the leader" },
    { code: EXIT.changes, meaning: "you answered no" },
    { code: EXIT.user, meaning: "the revision or add-on does not exist, or a kind is no longer served" },
  ],
  settings: "history",
  takesDirectory: false,
  async run(invocation) {
    const { operations, settings, io, host, options, operands } = invocation;
    const revision = parseRevision(operands[0], "REV");
    if (options.has("dry-run") || isInteractive(invocation)) {
      await showChanges(revision, invocation);
      if (options.has("dry-run")) return EXIT.ok;
      if (!(await isConfirmed(`Go back to revision ${revision}, and hold it?`, invocation))) return EXIT.changes;
    }
    const isAgreed = options.has("yes") || isInteractive(invocation);
    const report = await operations.rollback(settings, { revision, reason: options.get("reason"), isAgreed }, io);
    const { printReport } = await import("../print-report.ts");
    const { printRollback } = await import("../print-hold.ts");
    printReport(host, options, { report, print: printRollback });
    return EXIT.ok;
  },
};

/** What differs from the set in force, the newest, to the revision. */
async function showChanges(to: number, { operations, settings, io, host, options }: BackedInvocation): Promise<void> {
  const { revisions } = await operations.history(settings, io);
  const from = revisions.at(-1)?.revision ?? to;
  const report = await operations.diffRevisions(settings, { from, to }, io);
  const { printReport } = await import("../print-report.ts");
  const { printRevisionDiff } = await import("../print-history.ts");
  printReport(host, options, { report, print: printRevisionDiff });
}
