import { spawn } from "node:child_process";
import type { DashboardAddress } from "../../dashboard/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import type { Command } from "../command.ts";
import { EXIT } from "../exit-codes.ts";

/** The way to the dashboard. */
export const dashboardCommand: Command = {
  kind: "backed",
  name: "dashboard",
  group: "look",
  summary: "open the leader's dashboard in a browser",
  description:
    "Finds the Pod of the instance that leads, forwards a port of this machine to it by kubectl, and opens the browser, until stopped. The browser is signed in as the user of the kubeconfig. A client certificate cannot do that: name a ServiceAccount by --account, or sign in there with a token.",
  operands: [],
  options: [
    { name: "port", value: "PORT", fallback: "0", help: "on this machine; 0: any free one" },
    { name: "account", value: "NAMESPACE/NAME", help: "sign in as this ServiceAccount, with a token for eight hours" },
    { name: "sriov", help: "that of the SR-IOV operator, where another Pod keeps add-ons" },
    { name: "no-browser", help: "only print the address" },
  ],
  examples: [{ args: "dashboard --context production", does: "of another cluster" }],
  exitCodes: [{ code: EXIT.ok, meaning: "stopped by a signal" }],
  settings: "status",
  takesDirectory: false,
  async run({ operations, settings, io, host, options }) {
    const port = Number(options.get("port") ?? "0");
    if (!Number.isInteger(port) || port < 0 || port > 65_535) {
      const message = `--port="${options.get("port")}": accepted: a port from 0 to 65535`;
      throw new KeelsonError("InvalidFlag", message, { object: "--port" });
    }
    const opens = host.stdout.isTerminal && !options.has("no-browser");
    const onReady = ({ url, signIn }: DashboardAddress): void => {
      host.progress.clear();
      host.stdout.write(`${url} (ctrl-C ends it)\n`);
      if (opens) openBrowser(signIn ?? url);
      else if (signIn !== undefined) host.stdout.write(`${signIn} signs in whoever opens it first\n`);
    };
    const onDirections = (text: string): void => host.stdout.write(`${text}\n`);
    const account = accountOf(options.get("account"));
    await operations.openDashboard(
      settings,
      { port, isSriov: options.has("sriov"), account, onReady, onDirections },
      io,
    );
    return EXIT.ok;
  },
};

function accountOf(text: string | undefined): { readonly namespace: string; readonly name: string } | undefined {
  if (text === undefined) return undefined;
  const [, namespace, name] = /^([^/\s]+)\/([^/\s]+)$/.exec(text) ?? [];
  if (namespace !== undefined && name !== undefined) return { namespace, name };
  throw new KeelsonError("InvalidFlag", `--account="${text}": accepted: NAMESPACE/NAME`, { object: "--account" });
}

/** Where there is no browser, the address has been printed. */
function openBrowser(url: string): void {
  const program = process.platform === "darwin" ? "open" : "xdg-open";
  spawn(program, [url], { stdio: "ignore", detached: true })
    .on("error", () => {})
    .unref();
}
