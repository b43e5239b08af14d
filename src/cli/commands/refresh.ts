import { type Command, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";

/** Asks the leader, or the next `keelson apply`, to render a package again. */
export const refreshCommand: Command = {
  kind: "backed",
  name: "refresh",
  group: "act",
  summary: "render a package again",
  description:
    "Requests a new render of a package from the leader or the next keelson apply, even if its files are unchanged: for example after a change to an object that its chart looks up. As with helm upgrade, the chart generates new passwords and certificates unless it looks them up. Upgrade hooks run if the result differs. To repeat a failed hook without a new render, use keelson retry.",
  operands: [{ name: "ADDON", help: "name of the package", required: true }],
  options: [OUTPUT_OPTION],
  examples: [{ args: "refresh cilium", does: "render the chart for the cluster as it is now" }],
  exitCodes: [{ code: EXIT.ok, meaning: "the request was recorded" }],
  settings: "history",
  takesDirectory: false,
  async run({ operations, settings, io, host, options, operands: [name = ""] }) {
    const report = await operations.refresh(settings, name, io);
    const { printReport } = await import("../print/report.ts");
    printReport(host, options, {
      report,
      print: () => `Package ${name} will be rendered again, which replaces its generated values: see keelson status.\n`,
    });
    return EXIT.ok;
  },
};
