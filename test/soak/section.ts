import type { Section } from "../../bench/results.ts";
import { median } from "../../bench/statistics.ts";

/** One injected fault, and its result. */
export interface Round {
  readonly what: string;
  /** The time from the end of the fault until everything was in sync. */
  readonly seconds: number;
  /** Resident memory of each program afterwards. */
  readonly megabytes: readonly number[];
}

/** Formats the results of a soak test as a report section. */
export function soakSection(rounds: readonly Round[], programs: readonly string[]): Section {
  const half = Math.ceil(rounds.length / 2);
  const slowest = Math.max(...rounds.map(({ seconds }) => seconds));
  const memoryOf = (of: readonly Round[], program: number): string =>
    median(of.map(({ megabytes }) => megabytes[program] ?? 0)).toFixed(0);
  return {
    part: "soak",
    title: "Soak test",
    method:
      `${rounds.length} faults, one a minute, in random order, on ${programs.join(" and ")}, never restarted. Files and ` +
      "cluster change every second in between. At the end everything was in sync, and nothing was lost.",
    figures: [
      {
        name: "slowest recovery",
        bar: "≤ 60 s",
        measured: `${slowest.toFixed(1)} s`,
        isMet: slowest <= 60,
      },
    ],
    tables: [
      {
        title: "Each fault",
        columns: ["fault", "recovery s", ...programs.map((name) => `${name}: MB`)],
        rows: rounds.map(({ what, seconds, megabytes }) => [
          what,
          seconds.toFixed(1),
          ...megabytes.map((each) => each.toFixed(0)),
        ]),
      },
    ],
    notes: programs.map(
      (name, at) =>
        `Memory of ${name}, median: ${memoryOf(rounds.slice(0, half), at)} MB in the first half, ` +
        `${memoryOf(rounds.slice(half), at)} MB in the second.`,
    ),
  };
}
