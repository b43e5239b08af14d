import { type Command, DIRECTORY_OPERAND, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";

/** Takes over what kubectl kept as an ApplySet. */
export const adoptCommand: Command = {
  kind: "backed",
  name: "adopt",
  group: "keep",
  summary: "take over a Helm release or a kubectl ApplySet",
  description:
    "Takes over the members of a kubectl ApplySet that the directory declares. This set becomes the owner of their fields and label, and kubectl can no longer apply or prune the ApplySet. -n is the parent's namespace. Other members are listed and left unchanged; nothing is deleted. With helm/NAME it accepts the package NAME as an upgrade of the Helm release NAME, for one hour; keelson status and keelson plan show how they differ. A release that equals its package is migrated without this command.",
  operands: [
    { name: "PARENT", help: "helm/NAME, or the ApplySet's parent: KIND/NAME, or the name of a Secret", required: true },
    DIRECTORY_OPERAND,
  ],
  options: [
    {
      name: "field-manager",
      value: "NAME",
      fallback: "kubectl",
      help: "the --field-manager that kubectl applied the members with",
    },
    { name: "dry-run", help: "preview the result without writing" },
    OUTPUT_OPTION,
  ],
  examples: [{ args: "adopt secret/my-set addons/ --dry-run", does: "preview the adoption" }],
  exitCodes: [
    { code: EXIT.ok, meaning: "adopted; with --dry-run: adoption is possible" },
    { code: EXIT.changes, meaning: "some members could not be adopted; run the command again" },
    {
      code: EXIT.user,
      meaning: "kubectl does not manage the ApplySet, or its members cannot be listed; nothing was written",
    },
  ],
  settings: "plan",
  takesDirectory: true,
  async run({ operations, settings, io, host, options, operands }) {
    const what = {
      parent: operands[0] ?? "",
      fieldManager: options.get("field-manager") ?? "",
      isDryRun: options.get("dry-run") === "true",
    };
    const { printReport } = await import("../print-report.ts");
    if (what.parent.startsWith("helm/")) {
      const accepted = await operations.adoptRelease(
        settings,
        { ...what, name: what.parent.slice("helm/".length) },
        io,
      );
      const release = `Helm release ${accepted.release?.namespace}/${accepted.package}, revision ${accepted.release?.revision},`;
      const print = (): string =>
        `${release} ${what.isDryRun ? "would" : "will"} be upgraded to the package of the same name and namespace.\n`;
      printReport(host, options, { report: accepted, print });
      return EXIT.ok;
    }
    const report = await operations.adopt(settings, what, io);
    const { printAdopt } = await import("../print-adopt.ts");
    printReport(host, options, { report, print: printAdopt });
    return report.members.every(({ error }) => error === undefined) ? EXIT.ok : EXIT.changes;
  },
};
