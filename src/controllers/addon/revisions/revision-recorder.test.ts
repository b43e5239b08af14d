import { describe, expect, it } from "vitest";
import { ManualClock } from "../../../async/index.ts";
import type { EngineStatus } from "../../../engine/index.ts";
import { type Revision, type RevisionDraft, type RevisionSummary, setDigest } from "../../../history/index.ts";
import { ChangeLog, silentLogger } from "../../../log/index.ts";
import { desired, desiredSet, directoryOf, engineStatus, kept } from "../samples.case.ts";
import { Decisions } from "../versions/decide.ts";
import { RevisionRecorder } from "./revision-recorder.ts";
import { SetDigests } from "./set-digests.ts";

const { signal } = new AbortController();
const held = kept("b", { filter: "doubtful-source", isHidden: true });
const hidden = { ...held, live: { ...held.live, hasApplyEntry: true } };
const contentsOf = (...names: readonly string[]): Revision["contents"] =>
  names.map((name) => {
    const { key, ref, manifest } = desired({ name });
    return { key, ref, manifest, mode: "Reconcile" };
  });

/** A fixture whose directory declares only the ConfigMap `a`. `newest` names the ConfigMaps in the newest revision, if any. */
function fixture(...newest: readonly string[]) {
  const stored: string[] = [];
  const set = desiredSet([desired({ name: "a" })]);
  let status: EngineStatus = engineStatus({ kept: [hidden] });
  const summary = { revision: 1 } as RevisionSummary;
  const digests = new SetDigests();
  const warnings: unknown[] = [];
  const log = { ...silentLogger, warn: (_: string, fields: unknown) => warnings.push(fields) };
  let directory = "";
  const recorder = new RevisionRecorder({
    store: {
      list: async () => (newest.length === 0 ? [] : [summary]),
      load: async () => ({ ...summary, contents: contentsOf(...newest) }),
      record: async ({ objects, digest, source, details }: RevisionDraft) => {
        directory = source?.digest ?? digest;
        const lacking = details?.incomplete?.map((addon) => `without ${addon}`) ?? [];
        stored.push([...objects.map(({ ref }) => ref.name), ...lacking].join(" "));
        return { summary: { ...summary, ...details }, isNew: true, total: 1 };
      },
      members: async () =>
        new Map(
          contentsOf(...newest).map(({ key, mode, manifest }) => [
            key,
            { mode, digest: manifest.digest, ...manifest.origin, pack: 0 },
          ]),
        ),
    },
    engine: {
      desired: set,
      isBusy: false,
      status: () => status,
      object: () => undefined,
      plan: () => ({ steps: [] }) as never,
      addonOf: () => "b.yaml",
    },
    evidence: { wasElsewhere: () => false, mounts: new Set(), invalidFiles: new Set(), settlesAt: () => 0 },
    resolve: async () => set,
    retention: { prune: async () => {} },
    unrecorded: {
      addons: new Set(),
      changedBy: () => new Set(),
      declaring: async () => {},
      onRecorded: async () => {},
    },
    enforced: () => ({ directory: directoryOf({ "b.yaml": "a: [" }), decisions: new Decisions(), cause: undefined }),
    changeLog: new ChangeLog(silentLogger),
    lag: { lag: undefined },
    ...{ digests, clock: new ManualClock(), log, instance: "test", limit: 10, onRevision: () => {} },
  });
  const unblock = (): void => {
    status = engineStatus();
  };
  return { recorder, stored, warnings, unblock, digest: () => directory };
}

describe("a revision of a directory with an error", () => {
  it("has the objects that the error hides, until a user confirms their deletion", async () => {
    const { recorder, stored, unblock, digest } = fixture("a", "b");

    await recorder.flush(signal);
    await recorder.flush(signal);
    expect(stored).toEqual(["a b"]);
    expect(digest()).toBe(setDigest(contentsOf("a", "b")));

    unblock();
    await recorder.flush(signal);
    expect(stored).toEqual(["a b", "a"]);
    expect(digest()).toBe(setDigest(contentsOf("a")));
  });

  it("names the add-on of a hidden object that is in no revision", async () => {
    const { recorder, stored, warnings } = fixture();

    await recorder.flush(signal);

    expect(stored).toEqual(["a without b.yaml"]);
    expect(warnings).toEqual([{ problem: expect.stringContaining("revision 1 lacks objects of b.yaml") }]);
  });
});
