import { describe, expect, it } from "vitest";
import type { Revision } from "../../../history/index.ts";
import { type AddonRecord, type Candidate, decide, type Facts, SOURCE, UNKNOWN, type Version } from "./decide.ts";

const at = (revision: number, isAutomatic = false) =>
  ({ kind: "revision", revision: { revision } as Revision, isAutomatic }) as const;
const PIN = { addon: "dns", revision: 3, by: "alice", at: 1, reason: undefined, version: at(3) };
const AUTOMATIC = { ...PIN, rejected: ["bad"], version: at(3, true) };
const LAG = { reason: "behind", revision: at(9).revision };
const offered = (input: string, version = input): Candidate => ({
  stage: "current",
  isReady: true,
  digests: { input, version },
});
const withObjects = (objects: { members: string[]; moved: string[] }): Candidate => ({
  ...offered("new"),
  digests: { input: "new", version: "new", objects },
});
const stuck = (stage: Candidate["stage"]): Candidate => ({ stage, reason: "why", isReady: false });

interface Row {
  readonly name: string;
  readonly record?: Partial<AddonRecord>;
  readonly candidate?: Candidate;
  readonly facts?: Partial<Facts>;
  readonly result: readonly [Version, stage: string, ...effects: string[]];
}

const ROWS: readonly Row[] = [
  {
    name: "1: an invalid control entry keeps a rollback",
    record: { controlError: "x", active: at(3) },
    result: [at(3), "control-error"],
  },
  {
    name: "1: it outranks a pin and a lag",
    record: { controlError: "x", pin: PIN },
    facts: { lag: LAG },
    result: [SOURCE, "control-error"],
  },
  { name: "2: a user's pin becomes the active version", record: { pin: PIN }, result: [at(3), "pinned", "activates"] },
  {
    name: "2: it outranks a lag and an invalid input",
    record: { pin: PIN },
    candidate: stuck("failed"),
    facts: { lag: LAG },
    result: [at(3), "pinned", "activates"],
  },
  { name: "3: a lagging node enforces the newest revision", facts: { lag: LAG }, result: [at(9), "lagging"] },
  {
    name: "3: its old files end no automatic pin",
    record: { pin: AUTOMATIC },
    facts: { lag: LAG },
    result: [at(3, true), "lagging"],
  },
  {
    name: "3: it writes nothing to an add-on that is newer than that revision",
    record: { addon: "dns" },
    facts: { lag: { ...LAG, unrecorded: ["dns"] } },
    result: [UNKNOWN, "lagging"],
  },
  {
    name: "3: nor to any if that revision is damaged",
    facts: { lag: { ...LAG, revision: undefined } },
    result: [UNKNOWN, "lagging"],
  },
  { name: "4: an invalid input keeps the last good render", candidate: stuck("failed"), result: [SOURCE, "failed"] },
  {
    name: "4: after a resume it keeps the rollback",
    record: { active: at(3) },
    candidate: stuck("failed"),
    result: [at(3), "failed"],
  },
  {
    name: "4: an active revision that cannot be read is not replaced",
    record: { active: UNKNOWN },
    candidate: stuck("failed"),
    result: [UNKNOWN, "failed"],
  },
  {
    name: "5: the rejected input stays rolled back",
    record: { pin: AUTOMATIC },
    candidate: offered("bad"),
    result: [at(3, true), "rolled-back", "activates"],
  },
  {
    name: "5: missing files are no new attempt",
    record: { pin: AUTOMATIC },
    candidate: { stage: "current", isReady: true },
    result: [at(3, true), "rolled-back", "activates"],
  },
  {
    name: "5: nor are files that still change",
    record: { pin: AUTOMATIC },
    facts: { isSettled: false },
    result: [at(3, true), "rolled-back", "activates"],
  },
  {
    name: "5: nor is an object that has moved in",
    record: { pin: AUTOMATIC, members: [["a"]] },
    candidate: withObjects({ members: ["a", "b"], moved: ["b"] }),
    result: [at(3, true), "rolled-back", "activates"],
  },
  {
    name: "9: a new object is, even beside one that has moved in",
    record: { pin: AUTOMATIC, members: [["a"]] },
    candidate: withObjects({ members: ["a", "b", "c"], moved: ["b"] }),
    result: [SOURCE, "current", "activates", "unpin"],
  },
  {
    name: "5: a pending fix blocks the rejected version",
    record: { pin: { ...AUTOMATIC, unresumed: ["bad"] } },
    candidate: { ...stuck("hooks"), keys: ["fix"] },
    result: [at(3, true), "rolled-back", "activates", "retarget"],
  },
  {
    name: "5: but not a version that was resumed before",
    record: { pin: { ...AUTOMATIC, unresumed: [] } },
    candidate: { ...stuck("hooks"), keys: ["fix"] },
    result: [at(3, true), "rolled-back", "activates"],
  },
  {
    name: "5: a version that was rejected under another name is no fix, and can be resumed",
    record: { pin: { ...AUTOMATIC, unresumed: [] }, rejected: ["earlier"] },
    candidate: offered("earlier"),
    result: [at(3, true), "rolled-back", "activates", "retarget"],
  },
  {
    name: "5: nor is a fix before its pre hooks",
    record: { pin: AUTOMATIC },
    candidate: stuck("hooks"),
    result: [at(3, true), "rolled-back", "activates"],
  },
  {
    name: "5: a rejected input that returns is pinned again",
    record: { rejected: ["bad"], healthy: "good" },
    candidate: offered("bad"),
    result: [UNKNOWN, "rolled-back", "pin"],
  },
  {
    name: "5: a package's rejected input is pinned before it is rendered",
    record: { healthy: "good" },
    candidate: { ...stuck("waiting"), isRefused: true },
    result: [SOURCE, "rolled-back", "pin"],
  },
  {
    name: "7: a revision stays active while the package is paused",
    record: { active: at(3) },
    candidate: { ...offered("new"), isPaused: true },
    result: [at(3), "paused"],
  },
  {
    name: "7: a new version ends no automatic pin while the package is paused",
    record: { active: at(3, true), pin: AUTOMATIC },
    candidate: { ...offered("new"), isPaused: true },
    result: [at(3, true), "rolled-back", "activates"],
  },
  {
    name: "9: one resume is enough for it",
    record: { rejected: ["bad"], resumed: ["key"], healthy: "good" },
    candidate: { stage: "current", isReady: true, digests: { input: "bad", version: "bad", key: "key" } },
    result: [SOURCE, "current", "activates"],
  },
  { name: "6: a take-over applies nothing new", candidate: stuck("taking-over"), result: [SOURCE, "taking-over"] },
  {
    name: "7: a dependency keeps the rollback",
    record: { active: at(3) },
    candidate: stuck("waiting"),
    result: [at(3), "waiting"],
  },
  {
    name: "8: so does a render",
    record: { active: at(3) },
    candidate: stuck("rendering"),
    result: [at(3), "rendering"],
  },
  { name: "8: and a pre hook", record: { active: at(3) }, candidate: stuck("hooks"), result: [at(3), "hooks"] },
  { name: "9: the candidate", result: [SOURCE, "current", "activates"] },
  {
    name: "9: a resume asks for the version that was rolled back",
    record: { active: at(3, true), healthy: "good" },
    candidate: offered("bad"),
    result: [SOURCE, "current", "activates"],
  },
  {
    name: "9: post hooks follow the objects",
    record: { active: at(3) },
    candidate: { ...stuck("hooks"), isReady: true },
    result: [SOURCE, "hooks", "activates"],
  },
  {
    name: "9: a fix ends the automatic pin",
    record: { pin: AUTOMATIC },
    result: [SOURCE, "current", "activates", "unpin"],
  },
  {
    name: "9: so does a rejected input that has become healthy since",
    record: { pin: AUTOMATIC, healthy: "v" },
    candidate: offered("bad", "v"),
    result: [SOURCE, "current", "activates", "unpin"],
  },
];

describe("decide", () => {
  it.each(ROWS)("row $name", ({ record, candidate = offered("new"), facts, result }) => {
    const { version, stage, activates, action } = decide({ active: SOURCE, rejected: [], ...record }, candidate, {
      isSettled: true,
      ...facts,
    });

    expect([version, stage, ...(activates ? ["activates"] : []), ...(action ? [action] : [])]).toEqual(result);
  });
});
