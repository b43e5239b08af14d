import { pause } from "../../test/control-plane/eventually.ts";
import { type DriftEdit, pickEdits } from "../drift-edits.ts";
import { markRequests } from "../fixture.ts";
import { countRequests, describeRequests, type RequestCounts, writesByObject } from "../requests.ts";
import { atMost, type Section } from "../results.ts";
import { quantile, seededRandom } from "../statistics.ts";
import { measureFloor } from "./drift-floor.ts";
import type { Session } from "./session.ts";

interface Repair {
  readonly edit: DriftEdit;
  /** The time from the edit's response until the watch reports the restored object; `undefined` if it exceeds 10 s. */
  readonly milliseconds: number | undefined;
}

export interface DriftSample {
  readonly size: number;
  readonly repairs: readonly Repair[];
  /** The baseline repair times in milliseconds, from {@link measureFloor}. They are measured between the daemon's repairs. */
  readonly floor: readonly number[];
  readonly requests: RequestCounts;
  /** Edited objects that the daemon did not write exactly once. */
  readonly notOnce: readonly string[];
}

const TARGET_MEDIAN = 4;
const TARGET_P99 = 15;
/** The target for the repair time, as a multiple of the baseline, so that the machine's speed cancels out. */
const TARGET_FLOOR = 1.5;

/** Edits and deletes objects one at a time, as another client would, and waits for each repair. */
export async function measureDrift(session: Session): Promise<DriftSample> {
  const { fixture, load, settings } = session;
  const size = load.objects.length;
  settings.progress(`daemon, N=${size}: ${settings.drifts} edits and deletes`);
  const random = seededRandom(size);
  const edits = pickEdits(load.objects, { count: settings.drifts, random });
  const spared = load.objects.filter(
    (object) => object.mode === "EnsureExists" && !edits.some((edit) => edit.object === object),
  );
  const since = await markRequests(fixture);
  const repairs: Repair[] = [];
  const floor: number[] = [];
  for (const [index, edit] of edits.entries()) {
    repairs.push(await measureRepair(session, edit));
    const beside = spared[index % spared.length];
    const bare = beside === undefined ? undefined : await measureFloor(session, beside);
    if (bare !== undefined) floor.push(bare);
    // Pause for a random time, so that the edits are not synchronized with the daemon or the controller manager.
    await pause(20 + random() * 40);
  }
  // Wait, so that a duplicate write of the last object is counted too.
  await pause(500);
  const requests = await since();
  const writes = writesByObject(requests);
  return { size, repairs, floor, requests: countRequests(requests), notOnce: objectsNotWrittenOnce(edits, writes) };
}

async function measureRepair({ fixture, view }: Session, edit: DriftEdit): Promise<Repair> {
  const restored = view.untilRestored(edit);
  const { answeredAt } = await fixture.client.send(edit.request);
  const seenAt = await restored;
  // Clamp the time to zero, because the watch may report the repair before the edit's response arrives.
  return { edit, milliseconds: seenAt === undefined ? undefined : Math.max(0, seenAt - answeredAt) };
}

function objectsNotWrittenOnce(edits: readonly DriftEdit[], writes: ReadonlyMap<string, number>): readonly string[] {
  return edits.flatMap(({ object, sort, request }) => {
    const count = writes.get(`${object.collection.split("/").at(-1)}/${object.name}`) ?? 0;
    return count === 1
      ? []
      : [`${sort} of ${object.kind} ${object.name} (${JSON.stringify(request.body)}): ${count} writes`];
  });
}

export function driftSection(samples: readonly DriftSample[]): Section {
  return {
    part: "drift",
    title: "Daemon",
    method: `Drift is ${samples[0]?.repairs.length} random edits and deletions, each timed from its response until a watch sees the object restored.`,
    figures: samples.flatMap(({ size, repairs, floor, requests, notOnce }) => {
      const name = samples.length === 1 ? "drift" : `drift in ${size} objects`;
      const times = timesOf(repairs);
      const p50 = quantile(times, 0.5);
      return [
        atMost(`${name} reverted, median`, p50, { limit: TARGET_MEDIAN, unit: "ms" }),
        atMost("relative to a bare watch and apply", p50 / quantile(floor, 0.5), { limit: TARGET_FLOOR, unit: "×" }),
        atMost(`${name} reverted, p99`, quantile(times, 0.99), { limit: TARGET_P99, unit: "ms" }),
        atMost(`${name} not reverted in 10 s`, repairs.length - times.length, { limit: 0, isMinor: true }),
        {
          ...atMost(`writes per ${name}`, requests.writes / repairs.length, { limit: 1 }),
          isMet: notOnce.length === 0,
        },
      ];
    }),
    tables: [
      {
        title: "Milliseconds to the repair",
        columns: ["N", "what", "count", "p50", "p90", "p99", "most", "requests"],
        rows: samples.flatMap((sample) => [
          rowOf(sample, "baseline", sample.floor),
          rowOf(sample, "all", timesOf(sample.repairs)),
          rowOf(sample, "edits", timesOf(sample.repairs.filter(({ edit }) => edit.sort === "edit"))),
          rowOf(sample, "deletes", timesOf(sample.repairs.filter(({ edit }) => edit.sort === "delete"))),
        ]),
      },
    ],
    notes: samples.flatMap(({ size, notOnce, repairs }) => [
      ...notOnce.slice(0, 5).map((text) => `N=${size}: ${text}.`),
      ...repairs
        .filter(({ milliseconds }) => milliseconds === undefined)
        .slice(0, 5)
        .map(({ edit }) => `N=${size}: not repaired: ${edit.sort} of ${edit.object.kind} ${edit.object.name}.`),
    ]),
  };
}

function rowOf(sample: DriftSample, what: string, times: readonly number[]): readonly string[] {
  return [
    String(sample.size),
    what,
    String(times.length),
    ...[0.5, 0.9, 0.99, 1].map((share) => quantile(times, share).toFixed(1)),
    what === "all" ? describeRequests(sample.requests) : "",
  ];
}

function timesOf(repairs: readonly Repair[]): readonly number[] {
  return repairs.flatMap(({ milliseconds }) => milliseconds ?? []);
}
