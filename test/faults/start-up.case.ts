import { expect, it } from "vitest";
import { eventually, type FaultAction, type FaultMatch } from "../control-plane/index.ts";
import { firstOrAll } from "../nightly.ts";
import type { ProxiedFixture } from "./answers.case.ts";
import { configMap, crd, custom, file, fresh, PATIENT } from "./fixture/index.ts";

const FAULTS: readonly (readonly [string, FaultAction])[] = [
  ["403", { kind: "respond", status: 403 }],
  ["500", { kind: "respond", status: 500 }],
  ["truncated responses", { kind: "truncate", bytes: 30 }],
  ["no answers", { kind: "hang", when: "before" }],
  ["401", { kind: "respond", status: 401 }],
  ["404", { kind: "respond", status: 404 }],
  ["429", { kind: "respond", status: 429, headers: { "retry-after": "1" } }],
  ["503", { kind: "respond", status: 503 }],
  ["cut connections", { kind: "cut", when: "before" }],
  ["responses that are not JSON", { kind: "respond", status: 200, body: "<html>who are you?</html>" }],
];

/**
 * The daemon's startup requests. Each entry gets its own fault, because a fault hits only a limited number of requests. With
 * one shared fault, the first requests would use up that number.
 */
const REQUESTS: readonly FaultMatch[] = [
  { path: /\/serviceaccounts\/default$/ },
  { method: "GET", path: /\/configmaps\/keelson-status-[^/]+$/ },
  { method: "PATCH", path: /\/configmaps\/keelson-status-[^/]+$/, times: 1 },
  { method: "POST", path: /\/keelson-system\/configmaps$/, times: 1 },
  { method: "GET", path: /\/keelson-system\/configmaps$/ },
  { path: /^\/api$/ },
  { path: /^\/apis$/ },
  { path: /\/customresourcedefinitions$/ },
  { path: /\/apiservices$/ },
  { path: /^\/api\/v1\/configmaps$/ },
  { path: /^\/api\/v1\/secrets$/ },
  { method: "GET", path: /\/default\/configmaps(\/|$)/ },
];

/**
 * Injects faults into the requests that the daemon sends only at startup. The daemon must recover and miss no later change.
 */
export function startUpCases({ admin, proxy, start }: ProxiedFixture): void {
  it.concurrent.for(firstOrAll(4, FAULTS))(
    "starts despite %s at every request of its startup, and misses nothing later",
    async ([, action], context) => {
      const index = FAULTS.findIndex(([, each]) => each === action);
      const set = fresh(`start-${index}`);
      const through = await proxy();
      const times = action.kind === "hang" ? 1 : 2;
      const faults = REQUESTS.map((request) => through.addFault({ times, ...request }, action));
      const kind = set.replaceAll("-", "");
      const keelson = start(context, through, {
        set,
        files: { "a.yaml": file(configMap(`${set}-a`), configMap(`${set}-b`), custom(kind, "later")) },
        // Use a short timeout only if requests hang, because on a busy machine healthy requests can exceed it too.
        kubectlOptions: `--request-timeout=${action.kind === "hang" ? 3 : 30}s`,
        // Use a long resync interval, so that only a working watch can detect the changes.
        env: { TEST_ADDON_CHECK_INTERVAL_SEC: "600" },
      });
      await keelson.statusWhere(admin(), "both ConfigMaps converged", ({ summary }) => summary.converged === 2);
      // Check that each entry of REQUESTS hit its fault, except the last entry. That request reads one object by name, and
      // the daemon skips it if the watch recovers first.
      expect(REQUESTS.slice(0, -1).filter((_request, at) => faults[at]!.hits === 0)).toEqual([]);

      await admin().create("/apis/apiextensions.k8s.io/v1/customresourcedefinitions", crd(kind));
      await keelson.converged(admin(), 3);
      await admin().patch(`/api/v1/namespaces/default/configmaps/${set}-a`, { data: { a: "drift" } });
      await eventually("drift is repaired", async () => (await value(`${set}-a`)) === "1", PATIENT);

      expect(keelson.isRunning).toBe(true);
    },
  );

  async function value(name: string): Promise<string | undefined> {
    return (await admin().get(`/api/v1/namespaces/default/configmaps/${name}`))?.data?.a;
  }
}
