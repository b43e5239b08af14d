import { describe, expect, it } from "vitest";
import type { LiveRecord } from "../live/record.ts";
import {
  desired,
  desiredSet,
  judgeIn,
  live,
  type PruneContext,
  pruneContext,
  saying,
  verdictsAfter,
} from "../samples.case.ts";
import { removedOf } from "./facts.ts";
import type { Finding } from "./finding.ts";
import { QUESTIONS } from "./rule-names.ts";
import { leftBeside, other, type Row, rows } from "./rules.case.ts";
import { RULES } from "./rules.ts";

/** The deciding rule and the outcome for one object; undefined if it is deleted. */
function judgePrune(record: LiveRecord, context: PruneContext) {
  const removal = judgeIn([record], context).get(record.key);
  if (removal?.kind === "kept") return { filter: removal.filter, verdict: { ...removal, kind: "keep" } };
  if (removal?.kind === "waiting")
    return { filter: removal.filter, verdict: { kind: "wait", untilMs: removal.untilMs } };
  if (removal?.kind === "step" && removal.step.kind === "delete") return undefined;
  const first = RULES.find((rule) => "find" in rule && rule.find(removedOf(record, context), context) !== undefined);
  const given = context.verdictOf(record).findings.find(({ rule }) => rule === "unmanaged");
  return { filter: given?.rule ?? first?.name, verdict: { kind: removal?.kind === "step" ? "release" : "ignore" } };
}

