import { type Command, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { isAgreed, isInteractive, YES_OPTION } from "../terminal/ask.ts";

/** Asks the leader, or the next `keelson apply`, to render a package again. */
export const refreshCommand: Command = {
  kind: "backed",
  name: "refresh",
  group: "act",
  summary: "render a package again",
  description:
    "Requests a new render of a package from the leader or the next keelson apply, even if its files are unchanged: for example after a change to an object that its chart looks up. As with helm upgrade, the chart generates new passwords and certificates unless it looks them up. Nothing else replaces the passwords of a package with data, so on a terminal it asks first. Upgrade hooks run if the result differs. To repeat a failed hook without a new render, use keelson retry.",
  operands: [{ name: "ADDON", help: "name of the package", required: true }],
  options: [
    {
      name: "undo",
      help: "restore the passwords that the last refresh of a package with data has replaced; repeat it to go further back",
    },
    YES_OPTION,
    OUTPUT_OPTION,
  ],
  examples: [
    { args: "refresh cilium", does: "render the chart for the cluster as it is now" },
    { args: "refresh db --undo", does: "give a database its earlier password back" },
  ],
  exitCodes: [
    { code: EXIT.ok, meaning: "the request was recorded" },
    { code: EXIT.changes, meaning: "you answered no" },
  ],
  settings: "history",
  takesDirectory: false,
  async run(invocation) {
    const { operations, settings, io, host, options } = invocation;
    const [name = ""] = invocation.operands;
    const isUndo = options.has("undo");
    const effect = isUndo ? "restores the passwords from before its last refresh" : "replaces its generated values";
    if (isInteractive(invocation) && (await operations.refreshConcernsData(settings, name, io))) {
      const question = `This renders ${name} again, and ${effect}. Data in its volumes may need the current passwords. Continue?`;
      if (!(await isAgreed(question, invocation))) return EXIT.changes;
    }
    const report = await operations.refresh(settings, { name, isUndo }, io);
    const { printReport } = await import("../print/report.ts");
    printReport(host, options, {
      report,
      print: () => `Package ${name} will be rendered again, which ${effect}: see keelson status.\n`,
    });
    return EXIT.ok;
  },
};
