import { expect, it, type TestContext } from "vitest";
import { eventually, type FaultAction, type FaultProxy, type User } from "../control-plane/index.ts";
import {
  type Admin,
  configMap,
  configMapPath,
  ensured,
  file,
  fresh,
  type KeelsonProcess,
  type Manifest,
  PATIENT,
  type ProcessOptions,
} from "./fixture/index.ts";

/** The fixture of this suite's cases. */
export interface ProxiedFixture {
  readonly admin: () => Admin;
  /** Starts a new fault proxy in front of the API server. */
  readonly proxy: () => Promise<FaultProxy>;
  readonly start: (
    context: TestContext,
    through: FaultProxy,
    options: Omit<ProcessOptions, "kubeconfig"> & { readonly user?: User },
  ) => KeelsonProcess;
  /** The verb and status code of each of Keelson's ConfigMap writes, such as `patch 201`, keyed by ConfigMap name. */
  readonly writes: () => Promise<ReadonlyMap<string, readonly string[]>>;
}

/** Each fault that can hit a response, and the number of consecutive requests that it affects. */
const ANSWERS: Readonly<Record<string, { readonly action: FaultAction; readonly times: number }>> = {
  "401": { action: { kind: "respond", status: 401 }, times: 1 },
  "403": { action: { kind: "respond", status: 403 }, times: 1 },
  "409": { action: { kind: "respond", status: 409 }, times: 2 },
  "410": { action: { kind: "respond", status: 410 }, times: 1 },
  "422": { action: { kind: "respond", status: 422 }, times: 1 },
  "429": { action: { kind: "respond", status: 429, headers: { "retry-after": "1" } }, times: 2 },
  "500": { action: { kind: "respond", status: 500 }, times: 4 },
  "503": { action: { kind: "respond", status: 503, headers: { "retry-after": "1" } }, times: 2 },
  "504": { action: { kind: "respond", status: 504 }, times: 2 },
  "a connection cut before the request": { action: { kind: "cut", when: "before" }, times: 2 },
  "a connection cut after the request": { action: { kind: "cut", when: "after" }, times: 2 },
  "a truncated response": { action: { kind: "truncate", bytes: 40 }, times: 2 },
  "no answer": { action: { kind: "hang", when: "before" }, times: 1 },
  "no response although it was carried out": { action: { kind: "hang", when: "after" }, times: 1 },
  "a response that is not JSON": {
    action: { kind: "respond", status: 200, body: "<html>who are you?</html>" },
    times: 1,
  },
};

type Verb = "apply" | "create" | "delete" | "take over";

/** For each verb, the HTTP request that performs it on the ConfigMap `name`. */
const VERBS: Readonly<Record<Verb, (name: string) => { method: string; path: RegExp; query?: RegExp }>> = {
  apply: (name) => ({ method: "PATCH", path: pathOf(name) }),
  // Match a create by its namespace, because a POST has no object name in its path. Each object gets its own namespace.
  create: (name) => ({ method: "POST", path: new RegExp(`/namespaces/${name}/configmaps$`) }),
  delete: (name) => ({ method: "DELETE", path: pathOf(name) }),
  // The JSON patch with which Keelson takes over the fields of a client-side apply. It has a resourceVersion precondition.
  "take over": (name) => ({ method: "PATCH", path: pathOf(name), query: /^(?!.*force=)/ }),
};

function pathOf(name: string): RegExp {
  return new RegExp(`/configmaps/${name}$`);
}

interface Cell {
  readonly name: string;
  readonly verb: Verb;
  readonly fault: string;
}

function cellsOf(set: string): readonly Cell[] {
  return (Object.keys(VERBS) as Verb[]).flatMap((verb) =>
    Object.keys(ANSWERS).map((fault, index) => ({ name: `${set}-${verb.replace(" ", "-")}-${index}`, verb, fault })),
  );
}

function objectOf({ name, verb }: Cell): Manifest {
  if (verb !== "create") return configMap(name);
  return ensured(configMap(name, "1", name));
}

const livePath = ({ name, verb }: Cell): string => configMapPath(name, verb === "create" ? name : "default");

