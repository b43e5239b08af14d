import { describe, expect, it } from "vitest";
import { ManualClock } from "../../async/index.ts";
import { type ErrorCode, KeelsonError } from "../../errors/index.ts";
import type { PrunePolicy } from "../engine-types.ts";
import { FinishedJobs } from "../live/finished-jobs.ts";
import { Objects } from "../objects.ts";
import { desired, desiredSet, live } from "../samples.case.ts";
import type { Obstacle } from "../step.ts";
import { RemovalJudge } from "./removal-judge.ts";
import type { RemovalSource } from "./removal-source.ts";

const KINDS = ["ConfigMap", "Namespace"].map((kind) => ({ group: "", version: "v1", kind }));
const PRUNE: PrunePolicy = {
  kinds: KINDS,
  allKinds: false,
  isOff: false,
  legacy: "hold",
  limit: undefined,
  settleMs: 0,
};

/** A fixture with one removed object. `finds` is the result of checking the cluster. */
class Bed {
  readonly clock: ManualClock = new ManualClock();
  readonly judge: RemovalJudge;
  readonly key: string;
  looks = 0;
  finds: Obstacle | ErrorCode | undefined;

  constructor(kind: string, source?: RemovalSource) {
    const objects = new Objects({
      queue: { add: () => {} },
      onStatus: () => {},
      jobs: new FinishedJobs(this.clock),
    });
    const obstacleTo = async (): Promise<Obstacle | undefined> => {
      this.looks += 1;
      if (typeof this.finds === "string") throw new KeelsonError(this.finds, "no answer");
      return this.finds;
    };
    this.judge = new RemovalJudge({ clock: this.clock, prune: PRUNE, objects, requests: { obstacleTo }, source });
    const ref = { group: "", kind, namespace: kind === "Namespace" ? "" : "default", name: "a" };
    const left = live({ kind, namespace: ref.namespace, name: "a" }, { ref });
    this.key = left.key;
    const set = desiredSet([desired({ name: "other" })]);
    this.judge.take(set);
    objects.take(set, []);
    objects.put(left, { source: "w", isSettled: true });
    objects.settle();
  }

  async lastWord(): Promise<string | undefined> {
    const removal = await this.judge.lastWordOn(this.key, new AbortController().signal);
    return removal?.kind === "step" ? removal.step.kind : removal?.kind;
  }
}

describe("the final check before a delete", () => {
  it.each(["Namespace", "ConfigMap"])(
    "keeps a %s while it is unknown whether it is needed, and checks again soon",
    async (kind) => {
      const bed = new Bed(kind);
      bed.finds = "Unauthorized";

      expect(await bed.lastWord()).toBe("kept");
      const kept = bed.judge.removalOf(bed.key);
      expect(kept).toMatchObject({ isConfirmable: true, reason: expect.stringContaining("no answer") });

      bed.finds = undefined;
      await bed.clock.advance((kept?.kind === "kept" ? (kept.untilMs ?? 0) : 0) - bed.clock.monotonic());
      expect(await bed.lastWord()).toBe("delete");
    },
  );

  it("is repeated after minutes if the obstacle is not transient", async () => {
    const bed = new Bed("Namespace");
    bed.finds = { reason: "it holds 3 Deployment", isPassing: false, isConfirmable: true };

    expect(await bed.lastWord()).toBe("kept");
    await bed.clock.advance(60_000);
    expect(await bed.lastWord()).toBe("kept");
    expect(bed.looks).toBe(1);
  });

  it("yields to a user who has confirmed exactly this finding", async () => {
    const bed = new Bed("Namespace");
    bed.finds = { reason: "it holds 3 Deployment", isPassing: false, isConfirmable: true };
    await bed.lastWord();

    bed.judge.confirm(["uid-a"]);
    expect(await bed.lastWord()).toBe("delete");

    bed.finds = { reason: "it holds 4 Deployment", isPassing: false, isConfirmable: true };
    expect(await bed.lastWord()).toBe("kept");
  });

  it("scans the source once for all concurrent callers", async () => {
    let looks = 0;
    const bed = new Bed("ConfigMap", {
      protectedBy: () => undefined,
      doubtOf: () => undefined,
      settlesAt: () => 0,
      look: async () => {
        looks += 1;
      },
    });

    expect(await Promise.all([bed.lastWord(), bed.lastWord()])).toEqual(["delete", "delete"]);

    expect(looks).toBe(1);
  });

  it("gives no result if the scan was aborted", async () => {
    const bed = new Bed("ConfigMap");
    bed.finds = "Aborted";

    await expect(bed.lastWord()).rejects.toMatchObject({ code: "Aborted" });
  });
});
