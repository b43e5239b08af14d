import { execFile } from "node:child_process";
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { afterAll, beforeAll, expect, it, type TestContext } from "vitest";
import {
  describeWithControlPlane,
  eventually,
  type FaultAction,
  type FaultMatch,
  repositoryRoot,
} from "../control-plane/index.ts";
import { type Admin, adminOf, configMap, file, fresh, PATIENT, startKeelson } from "./fixture/index.ts";

/** How many times the program is killed at each {@link Point}. */
const RUNS = Number(process.env.KEELSON_CRASH_RUNS ?? "8");
const POST_SECRET = { method: "POST", path: /\/namespaces\/keelson-system\/secrets$/ };

/**
 * A point at which to kill the program while it stores a change as a revision, applies it, and records it in the audit
 * journal. `kill` says which API request or which stage of the journal write triggers the kill.
 */
interface Point {
  readonly name: string;
  readonly kill:
    | { readonly kind: "request"; readonly match: FaultMatch; readonly action: FaultAction }
    | { readonly kind: "journal"; readonly at: "before" | "within" | "after" };
}

const at = (name: string, match: FaultMatch, when: "before" | "after"): Point => ({
  name,
  kill: { kind: "request", match, action: { kind: "hang", when } },
});

const POINTS: readonly Point[] = [
  at(
    "an apply was carried out, and its response never came",
    { method: "PATCH", path: /\/configmaps\/.*-b$/ },
    "after",
  ),
  { name: "the first journal line is due", kill: { kind: "journal", at: "before" } },
  { name: "half of the first journal line is written", kill: { kind: "journal", at: "within" } },
  { name: "the first journal line is written", kill: { kind: "journal", at: "after" } },
  at("nothing of the state is stored", POST_SECRET, "before"),
  at("the manifests are stored, but not the state", { ...POST_SECRET, nth: 2 }, "before"),
  at("the state's pack is stored, and the response never came", { ...POST_SECRET, nth: 2 }, "after"),
];

/**
 * Kills the program with SIGKILL at each {@link Point}. After the restart, the history must match the cluster. This is
 * checked with the API server and `keelson audit verify`.
 */
describeWithControlPlane(
  "a program that is killed between apply, journal line and revision",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await adminOf(plane());
    });
    afterAll(() => admin?.close());

    const runs = POINTS.flatMap((point) =>
      Array.from({ length: RUNS }, (_, run) => [point.name, run + 1, point] as const),
    );
    it.concurrent.for(runs)("agrees with the cluster after: %s (%i)", async ([, run, { kill }], context) => {
      const set = fresh(`killed-${run}`);
      const proxy = await plane().startFaultProxy();
      const kubeconfig = plane().kubeconfigThrough(proxy, "keelson");
      const fault = kill.kind === "request" ? proxy.addFault(kill.match, kill.action) : undefined;
      const stateDir = temporary(context);
      const env = { KEELSON_STATE_DIR: stateDir };
      const preload = join(repositoryRoot, "test/faults/preload/journal-kill.cjs");
      const killing =
        kill.kind === "journal" ? { NODE_OPTIONS: `--require=${preload}`, KEELSON_TEST_KILL_AT: kill.at } : {};
      const files = { "a.yaml": file(configMap(`${set}-a`), configMap(`${set}-b`), configMap(`${set}-c`)) };
      const killed = startKeelson(context, { kubeconfig, set, files, env: { ...env, ...killing } });
      if (fault === undefined) await killed.ended();
      else {
        await eventually("the program has reached the point", () => fault.hits > 0, PATIENT);
        await killed.end("SIGKILL");
        fault.remove();
      }

      const again = startKeelson(context, { kubeconfig, set, directory: killed.directory, env });
      await again.converged(admin, 3);
      const cli = (...args: readonly string[]): Promise<Ran> => runCli(args, { set, stateDir, kubeconfig });
      const secrets = `/api/v1/namespaces/keelson-system/secrets?labelSelector=app.kubernetes.io/part-of=keelson,keelson.dev/set=${set}`;
      const polling = { ...PATIENT, intervalMs: 250 };
      await eventually(
        "a revision and its objects are stored",
        async () => (await admin.list(secrets)).length >= 2,
        polling,
      );
      const { revisions } = JSON.parse((await cli("history", "-o", "json")).out);
      expect(revisions).toMatchObject([{ revision: 1, objects: 3, result: "applied" }]);
      const { contents } = JSON.parse((await cli("show", "1", "-o", "json")).out);
      expect(contents.map((each: Content) => each.object.name)).toEqual([`${set}-a`, `${set}-b`, `${set}-c`]);
      const check = await cli("audit", "verify");
      // Accept a missing journal (exit code 3). The program may have been killed after it applied all objects, but before it
      // wrote the first journal line. After the restart it then has nothing to apply, so it never creates the journal.
      if (check.code !== 3) expect(check).toMatchObject({ code: 0 });
      else expect(check.out).toContain("there is no journal");
    });
  },
  { auditLog: false, controllerManager: false },
);

interface Content {
  readonly object: { readonly name: string };
}

interface Ran {
  readonly code: number;
  readonly out: string;
}

function temporary(context: TestContext): string {
  const path = mkdtempSync(join(tmpdir(), "keelson-killed-"));
  context.onTestFinished(() => rmSync(path, { recursive: true, force: true }));
  return path;
}

function runCli(
  args: readonly string[],
  on: { readonly set: string; readonly stateDir: string; readonly kubeconfig: string },
): Promise<Ran> {
  const { set, stateDir, kubeconfig } = on;
  const env = {
    PATH: process.env.PATH,
    HOME: dirname(kubeconfig), // One code cache for all runs halves the CPU time of a command.
    KUBECONFIG: kubeconfig,
    KEELSON_SET: set,
    KEELSON_STATE_DIR: stateDir,
  };
  return new Promise((resolve) => {
    execFile(join(repositoryRoot, "bin/keelson"), args, { env }, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), out: out === "" ? err : out }),
    );
  });
}
