import { expect, it } from "vitest";
import type { IndexEntry, RevisionSummary } from "../../history/index.ts";
import type { AddonInRevision } from "./addon-lineage.ts";
import { maySkipVersion, rollbackTarget } from "./rollback-target.ts";
import { storedVersionOf } from "./stored-version.ts";

function membersOf(version: string): Map<string, IndexEntry> {
  const of = {
    name: "db",
    namespace: "db",
    mode: version === "ensured" ? "EnsureExists" : "Reconcile",
    isChart: true,
  } as const;
  const entry = { mode: "Reconcile", digest: version, line: 1, pack: 0, package: of } as const;
  if (version === "gone") return new Map();
  return version === "crds"
    ? new Map([["CustomResourceDefinition.apiextensions.k8s.io//a", { ...entry, file: "db/chart/crds/a.yaml" }]])
    : new Map([["ConfigMap/db/a", { ...entry, file: "db/chart/templates/a.yaml" }]]);
}

/**
 * Builds a history from one word per revision, starting at revision 1. Each word is the add-on's version; a trailing `!`
 * means that its objects were not applied.
 */
function historyOf(text: string): AddonInRevision[] {
  const versions = text.replaceAll("!", "").split(" ");
  return text.split(" ").map((word, at) => {
    const members = membersOf(versions[at]!);
    const summary = {
      revision: at + 1,
      inputs: { db: `input of ${versions[at]!.replace("-encrypted", "")}` },
      ...(word.endsWith("!") && { unapplied: ["db"] }),
    } as unknown as RevisionSummary;
    const change = versions[at] === versions[at - 1] ? undefined : { added: 0, changed: 1, removed: [], files: [] };
    return { summary, name: "db", members, all: members, change, isAlone: true };
  });
}

it.each([
  { name: "goes to the version before the newest", history: "a b c", target: 2 },
  { name: "finds nothing before the first version", history: "a a" },
  { name: "does not count the changes of other add-ons", history: "a b b b", target: 1 },
  { name: "goes back after a revert", history: "a b a", target: 2 },
  { name: "stays at the running version if a newer one is not applied", history: "a b", hasNewer: true, target: 2 },
  { name: "stays at it if the newest was not applied", history: "a b c!", target: 2 },
  { name: "skips a version that never ran", history: "a b! c", target: 1 },
  { name: "counts a version that was applied later", history: "a b! b c", target: 2 },
  { name: "does not go to the version that has run all the time", history: "a b c! b", target: 1 },
  { name: "skips a rejected version", history: "a b c", rejected: "b", target: 1 },
  { name: "does not go to the version that a rejected one returned to", history: "a b c b", rejected: "c", target: 1 },
  { name: "goes to that version after a fix", history: "a b c b d", rejected: "c", target: 4 },
  {
    name: "skips a rejected version if its values were encrypted since",
    history: "a b b-encrypted c",
    rejected: "b",
    target: 1,
  },
  { name: "stays at a rejected version that runs again", history: "a b", rejected: "b", hasNewer: true, target: 2 },
  { name: "goes further back from a pin", history: "a b c b", latest: 2, target: 1 },
  { name: "never goes to a chart's CRDs alone", history: "crds a" },
  { name: "never goes to the time after a removal", history: "a gone b", target: 1 },
  { name: "does not count a folder that was away as a version", history: "a b gone b", target: 1 },
  { name: "does not count a package in EnsureExists mode as a version", history: "a b ensured b", target: 1 },
  { name: "brings a removed add-on back", history: "a b gone", target: 2 },
])("keelson rollback ADDON $name", ({ history, hasNewer = false, latest = 99, rejected = "none", target }) => {
  const rejections = [{ rejected: [`input of ${rejected}`], versions: [storedVersionOf("db", membersOf(rejected))] }];

  expect(rollbackTarget(historyOf(history), { latest, hasNewer, rejected: rejections })).toBe(target);
});

it.each([
  { name: "not among the last five", history: "a a b c d e", expired: 2, skips: false },
  { name: "not if every revision is stored", history: "a b c d e f g", expired: 0, skips: false },
  { name: "if a revision before those has expired", history: "a b c d e f g", expired: 2, skips: true },
])("a rollback may skip a version: $name", ({ history, expired, skips }) => {
  const stored = historyOf(history).filter(({ summary }) => summary.revision !== expired);

  expect(maySkipVersion(stored, 1, 3)).toBe(skips);
});

it("keelson rollback ADDON undoes an upgrade that waited as a whole, although an object has moved out meanwhile", () => {
  const [first, partial, last] = historyOf("a b c");
  const withMoved = ({ members }: AddonInRevision, place = {}) =>
    new Map([...members, ["ConfigMap/db/moved", { ...membersOf("m").get("ConfigMap/db/a")!, ...place }]]);
  const summary = { ...partial!.summary, awaited: { db: storedVersionOf("db", withMoved(last!)) } };
  const stored = [
    first!,
    { ...partial!, summary, members: withMoved(partial!), all: withMoved(partial!) },
    { ...last!, all: withMoved(last!, { file: "web.yaml", package: undefined }) },
  ];

  expect(rollbackTarget(stored, { latest: 3, hasNewer: false, rejected: [] })).toBe(1);
});

it.each([
  ["skips a mix of the old and new files", "11 21 22+", 1],
  ["skips several of them", "111 211 221+ 222+", 1],
  ["keeps a version from before the copy", "11 21 22+", 2, 2],
  ["keeps separate edits apart", "11 21 22", 2],
  ["keeps quick edits of one object apart", "11 21 31+", 2],
])("after a slow copy, a rollback %s", (_, text, target, after = 1) => {
  // Each digit is the version of one object. `+` marks an edit that continues the previous one.
  const stored = historyOf(text).map((each, at) => {
    const [word, [entry]] = [text.split(" ")[at]!, each.members.values()];
    const members = new Map(
      [...word.replace("+", "")].map((digest, n) => [`ConfigMap/db/${n}`, { ...entry!, digest }]),
    );
    return {
      ...each,
      members,
      all: members,
      summary: { ...each.summary, continuedEdits: word.endsWith("+") ? { db: after } : {} },
    };
  });

  expect(rollbackTarget(stored, { latest: stored.length, hasNewer: false, rejected: [] })).toBe(target);
});
