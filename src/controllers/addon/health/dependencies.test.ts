import { expect, it } from "vitest";
import type { ObjectRow } from "../../../engine/index.ts";
import { silentLogger } from "../../../log/index.ts";
import type { ValidPackage } from "../../../source/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import { desired, desiredSet, directoryOf, knownObjects, live } from "../samples.case.ts";
import { type Decision, Decisions, SOURCE } from "../versions/decide.ts";
import type { Unready } from "./addon-rows.ts";
import { Dependencies, type DependenciesPorts } from "./dependencies.ts";

interface Row {
  readonly name: string;
  /** The engine's state of the only object in `a.yaml`. That file is the add-on being waited for. */
  readonly row?: object;
  readonly decision?: Partial<Decision>;
  readonly files?: Record<string, string>;
  readonly isChanging?: true;
  /** If set, the object is unready only because these nodes are lost. */
  readonly lostNodes?: readonly string[];
  readonly network?: Unready;
  readonly after?: string;
  readonly error?: string;
  /** The expected reason for waiting; undefined if the dependent add-on may be rendered. */
  readonly reason?: string;
  readonly isTemporary?: true;
}

const OBJECT = desired({});
const applied = (more: object = {}) => live({}, { applied: OBJECT.digest, readiness: "Current", ...more });
const REVISION = { kind: "revision" } as Decision["version"];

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
  { name: "a render", decision: { stage: "rendering" }, reason: "is being rendered", isTemporary: true },
  { name: "the dependency's own dependencies", decision: { stage: "waiting" }, reason: "its own dependencies" },
  { name: "a rollback", decision: { stage: "pinned", version: REVISION }, reason: "is rolled back" },
  { name: "an invalid pin", decision: { stage: "control-error" }, reason: "an invalid control entry" },
  { name: "a typo", files: { "a.yaml": "a: [" }, reason: "has an error" },
  { name: "an add-on without objects", after: "b.yaml", reason: "declares no object" },
  { name: "a cycle", error: "web waits for itself", reason: "web waits for itself" },
  { name: "a source that is still being copied", isChanging: true, reason: "only just changed", isTemporary: true },
];

it.each(ROWS)("a package waits for $name", async ({ row, decision, files = {}, after = "a.yaml", ...expected }) => {
  const web = { name: "web", folder: "web", input: "2", annotations: { "keelson.dev/after": { value: after } } };
  const dependency = { addon: "web", manifest: undefined, origin: { file: "web", line: 1 }, after: [after] };
  const directory = directoryOf(files, {
    packages: [{ ...web, waitsFor: "dependency" } as unknown as PackageView],
    rules: { dependencies: [{ ...dependency, error: expected.error }], rollbackAfter: new Map(), problems: [] },
  });
  const objects = [...knownObjects([OBJECT], [applied()]).objects].map((each) => ({ ...each, ...row }) as ObjectRow);
  const decisions = new Decisions(new Map([["a.yaml", { version: SOURCE, stage: "current", ...decision }]]));
  const ports = {
    engine: {
      objects,
      desired: { ...desiredSet([OBJECT]), snapshot: directory.snapshot.sequence },
      health: { isSynced: true, isReachable: true },
      plan: () => ({ kept: [] }),
      redeclare: async () => {},
    },
    pipeline: { current: directory, update: async () => {} },
    memory: { isEmpty: false, take: () => {} },
    enforced: () => ({ decisions }),
    evidence: { settlesAt: () => (expected.isChanging ? 2 : 0) },
    clock: { monotonic: () => 1, now: () => 1 },
    pods: { read: async () => {}, ignoredNodes: () => expected.lostNodes ?? [] },
    network: { unreadyIn: () => expected.network },
    log: silentLogger,
    onChange: () => {},
  };
  const dependencies = new Dependencies(ports as unknown as DependenciesPorts, undefined);

  await dependencies.update();

  const reasons = expected.reason === undefined ? [] : [expect.stringContaining(expected.reason)];
  expect(dependencies.reports.map(({ reason }) => reason)).toEqual(reasons);
  expect(dependencies.awaitedBy(web as unknown as ValidPackage)).toBe(expected.reason && after);
  expect(dependencies.isWorthWaiting).toBe(expected.isTemporary === true);
});
