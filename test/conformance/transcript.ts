import { spawn } from "node:child_process";

/** A kubectl command line with its input, and the part of its output to compare. */
export interface Command {
  readonly arguments: readonly string[];
  readonly input?: string;
  /** A shell command that takes the place of the editor. */
  readonly editor?: string;
  /** Commands to run after this command has printed its first line. They cause the events that a `--watch` command prints. */
  readonly meanwhile?: readonly Command[];
  /** Removes the output that always differs between servers; default: {@link normalize}. */
  readonly keep?: (output: string) => string;
}

/** The exit code and output of a kubectl command. */
export interface Outcome {
  readonly command: string;
  readonly exitCode: number;
  readonly output: string;
}

const DEADLINE_MS = 30_000;

/** The kubectl to test with. Defaults to the one on PATH, so that the tests also cover an older client. */
export const KUBECTL: string = process.env.KEELSON_TEST_KUBECTL ?? "kubectl";

/** Runs kubectl with a kubeconfig; output is stdout, then stderr. */
export function kubectl(kubeconfig: string, command: Command): Promise<Outcome> {
  const { arguments: args, input = "", editor = "false", meanwhile = [] } = command;
  return new Promise((resolve, reject) => {
    const home = process.env.HOME ?? "/tmp";
    const child = spawn(KUBECTL, args, {
      env: { ...process.env, KUBECONFIG: kubeconfig, HOME: home, NO_COLOR: "1", KUBE_EDITOR: editor },
    });
    const timer = setTimeout(() => child.kill("SIGKILL"), DEADLINE_MS);
    let stdout = "";
    let stderr = "";
    child.stdout.on("data", (chunk) => {
      stdout += chunk;
    });
    child.stderr.on("data", (chunk) => {
      stderr += chunk;
    });
    child.stdout.once("data", () => {
      void (async () => {
        for (const each of meanwhile) await kubectl(kubeconfig, each);
      })().catch(reject);
    });
    child.on("error", reject);
    child.on("close", (code) => {
      clearTimeout(timer);
      resolve({ command: args.join(" "), exitCode: code ?? -1, output: stdout + stderr });
    });
    child.stdin.end(input);
  });
}

/** Replaces UIDs, times, ages and allocated addresses with placeholders, so that two servers' output can be compared. */
export function normalize(output: string): string {
  return (
    output
      .replace(/[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}/g, "<uid>")
      .replace(/\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(\.\d+)?Z/g, "<time>")
      .replace(/\w{3}, \d\d \w{3} \d{4} \d\d:\d\d:\d\d \+\d{4}/g, "<time>")
      .replace(/resourceVersion: "\d+"/g, 'resourceVersion: "<rv>"')
      .replace(/\b10\.96\.\d+\.\d+\b/g, "<ip>")
      .replace(/(?<=\s)\d+(s|m|h|d)(\d+s)?(?=\s|$)/gm, "<age>")
      .replace(/\/tmp\/[\w.-]+\/?/g, "/tmp/<file>/")
      .replace(/^(---|\+\+\+|diff) .*$/gm, "$1")
      // Ignore two differences that arise because only the real cluster has controllers. The controllers annotate
      // Deployments, which shifts the line numbers in a diff. They also create EndpointSlices, which changes how empty
      // endpoints are shown.
      .replace(/^@@ .* @@$/gm, "@@")
      .replace(/^(Endpoints:\s*)<none>$/gm, "$1")
      .replace(/(web:80 \()<none>\)/g, "$1)")
      .replace(/[ \t]+/g, " ")
      .replace(/ $/gm, "")
  );
}