describe("judgePrune", () => {
  it.each(rows)("$row: $filter says $verdict", ({ filter, verdict, isConfirmable = false, ...row }) => {
    const judged = judgePrune(live({}, row.live), pruneContext(row.context));

    expect(judged?.filter).toBe(filter);
    expect(judged?.verdict).toMatchObject({ kind: verdict, ...(verdict === "keep" ? { isConfirmable } : {}) });
  });

  it("ignores an object that only another field manager applies", () => {
    const keeper = { manager: "flux", isOtherSet: false };

    const judged = judgePrune(live({}, { keeper, hasApplyEntry: false, isProven: false }), pruneContext());

    expect(judged?.verdict.kind).toBe("ignore");
  });

  it("lets no rule end a finding of the controller, and no confirmation a firm one", () => {
    const names = Object.values(QUESTIONS)
      .flat()
      .filter((name) => name !== "not-confirmed");
    const deleted = [{ live: {}, context: {} }, ...rows].flatMap(({ live: fields, context }) =>
      names.flatMap((rule) =>
        (["wait", "delay", "block"] as const).flatMap((effect) => {
          const record = live({}, fields);
          const verdictOf = saying({ findings: [{ rule, effect, isStuck: true, message: "m" }] });
          const given = pruneContext(context);
          const confirmed = new Set(effect === "wait" ? [] : [record.uid]);
          return judgePrune(record, { ...given, verdictOf, confirmed }) === undefined ? `${rule} ${effect}` : [];
        }),
      ),
    );

    expect(deleted).toEqual([]);
  });

  it("reports the findings of the controller in the order of the rules", () => {
    const findings: readonly Finding[] = [
      { rule: "change-incomplete", effect: "wait", isStuck: true, message: "b failed" },
      { rule: "doubtful-source", effect: "wait", isStuck: true, message: "c is empty" },
      { rule: "doubtful-source", effect: "confirm", message: "it was empty" },
    ];

    expect(judgePrune(live({}), pruneContext({ verdictOf: saying({ findings }) }))?.verdict).toMatchObject({
      reason: "c is empty; it was empty; b failed",
      isConfirmable: true,
    });
  });

  it("deletes an object that matches no row", () => {
    expect(judgePrune(live({}), pruneContext())).toBeUndefined();
  });

  it("has these rows in the order of the table", () => {
    const inTable = [...new Set(rows.map(({ filter }) => filter))];

    expect(
      Object.values(QUESTIONS)
        .flat()
        .filter((name) => inTable.includes(name)),
    ).toEqual(inTable);
  });

  it.each(
    rows.flatMap((upper, at) =>
      rows
        .slice(at + 1)
        .filter((lower) => canBoth(upper, lower))
        .map((lower) => ({ upper, lower })),
    ),
  )(
    "names one of $upper.filter and $lower.filter first: the former, unless it promises a deletion",
    ({ upper, lower }) => {
      const record = live({}, { ...lower.live, ...upper.live });
      const context = pruneContext({ ...lower.context, ...upper.context });

      const isOverruled =
        upper.verdict === "wait" &&
        upper.filter !== "just-left" &&
        ["switched-off", "prune-confirm"].includes(lower.filter);
      expect(judgePrune(record, context)?.filter).toBe(isOverruled ? lower.filter : upper.filter);
    },
  );

  it.each([
    { name: "kube-system", isReleased: true },
    { name: "kube-public", isReleased: true },
    { name: "kube-node-lease", isReleased: true },
    { name: "default", isReleased: true },
    { name: "kube-system-2", isReleased: false },
  ])("orphans Namespace $name rather than deleting it: $isReleased", ({ name, isReleased }) => {
    const judged = judgePrune(live({ kind: "Namespace", namespace: "", name }), pruneContext());

    expect(judged?.verdict.kind).toBe(isReleased ? "release" : undefined);
  });

  it("does not mistake another group's kind Namespace for a Namespace", () => {
    const ref = { group: "example.com", kind: "Namespace", namespace: "", name: "kube-system" };

    expect(judgePrune(live(ref), pruneContext())).toBeUndefined();
  });

  it("orphans only objects that have Keelson's Apply entry", () => {
    const ref = { kind: "Namespace", namespace: "", name: "kube-system" };
    const record = live(ref, { hasApplyEntry: false, isProven: false });

    expect(judgePrune(record, pruneContext())?.verdict).toEqual({ kind: "ignore" });
  });

  describe("an object of another addon manager", () => {
    const leftOver = live({}, { isProven: false, hasLastApplied: true });

    it.each([
      { name: "--legacy-prune=auto", context: { legacyPrune: "auto" as const } },
      { name: "a confirmation", context: { confirmed: new Set([leftOver.uid]) } },
    ])("is allowed to be pruned by $name", ({ context }) => {
      expect(judgePrune(leftOver, pruneContext(context))).toBeUndefined();
    });

    it("still waits for an unreadable file after --legacy-prune=auto", () => {
      const context = pruneContext({ legacyPrune: "auto", verdictOf: leftBeside(["b.yaml@x"]) });

      expect(judgePrune(leftOver, context)?.filter).toBe("behind-a-problem");
    });

    it("prunes no look-alike without last-applied, auto or not", () => {
      const copy = live({}, { isProven: false });

      expect(judgePrune(copy, pruneContext({ legacyPrune: "auto" }))?.verdict).toEqual({ kind: "ignore" });
    });
  });

  it.each([
    { name: "an unreadable file", verdictOf: leftBeside(["b.yaml@x"]) },
    { name: "an empty directory", verdictOf: leftBeside([], true) },
  ])("lets a confirmation of exactly that uid override $name", ({ verdictOf }) => {
    expect(judgePrune(live({}), pruneContext({ verdictOf, confirmed: new Set(["uid-a"]) }))).toBeUndefined();
    expect(judgePrune(live({}), pruneContext({ verdictOf, confirmed: new Set(["uid-b"]) }))?.verdict.kind).toBe("keep");
  });

  it("confirms no row that is not confirmable", () => {
    const context = pruneContext({ isOff: true, confirmed: new Set(["uid-a"]) });

    expect(judgePrune(live({}), context)?.filter).toBe("switched-off");
    expect(judgePrune(live({}, { isPruneDisabled: true }), context)?.filter).toBe("prune-disabled");
  });

  it("names the file that holds an object, without its digest", () => {
    const judged = judgePrune(live({}), pruneContext({ verdictOf: leftBeside(["team@corp/b.yaml@0a1b"]) }));

    expect(judged?.verdict).toMatchObject({
      reason: expect.stringMatching(/^team@corp\/b\.yaml has an error/),
    });
  });

  it.each([
    { from: "the file's last change", changedAt: 5_000, leftAt: 0, untilMs: 7_000 },
    { from: "no earlier than the object was missing", changedAt: 1_000, leftAt: 9_000, untilMs: 11_000 },
  ])("counts the settle time from $from", ({ changedAt, leftAt, untilMs }) => {
    const before = desiredSet([desired({ name: "a" }), other]);
    const after = desiredSet([other], { reduced: new Map([["a.yaml", changedAt]]) });
    const at = (now: number) =>
      judgePrune(
        live({}),
        pruneContext({
          verdictOf: verdictsAfter(
            [
              [before, 0],
              [after, leftAt],
            ],
            now,
          ),
          now,
        }),
      );

    expect(at(untilMs - 1)?.verdict).toEqual({ kind: "wait", untilMs });
    expect(at(untilMs)).toBeUndefined();
  });
});

/** Whether one object can match both rows, which requires that the rows set different fields. */
function canBoth(upper: Row, lower: Row): boolean {
  if (upper.filter === lower.filter) return false;
  const overwritten = Object.keys(upper.live ?? {}).some((key) => key in (lower.live ?? {}));
  const shared = Object.keys(upper.context ?? {}).some((key) => key in (lower.context ?? {}));
  return !overwritten && !shared;
}
