import { describe, expect, it } from "vitest";
import { setDigest } from "../../../history/index.ts";
import type { Digest } from "../../../object/index.ts";
import { lagOf } from "./node-lag.ts";

const [OLD, NEW, UNKNOWN] = ["v1:old", "v1:new", "v1:unknown"] as readonly string[] as readonly [
  Digest,
  Digest,
  Digest,
];
const NOTHING = setDigest([]);
const revisions = [
  { revision: 7, digest: OLD },
  { revision: 9, digest: NEW },
];
const lag = (directory: Digest, noted: Readonly<Record<string, string>>, of = revisions) =>
  lagOf({ node: "cp-1", directory, revisions: of, noted: new Map(Object.entries(noted)) });

describe("a directory lags behind the cluster", () => {
  it("if it is a superseded revision, and another node has the newest", () => {
    expect(lag(OLD, { "cp-1": OLD, "cp-2": NEW })).toEqual({ own: 7, newest: 9, node: "cp-2", has: "newest" });
  });

  it("if another node has a newer directory that was never active", () => {
    expect(lag(OLD, { "cp-1": OLD, "cp-2": UNKNOWN })).toEqual({ own: 7, newest: 9, node: "cp-2", has: "news" });
  });

  it("if it declares nothing, as on a new node", () => {
    expect(lag(NOTHING, { "cp-2": NEW })).toEqual({ own: undefined, newest: 9, node: "cp-2", has: "newest" });
  });

  it.each([
    ["the other node declares nothing, which is no news", OLD, { "cp-2": NOTHING }],
    ["it is the newest revision", NEW, { "cp-2": NEW }],
    ["nobody has seen its set: it is the next release", UNKNOWN, { "cp-2": NEW }],
    ["no other node has the newest: the last one went back", OLD, { "cp-1": NEW, "cp-2": OLD }],
    ["it is the only node: a user rolled back while it was down", OLD, { "cp-1": NEW }],
  ])("but not if %s", (_, directory, noted) => {
    expect(lag(directory, noted)).toBeUndefined();
  });

  it("also while nodes are rolled back one after the other", () => {
    const rolledBack = [...revisions, { revision: 10, digest: OLD }];

    expect(lag(NEW, { "cp-1": NEW, "cp-2": OLD }, rolledBack)).toMatchObject({ own: 9, newest: 10, node: "cp-2" });
  });

  it("but not before there is any revision", () => {
    expect(lag(OLD, { "cp-2": NEW }, [])).toBeUndefined();
  });
});

describe("a directory without a stored revision", () => {
  const of = (directory: Digest, noted: Record<string, string>, more: Partial<Parameters<typeof lagOf>[0]>) =>
    lagOf({ node: "cp-1", directory, revisions, noted: new Map(Object.entries(noted)), ...more });

  it("lags if its revision has expired, and is then not ahead of another", () => {
    expect(of(UNKNOWN, { "cp-2": NEW }, { expired: [UNKNOWN] })).toMatchObject({ own: "expired", node: "cp-2" });
    expect(of(OLD, { "cp-2": UNKNOWN }, { expired: [UNKNOWN] })).toBeUndefined();
  });

  it("is ahead of the newest revision once its leader has begun to apply it", () => {
    const unrecorded = { after: 9, addons: ["dns/"], node: "cp-2" };

    expect(of(NEW, { "cp-2": UNKNOWN }, { unrecorded })).toMatchObject({ own: 9, has: "news", unrecorded: ["dns/"] });
    expect(of(NEW, { "cp-2": UNKNOWN }, { unrecorded: { ...unrecorded, after: 7 } })).toBeUndefined();
    expect(of(NEW, { "cp-2": NEW }, { unrecorded })).toBeUndefined();
  });
});

it.each([
  { third: "b", unrecorded: undefined },
  { third: "typo", unrecorded: ["db"] },
])("applies an unapplied version only if no node has further files: $third", ({ third, unrecorded }) => {
  const revisions = [
    { revision: 1, digest: "a" },
    { revision: 2, digest: "b", unapplied: ["db"] },
  ];
  const noted = new Map(Object.entries({ second: "b", third }));

  const lag = lagOf({ node: "first", directory: "a", revisions, noted });

  expect(lag).toEqual({ own: 1, newest: 2, node: "second", has: "newest", unrecorded });
});
