import { KeelsonError } from "../../errors/index.ts";
import { type Command, DIRECTORY_OPERAND } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { escapeLines } from "../output-stream.ts";

const DAYS = "365";

/** A kubeconfig of its own for the daemon. */
export const kubeconfigCommand: Command = {
  kind: "backed",
  name: "kubeconfig",
  group: "keep",
  summary: "make an account with the least rights, and its kubeconfig",
  description:
    "Makes the ServiceAccount, roles and bindings that keelson rbac prints for the directory, and a kubeconfig that holds a token of that account and nothing else, for its owner alone to read: for a static pod, which cannot use a ServiceAccount, and for any daemon outside of the cluster. Run again it renews the token; a daemon takes the new one without a restart.",
  operands: [DIRECTORY_OPERAND],
  options: [
    {
      name: "out",
      value: "PATH",
      required: true,
      help: "the file to write; one that this command did not write is refused",
    },
    {
      name: "days",
      value: "N",
      fallback: DAYS,
      help: "how long the token is good for; the API server may grant less",
    },
  ],
  examples: [
    { args: "kubeconfig addons/ --out keelson.conf", does: "an account for this directory, and its kubeconfig" },
  ],
  exitCodes: [
    { code: EXIT.ok, meaning: "the file is written" },
    { code: EXIT.changes, meaning: "it is, but files have problems or kinds are unknown; the rest is covered" },
    { code: EXIT.user, meaning: "refused: the file is somebody else's, or the server's certificate is not verified" },
  ],
  settings: "rbac",
  takesDirectory: true,
  async run({ operations, settings, io, host, options }) {
    const path = options.get("out") ?? "";
    const days = daysOf(options.get("days") ?? DAYS);
    const { account, expires, problems } = await operations.kubeconfig(settings, { path, days }, io);
    host.progress.clear();
    host.stdout.write(escapeLines(`${path}: ServiceAccount ${account}, until ${expires}\n`));
    for (const { file, line, message } of problems) {
      host.stderr.write(`keelson: ${file}${line === 0 ? "" : `:${line}`}: ${message}\n`);
    }
    return problems.length > 0 ? EXIT.changes : EXIT.ok;
  },
};

function daysOf(text: string): number {
  if (/^[1-9]\d{0,4}$/.test(text)) return Number(text);
  throw new KeelsonError("InvalidFlag", `--days="${text}": accepted: a number of days from 1`, { object: "--days" });
}