/** Tests every combination of fault and write verb, each on its own object. One daemon handles all combinations at once. */
export function answerCases({ admin, proxy, start, writes }: ProxiedFixture): void {
  it.concurrent("recovers from each single fault of each verb, deletes nothing else and creates nothing twice", async (context) => {
    const set = fresh("once");
    const cells = cellsOf(set);
    const through = await proxy();
    const faults = cells.map(({ name, verb, fault }) => ({
      cell: `${verb}: ${fault}`,
      fault: through.addFault({ ...VERBS[verb](name), times: ANSWERS[fault]?.times ?? 1 }, ANSWERS[fault]!.action),
    }));
    await prepare(admin(), cells);
    const left = cells.filter(({ verb }) => verb === "delete");
    const stays = cells.filter(({ verb }) => verb !== "delete");
    const keelson = start(context, through, {
      set,
      files: { "stays.yaml": file(...stays.map(objectOf)), "leaves.yaml": file(...left.map(objectOf)) },
      kubectlOptions: "--request-timeout=3s",
    });
    await keelson.converged(admin(), cells.length);

    keelson.remove("leaves.yaml");
    await keelson.converged(admin(), stays.length);
    for (const cell of left)
      await eventually(
        `${cell.fault}: the object is deleted`,
        async () => !(await admin().get(livePath(cell))),
        PATIENT,
      );

    expect(faults.filter(({ fault }) => fault.hits === 0).map(({ cell }) => cell)).toEqual([]);
    const answers = await writes();
    for (const cell of cells) {
      const own = answers.get(cell.name) ?? [];
      const created = cell.verb === "take over" ? 0 : 1;
      expect({ cell, created: own.filter((answer) => answer.endsWith(" 201")).length }).toEqual({ cell, created });
      const deleted = own.filter((answer) => answer === "delete 200").length;
      expect({ cell, deleted }).toEqual({ cell, deleted: cell.verb === "delete" ? 1 : 0 });
    }
    for (const cell of stays) expect((await admin().find(livePath(cell))).data).toEqual({ a: "1" });
    expect(keelson.isRunning).toBe(true);
  });

  it.concurrent("reports each object whose requests keep failing, converges the others, and converges it when the fault ends", async (context) => {
    const set = fresh("for-good");
    const through = await proxy();
    // Whether the API server executes the request despite the fault. If so, the object does not count as failing: the
    // response never arrives, but Keelson sees the result in its watch.
    const isCarriedOut = (action: FaultAction): boolean =>
      action.kind === "truncate" || ("when" in action && action.when === "after");
    const cells = Object.keys(ANSWERS).map((fault, index) => ({ name: `${set}-${index}`, fault }));
    for (const { name, fault } of cells)
      through.addFault({ method: "PATCH", path: pathOf(name) }, ANSWERS[fault]!.action);
    const failing = cells.filter(({ fault }) => !isCarriedOut(ANSWERS[fault]!.action)).map(({ name }) => name);
    const others = Array.from({ length: 20 }, (_, index) => configMap(`${set}-fine-${index}`));
    const keelson = start(context, through, {
      set,
      files: { "a.yaml": file(...cells.map(({ name }) => configMap(name)), ...others) },
      // Only requests that hang should time out. 6 s is enough for all others, even on a busy machine.
      kubectlOptions: "--request-timeout=6s",
      // Use a long interval, because the interval caps the retry back-off. Retries every second would overload a busy
      // machine.
      env: { TEST_ADDON_CHECK_INTERVAL_SEC: "20" },
    });

    const status = await keelson.statusWhere(
      admin(),
      "the others converged, and each failing object is reported",
      ({ summary }) =>
        summary.converged === others.length + cells.length - failing.length && summary.failed === failing.length,
    );

    const reported = status.objects.filter(({ state }) => state === "failed").map(({ object }) => object.name);
    expect(reported.sort()).toEqual([...failing].sort());
    expect(status.phase).toBe("degraded");
    // Keelson may mistake a broken connection for an API server outage, and log a warning. Allow at most one such warning
    // for each object that has a fault injected.
    expect(keelson.countInLog(/WRN: == The API server cannot be reached/)).toBeLessThanOrEqual(cells.length);
    through.restore();
    await keelson.converged(admin(), cells.length + others.length);
  });

  it.concurrent("waits as long as Retry-After says before it retries", async (context) => {
    const set = fresh("throttled");
    const through = await proxy();
    const slow = through.addFault(
      { method: "PATCH", path: pathOf(set) },
      { kind: "respond", status: 429, headers: { "retry-after": "4" } },
    );
    // Use a long interval, because the interval caps the delay before a retry.
    const env = { TEST_ADDON_CHECK_INTERVAL_SEC: "60" };
    const keelson = start(context, through, { set, env, files: { "a.yaml": file(configMap(set)) } });
    // The rejection happens between two polls. Start timing at the earlier poll, so that slow polling cannot make the retry
    // delay seem shorter than it was.
    let refused = performance.now();
    const isRefused = (): boolean => {
      if (slow.hits === 0) refused = performance.now();
      return slow.hits > 0;
    };
    await eventually("the request was rejected once", isRefused, PATIENT);
    await eventually("the request is retried", () => slow.hits >= 2, PATIENT);
    const waited = performance.now() - refused;
    slow.remove();

    expect(waited).toBeGreaterThan(3_900);
    await keelson.converged(admin(), 1);
  });
}

/**
 * Creates a namespace for each `create` case. For each `take over` case, creates the object as a client-side `kubectl
 * apply` would.
 */
async function prepare(admin: Admin, cells: readonly Cell[]): Promise<void> {
  await Promise.all(
    cells
      .filter(({ verb }) => verb === "create")
      .map(({ name }) =>
        admin.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name } }),
      ),
  );
  for (const { name } of cells.filter(({ verb }) => verb === "take over")) {
    const plain = {
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name, namespace: "default" },
      data: { a: "0", b: "0" },
    };
    const annotations = { "kubectl.kubernetes.io/last-applied-configuration": JSON.stringify(plain) };
    const applied = { ...plain, metadata: { ...plain.metadata, annotations } };
    await admin.create("/api/v1/namespaces/default/configmaps", applied, "kubectl-client-side-apply");
  }
}
