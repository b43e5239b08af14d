import { describe, expect, it } from "vitest";
import type { EarlierRender, HookRun, PackageRecord, Render, Revision } from "../../../history/index.ts";
import type { ManifestObject } from "../../../manifest/index.ts";
import type { FoundPackage } from "../../../source/index.ts";
import { inputKey } from "../versions/digests.ts";
import type { LiveObjects } from "./live-objects.ts";
import { nextStep, obstacleOf, type Situation } from "./next-step.ts";
import { newRun } from "./records.ts";

const hook = (event: string) => ({ hooks: [event] }) as unknown as ManifestObject;
const CLUSTER = { version: "1.34", apis: "a b", unavailable: [] };
const render = (input: string, more: Partial<Render> = {}): Render => ({
  ...{ folder: "db", namespace: "db", input, legacyInput: `all of ${input}`, id: `id of ${input}` },
  ...{ objects: [], hooks: [], chart: { name: "db", version: "1" }, ...more },
});
const files = (input: string, { spec = {}, ...more }: { spec?: object } & Record<string, unknown> = {}) =>
  ({
    ...{ kind: "valid", name: "db", folder: "db", input, legacyInput: `all of ${input}` },
    ...{
      descriptor: { metadata: { name: "db", namespace: "db" }, spec: { chart: "db.tgz", ...spec } },
      tree: new Map(),
      ...more,
    },
  }) as unknown as FoundPackage;
const INVALID = { kind: "invalid", name: "db", folder: "db", input: "broken", problems: [] } as const;
const failed = (event: HookRun["event"], retry?: number): HookRun => ({
  ...newRun("run", event),
  failure: { message: "no", retryAt: 2_000, retry },
});
const ROLLED_BACK = {
  record: {
    active: render("2"),
    earlier: [{ ...render("1"), pack: { name: "p", chunks: 1 } } satisfies EarlierRender],
  },
  running: { renders: { db: "id of 1" } } as unknown as Revision,
};

interface Row extends Partial<Situation> {
  readonly name: string;
  readonly record?: Partial<PackageRecord>;
  readonly live?: Partial<LiveObjects>;
  readonly step?: string;
  readonly obstacle?: string;
}

