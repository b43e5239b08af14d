// "trouble": how soon everything is in sync again after an injected fault, compared with kube-addon-manager's loop.
import { startControlPlane } from "../../test/control-plane/control-plane.ts";
import { eventually, pause } from "../../test/control-plane/eventually.ts";
import { DISRUPTIONS, type Subject, startAddons } from "../../test/faults/disruptions/index.ts";
import { adminOf } from "../../test/faults/fixture/index.ts";
import { messageOf } from "../errors.ts";
import type { Settings } from "../options.ts";
import { type RunningSubject, startOriginal } from "../original-loop.ts";
import type { Section } from "../results.ts";
import { median, spread } from "../statistics.ts";

/** The number of instances of each program. Each fault hits all instances at once, so each instance gives one sample. */
const EACH = 5;
const MINUTE_S = 60;
/** How long a fault lasts after Keelson first encounters it. */
const LASTS_MS = 5_000;
/**
 * The timeout for recovery. It is long enough for two runs of kube-addon-manager's one-minute loop. A program that takes
 * longer is assumed never to recover.
 */
const GIVE_UP_MS = 150_000;
/** Unsets the short timings that the test fixture uses, so that Keelson runs with its defaults. */
const DEFAULTS = {
  KEELSON_SETTLE: undefined,
  KEELSON_PRUNE_SETTLE: undefined,
  TEST_ADDON_CHECK_INTERVAL_SEC: undefined,
};

/** Seconds until each instance was in sync; Infinity if it never was. */
interface Sample {
  readonly what: string;
  readonly keelson: readonly number[];
  readonly original: readonly number[];
}

export async function measureRecovery({ progress, disruptions }: Settings): Promise<readonly Section[]> {
  const plane = await startControlPlane({ suite: "bench-trouble", controllerManager: false });
  const admin = await adminOf(plane);
  const keelson: RunningSubject[] = [];
  const original: RunningSubject[] = [];
  const samples: Sample[] = [];
  const notes: string[] = [];
  try {
    for (let number = 0; number < EACH; number += 1) {
      keelson.push(await startAddons(plane, admin, DEFAULTS));
      // Stagger the starts, so that a fault ends at a different point in each instance's one-minute cycle.
      original.push(await startOriginal(plane, admin, (number * MINUTE_S) / EACH));
    }
    const subjects = [...keelson, ...original];
    await secondsAfter(async () => {}, subjects);
    for (const { kind, what, begin } of DISRUPTIONS.slice(0, disruptions)) {
      progress(`${kind}: ${what}`);
      for (const { declared } of subjects) await declared.change();
      const end = await begin({ plane, admin, subjects });
      await pause(LASTS_MS);
      const seconds = await secondsAfter(end, subjects);
      samples.push({ what: `${kind}: ${what}`, keelson: seconds.slice(0, EACH), original: seconds.slice(EACH) });
    }
  } catch (error) {
    notes.push(`Ended early: ${messageOf(error)}.`);
  } finally {
    for (const subject of [...keelson, ...original]) await subject.stop();
    admin.close();
    await plane.stop();
  }
  return [sectionOf(samples, notes)];
}

/** Ends a fault, and returns the seconds until each instance is in sync. */
async function secondsAfter(end: () => Promise<void>, subjects: readonly Subject[]): Promise<readonly number[]> {
  await end();
  const ended = performance.now();
  for (const { declared } of subjects) await declared.disturb();
  return Promise.all(
    subjects.map(async ({ name, declared }) => {
      const isInSync = async (): Promise<boolean> => (await declared.differences()).length === 0;
      const options = { timeoutMs: GIVE_UP_MS, intervalMs: 100 };
      const isInSyncAgain = await eventually(name, isInSync, options).catch(() => false);
      return isInSyncAgain ? (performance.now() - ended) / 1000 : Number.POSITIVE_INFINITY;
    }),
  );
}

function sectionOf(samples: readonly Sample[], notes: readonly string[]): Section {
  const slowest = Math.max(...samples.map(({ keelson }) => median(keelson)));
  return {
    part: "trouble",
    title: "Recovery after faults",
    method:
      `${EACH} daemons and ${EACH} kube-addon-manager loops (a pass each minute), with ten files each, meet the same fault ` +
      `for ${LASTS_MS / 1000} s. Files change before it, and another user changes and deletes objects at its end. Seconds ` +
      "from its end until everything is in sync: medians (least–greatest).",
    figures: [
      {
        name: "slowest recovery",
        bar: `≤ ${MINUTE_S} s`,
        measured: `${slowest.toFixed(1)} s`,
        isMet: notes.length === 0 && slowest <= MINUTE_S,
      },
    ],
    tables: [
      {
        title: "Seconds until all is in sync",
        columns: ["fault", "keelson", "kube-addon-manager"],
        rows: samples.map(({ what, keelson, original }) => [what, textOf(keelson), textOf(original)]),
      },
    ],
    notes,
  };
}

function textOf(seconds: readonly number[]): string {
  return spread(seconds, 1).replaceAll("Infinity", "never");
}
