import type { HeldReport } from "../../controllers/addon/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import { isAgreed, isInteractive, YES_OPTION } from "../ask.ts";
import { type BackedInvocation, type Command, OUTPUT_OPTION } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import type { Paint } from "../print-report.ts";
import { countOf } from "../table.ts";

/** Releases held deletes. */
export const pruneCommand: Command = {
  kind: "backed",
  name: "prune",
  group: "act",
  summary: "delete what is held or left over",
  description:
    "Lists the objects that left the directory and are held or left over, with the reason. On a terminal it asks, and the daemon deletes them then; a script names the digest of the list that somebody has read. A list that has changed since is refused.",
  operands: [],
  options: [
    {
      name: "confirm",
      value: "DIGEST",
      help: "release the list with this digest, as status, plan and this command print it",
    },
    YES_OPTION,
    OUTPUT_OPTION,
  ],
  examples: [
    { args: "prune", does: "what is held or left over, and the question whether it is to go" },
    { args: "prune --confirm 3f2a9c", does: "in a script, with the digest of the list that was read" },
  ],
  exitCodes: [
    { code: EXIT.ok, meaning: "released, or nothing is held" },
    { code: EXIT.changes, meaning: "listed, and not released" },
    { code: EXIT.user, meaning: "refused: the held list is another one by now" },
  ],
  settings: "prune",
  takesDirectory: false,
  async run(invocation) {
    const { operations, settings, io, host, options } = invocation;
    const digest = options.get("confirm") ?? (await agreedDigest(invocation));
    if (typeof digest === "number") return digest;
    // A script whose look-up found nothing.
    if (digest === "") {
      throw new KeelsonError("InvalidFlag", '--confirm="": empty; accepted: the digest that keelson status prints', {
        object: "--confirm",
      });
    }
    const report = await operations.confirmPrune(settings, digest, io);
    const { printReport } = await import("../print-report.ts");
    const { printConfirm } = await import("../print-confirm.ts");
    printReport(host, options, { report, print: printConfirm });
    return EXIT.ok;
  },
};

/** Lists what is held, and asks: its digest, or the exit code where nothing is to be released. */
async function agreedDigest(invocation: BackedInvocation): Promise<string | number> {
  const { operations, settings, io, host, options } = invocation;
  const { held } = await operations.status(settings, io);
  const { printReport } = await import("../print-report.ts");
  const { printHeld } = await import("../print-held.ts");
  const print = (report: HeldReport, paint: Paint): string =>
    report.objects.length === 0 ? "Nothing is held or left over.\n" : printHeld(report, paint, settings.set);
  printReport(host, options, { report: held, print });
  if (held.objects.length === 0) return EXIT.ok;
  if (held.digest === undefined || (!isInteractive(invocation) && !options.has("yes"))) return EXIT.changes;
  const count = held.objects.filter(({ confirmable }) => confirmable).length;
  return (await isAgreed(`Delete ${countOf(count, "object")}?`, invocation)) ? held.digest : EXIT.changes;
}
