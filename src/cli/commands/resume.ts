import { ADDON_OPERAND, ADDON_OPTION, type Command, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";

/** Ends a rollback, so that Keelson applies the source files again instead of the earlier revision. */
export const resumeCommand: Command = {
  kind: "backed",
  name: "resume",
  group: "act",
  summary: "end a rollback and follow the directory again",
  description:
    "Unpins one add-on, or everything. The leader then applies the directory, including all changes made since the rollback.",
  operands: [ADDON_OPERAND],
  options: [ADDON_OPTION, OUTPUT_OPTION],
  examples: [{ args: "resume", does: "follow the directory again" }],
  exitCodes: [{ code: EXIT.ok, meaning: "the request is stored for the leader" }],
  settings: "history",
  takesDirectory: false,
  async run({ operations, settings, io, host, options }) {
    const report = await operations.resume(settings, io, options.get("addon"));
    const { printReport } = await import("../print/report.ts");
    const { printResume } = await import("../print/hold.ts");
    printReport(host, options, { report, print: printResume });
    return EXIT.ok;
  },
};
