import { expect, it } from "vitest";
import { silentLogger } from "../../../base/log/index.ts";
import { EMPTY_STATE, type Reason } from "../../decide/index.ts";
import { desired, knownObjects, live } from "../../samples.case.ts";
import type { Unready } from "../judge/facts.ts";
import { type DesiredRow, unreadyIn } from "./addon-rows.ts";
import { Dependencies, type DependenciesPorts } from "./dependencies.ts";

interface Row {
  readonly name: string;
  /** The engine's state of the only object in `a.yaml`. That file is the add-on being waited for. */
  readonly row?: object;
  /** Why `a.yaml` does not run its files. */
  readonly choice?: Reason["kind"];
  readonly typo?: string;
  readonly isChanging?: true;
  /** If set, the object is unready only because these nodes are lost. */
  readonly lostNodes?: readonly string[];
  readonly network?: Unready;
  readonly after?: string;
  readonly error?: string;
  /** The expected reason for waiting; undefined if the wait is about to end. */
  readonly reason?: string;
  readonly isTemporary?: true;
}

const OBJECT = desired({});
const applied = (more: object = {}) => live({}, { applied: OBJECT.digest, readiness: "Current", ...more });

const ROWS: readonly Row[] = [
  { name: "nothing if its dependency is in sync and ready" },
  {
    name: "nothing if only the Pods of lost nodes are not ready",
    row: { live: applied({ readiness: "InProgress", unready: "1 of 2" }) },
    lostNodes: ["n2"],
  },
  {
    name: "a rollout",
    row: { live: applied({ readiness: "InProgress", unready: "0 of 1" }) },
    reason: "is not ready: 0 of 1",
    isTemporary: true,
  },
  {
    name: "a failed workload",
    row: { live: applied({ readiness: "Failed", unready: "no" }) },
    reason: "not ready: no",
  },
  {
    name: "an object that is not applied",
    row: { live: undefined, decision: { kind: "step" } },
    reason: "not applied",
  },
  {
    name: "a paused change",
    row: { decision: { kind: "paused", step: { reason: { kind: "changed" } } } },
    reason: "is paused and out of sync",
  },
  {
    name: "drift",
    row: { decision: { kind: "step", step: { reason: { kind: "drifted" } } } },
    reason: "has drifted",
    isTemporary: true,
  },
  { name: "nodes without a network", network: { reason: "n1 is down", isTemporary: false }, reason: "n1 is down" },
  { name: "a render", choice: "rendering", reason: "is being rendered", isTemporary: true },
  { name: "the dependency's own dependencies", choice: "dependency", reason: "its own dependencies" },
  { name: "a rollback", choice: "pinned", reason: "is rolled back" },
  { name: "an invalid pin", choice: "invalid-request", reason: "an invalid control entry" },
  { name: "a typo", typo: "a.yaml: invalid YAML", reason: "has an error" },
  { name: "an add-on without objects", after: "b.yaml", reason: "declares no object" },
  { name: "a cycle", error: "web waits for itself", reason: "web waits for itself" },
  { name: "a source that is still being copied", isChanging: true, reason: "only just changed", isTemporary: true },
];

it.each(ROWS)("a package waits for $name", async ({ row, choice, typo, after = "a.yaml", ...expected }) => {
  const object = { ...[...knownObjects([OBJECT], [applied()]).objects][0], ...row } as DesiredRow;
  const manifests = { digest: "1", members: new Map([[OBJECT.key, { digest: OBJECT.digest }]]) };
  const history = [{ revision: 1, version: { id: choice ?? "1", manifests } }];
  const addons = new Map<string, object>([
    ["a.yaml", { source: { plain: manifests, error: typo }, settings: { after: [] }, history, renders: [] }],
    ["web", { source: { input: "2" }, settings: { after: [after] }, history: [], renders: [] }],
  ]);
  const state = { ...EMPTY_STATE, addons, generation: expected.isChanging ? 1 : 0 };
  const unready = (rows: readonly DesiredRow[]) =>
    unreadyIn(rows, () => expected.lostNodes !== undefined) ?? expected.network;
  const cluster = { matches: () => object.decision.kind !== "step", isReady: () => unready([object]) === undefined };
  const dependency = { addon: "web", origin: { file: "web", line: 1 }, after: [after], error: expected.error };
  const ports = {
    view: {
      state,
      situation: { state, cluster },
      offered: { rules: { dependencies: [dependency] } },
      choiceOf: (name: string) => ({
        reason: { kind: name === "web" ? "dependency" : (choice ?? "current"), pin: { revision: 1, by: "alice" } },
      }),
      control: {},
      rowOf: () => object,
    },
    packages: { viewOf: () => undefined },
    engine: { health: { isSynced: true } },
    clock: { now: () => 1 },
    pods: { read: async () => {} },
    unreadyIn: unready,
    log: silentLogger,
    onChange: () => {},
  };
  const dependencies = new Dependencies(ports as unknown as DependenciesPorts);

  await dependencies.update();

  const reasons = expected.reason === undefined ? [] : [expect.stringContaining(expected.reason)];
  expect(dependencies.reports.map(({ reason }) => reason)).toEqual(reasons);
  expect(dependencies.isWorthWaiting).toBe(expected.isTemporary === true);
});