const ROWS: readonly Row[] = [
  { name: "the files of the active render need nothing" },
  { name: "other files are rendered", found: files("2"), step: "render" },
  { name: "a refresh is rendered", requests: { refresh: 5 }, step: "render" },
  { name: "a refresh is followed once", requests: { refresh: 5 }, record: { refreshed: 5 } },
  { name: "a retry without a failure renders nothing", requests: { retry: 5 } },
  { name: "invalid files keep the active render", found: INVALID },
  { name: "files that are being written wait", found: files("2"), isBeingWritten: true },
  { name: "a pinned or lagging package renders nothing", found: files("2"), isFollowing: false },
  { name: "a comment only updates the record", found: files("1", { legacyInput: "other" }), step: "sync" },
  { name: "so do values that moved", found: files("1", { aliasOf: "moved", merged: "1" }), step: "sync" },
  { name: "and values that became secret", found: files("1", { secrets: "s" }), step: "sync" },
  { name: "and a renamed folder", found: files("1", { folder: "10-db" }), step: "sync" },
  { name: "an upgrade waits for its dependency", found: files("2"), awaited: "cni", obstacle: "dependency" },
  { name: "so does a reinstallation", record: { isUninstalled: true }, awaited: "cni", obstacle: "dependency" },
  {
    name: "so does an edited EnsureExists chart that becomes Reconcile",
    record: { active: render("1", { owesUpgrade: true }) },
    awaited: "cni",
    obstacle: "dependency",
  },
  { name: "an upgrade waits for the end of a pause", found: files("2"), isPaused: true, obstacle: "pause" },
  { name: "so does a refresh", requests: { refresh: 5 }, isPaused: true, obstacle: "pause" },
  {
    name: "a pause is awaited before a dependency",
    found: files("2"),
    isPaused: true,
    awaited: "dns",
    obstacle: "pause",
  },
  { name: "a rejected input is not rendered", found: files("2"), barred: [inputKey("2")], obstacle: "rejected" },
  {
    name: "nor is it if its values have moved",
    found: files("other", { merged: "2" }),
    barred: [inputKey("2")],
    obstacle: "rejected",
  },
  {
    name: "the input of the revision that runs waits for nothing",
    ...ROLLED_BACK,
    ...{ awaited: "cni", isPaused: true, barred: [inputKey("1")] },
    step: "render",
  },
  {
    name: "an older input is compared with the cluster without waiting for dependencies",
    record: ROLLED_BACK.record,
    awaited: "cni",
    obstacle: "dependency",
    step: "return",
  },
  {
    name: "an older input that does not run is an upgrade",
    record: ROLLED_BACK.record,
    cannotReturn: true,
    awaited: "cni",
    obstacle: "dependency",
  },
  { name: "a restored record is checked first", record: { isRestored: true }, found: files("2"), step: "verify" },
  {
    name: "also under a pin",
    record: { isRestored: true },
    running: ROLLED_BACK.running,
    isFollowing: false,
    step: "verify",
  },
  { name: "a take-over is completed", record: { isMigrating: true }, step: "migrate" },
  { name: "hooks run once their objects are applied", record: { run: newRun("run", "post-upgrade") }, step: "hook" },
  { name: "but not before", record: { run: newRun("run", "post-upgrade") }, live: { isReadyFor: () => false } },
  { name: "nor during a pause", record: { run: newRun("run", "post-upgrade") }, isPaused: true },
  { name: "a failed hook waits for its back-off", record: { run: failed("post-upgrade") } },
  { name: "which ends with its time", record: { run: failed("post-upgrade") }, now: 2_000, step: "hook" },
  { name: "or with a retry", record: { run: failed("post-upgrade", 4) }, requests: { retry: 5 }, step: "hook" },
  { name: "but not with the retry before it", record: { run: failed("post-upgrade", 5) }, requests: { retry: 5 } },
  { name: "other files end a failed hook", record: { run: failed("post-upgrade") }, found: files("2"), step: "hook" },
  ...[
    { name: "a new API is rendered for", capabilities: { ...CLUSTER, apis: "a b c" }, step: "rerender" },
    { name: "so is one that was removed", capabilities: { ...CLUSTER, apis: "a" }, step: "rerender" },
    { name: "but not one that is unavailable", capabilities: { ...CLUSTER, apis: "a", unavailable: ["b"] } },
    {
      name: "nor any while a revision runs",
      capabilities: { ...CLUSTER, apis: "a b c" },
      running: ROLLED_BACK.running,
    },
  ].map((row) => ({ ...row, record: { active: render("1", { capabilities: CLUSTER }) } })),
  { name: "Unmanaged is stored first", found: files("1", { spec: { mode: "Unmanaged" } }), step: "orphan" },
  {
    name: "and runs no delete hook if the folder is removed",
    record: { isOrphaning: true, active: render("1", { hooks: [hook("pre-delete")] }) },
    found: undefined,
    live: { isRemovalConfirmed: () => true },
  },
  {
    name: "a confirmed removal runs its delete hooks",
    record: { active: render("1", { hooks: [hook("pre-delete")] }) },
    found: undefined,
    live: { isRemovalConfirmed: () => true },
    step: "uninstall",
  },
  ...[
    { name: "a held deletion does not keep a package without workloads installed", step: "mark-uninstalled" },
    { name: "that is stored only once", record: { isUninstalled: true } },
    { name: "and never skips delete hooks", record: { active: render("1", { hooks: [hook("post-delete")] }) } },
  ].map((row) => ({ ...row, found: undefined, isRemoved: true, live: { isUninstalledExceptHeld: () => true } })),
];

describe("the next step of a package", () => {
  it.each(ROWS)("$name", ({ name: _, record: changed, live, step, obstacle, ...given }) => {
    const record = { name: "db", isInstalled: true, active: render("1"), ...changed };
    const situation: Situation = {
      ...{ found: files("1"), isBeingWritten: false, isFollowing: true, isPaused: false, isListed: true },
      ...{ barred: [], requests: {}, capabilities: CLUSTER, now: 1_000, ...given },
    };
    const objects = { isReadyFor: () => true, isUninstalled: () => false, isRemovalConfirmed: () => false, ...live };

    expect([nextStep(record, situation, objects as LiveObjects)?.kind, obstacleOf(record, situation)]).toEqual([
      step,
      obstacle,
    ]);
  });
});
