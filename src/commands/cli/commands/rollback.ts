import { KeelsonError } from "../../../base/errors/index.ts";
import type { RollbackTarget } from "../../operations/index.ts";
import { ADDON_OPTION, type BackedInvocation, type Command, type CommandOption, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { parseRevision } from "../flags/revision-operand.ts";
import { isAgreed as isConfirmed, isInteractive, YES_OPTION } from "../terminal/ask.ts";

/** `--reason`. The text is recorded in the journal, the history and the status. */
export const REASON_OPTION: CommandOption = {
  name: "reason",
  value: "TEXT",
  help: "a reason to record in history, journal and status",
};

/** Rolls back to a revision. */
export const rollbackCommand: Command = {
  kind: "backed",
  name: "rollback",
  group: "act",
  summary: "roll back the set or one add-on to a revision",
  description:
    "The leader applies the revision and pins it: changes to the directory wait until keelson resume. With ADDON, only this add-on is rolled back and the others follow the directory. Without REV, an edit that could not be applied counts as the newest version, so the running one is pinned; run the command again to go further back. Fails if the API server no longer serves a kind in the revision.",
  operands: [
    { name: "ADDON", help: "only this add-on; omit it to roll back the whole set" },
    { name: "REV", help: "number of a revision; with ADDON, the default is its previous version" },
  ],
  options: [
    ADDON_OPTION,
    REASON_OPTION,
    { name: "dry-run", help: "preview the changes without rolling back" },
    { name: "restore-secrets", help: "roll back even if that brings back an earlier value of a valuesFrom Secret" },
    YES_OPTION,
    OUTPUT_OPTION,
  ],
  examples: [
    { args: "rollback calico", does: "undo the last change of one add-on" },
    { args: "rollback 7 --dry-run", does: "preview a rollback" },
    { args: 'rollback 7 --reason "DNS fails"', does: "roll back the whole set to revision 7" },
  ],
  exitCodes: [
    { code: EXIT.ok, meaning: "the request is stored for the leader" },
    { code: EXIT.changes, meaning: "you answered no" },
    { code: EXIT.user, meaning: "the revision or add-on does not exist, or the rollback is refused" },
  ],
  settings: "history",
  takesDirectory: false,
  async run(invocation) {
    const { operations, settings, io, host, options } = invocation;
    const { revision, addon } = await targetOf(invocation);
    const target = { revision, addon, ...(options.has("restore-secrets") && { restoresSecrets: true }) };
    if (options.has("dry-run") || isInteractive(invocation)) {
      await showChanges(target, invocation);
      if (options.has("dry-run")) return EXIT.ok;
      if (!(await isConfirmed(`Roll back ${addon ?? "all add-ons"} to revision ${revision}?`, invocation)))
        return EXIT.changes;
    }
    const isAgreed = options.has("yes") || isInteractive(invocation);
    const report = await operations.rollback(settings, { ...target, reason: options.get("reason"), isAgreed }, io);
    const { printReport } = await import("../print/report.ts");
    const { printRollback } = await import("../print/hold.ts");
    printReport(host, options, { report, print: printRollback });
    return EXIT.ok;
  },
};

/** Parses the operands: `REV`, `ADDON`, `ADDON REV` or `REV ADDON`. */
async function targetOf({ operations, settings, io, options, operands }: BackedInvocation): Promise<RollbackTarget> {
  const at = operands.findLastIndex((operand) => /^\d+$/.test(operand));
  const [addon, extra] = [options.get("addon"), ...operands.filter((_, index) => index !== at)].filter(
    (each) => each !== undefined,
  );
  if (extra !== undefined)
    throw new KeelsonError("InvalidFlag", `"${extra}": expected one add-on and one revision number`);
  if (addon === undefined || at >= 0) return { revision: parseRevision(operands[at], "REV"), addon };
  return { revision: await operations.previousRevision(settings, addon, io), addon };
}

/** Prints what the rollback would change. */
async function showChanges(
  target: RollbackTarget,
  { operations, settings, planSettings, io, host, options }: BackedInvocation,
): Promise<void> {
  const report = await operations.previewRollback(settings, { ...target, planSettings }, io);
  const { printReport } = await import("../print/report.ts");
  const { printRevisionDiff } = await import("../print/history.ts");
  printReport(host, options, { report, print: printRevisionDiff });
}
