import { describeRequests, type RequestCounts } from "../requests.ts";
import { atMost, type Figure, type Section, type Table } from "../results.ts";
import type { PassCost } from "../run-pass.ts";
import { median, spread } from "../statistics.ts";

export interface PassSample extends PassCost {
  readonly requests: RequestCounts;
}

/** The samples of one tool at one object count. */
export interface Outcome {
  readonly name: string;
  readonly isFloor: boolean;
  readonly isKeelson: boolean;
  readonly first: PassSample[];
  readonly unchanged: PassSample[];
  /** The reason why some or all samples are missing. */
  failure: string | undefined;
}

/** The targets for reapplying unchanged manifests do not grow with the object count, so skip them for larger workloads. */
const MAIN_SIZE = 500;

export function applySection(outcomes: readonly Outcome[], size: number): Section {
  const measured = outcomes.filter(({ first }) => first.length > 0);
  return {
    part: "apply",
    title: `Applying ${size} objects`,
    method:
      "Each run applies the files to a new control plane, then again unchanged. Times include process start; the daemon's " +
      "ends when the last object exists. The baseline is a minimal Go client that only sends server-side applies, 16 at a time.",
    comparison: {
      columns: [
        "tool",
        "runs",
        "first, s",
        "first, requests",
        "unchanged, s",
        "unchanged, requests",
        "peak memory, MB",
      ],
      rows: outcomes.map(rowOf),
    },
    figures: measured
      .filter(({ isKeelson }) => isKeelson)
      .flatMap((keelson) => [
        ...firstFigures(keelson, measured),
        ...(size <= MAIN_SIZE ? unchangedFigures(keelson) : []),
      ]),
    tables: [detailsOf(outcomes, "first"), detailsOf(outcomes, "unchanged")],
    notes: outcomes.flatMap(({ name, failure }) => (failure === undefined ? [] : `${name}: ${failure}.`)),
  };
}

function rowOf({ name, first, unchanged, failure }: Outcome): readonly string[] {
  if (first.length === 0) return [name, "not measured"];
  const cells = (samples: readonly PassSample[]): readonly string[] =>
    samples.length === 0
      ? ["–", "–"]
      : [medianWall(samples).toFixed(2), median(samples.map(({ requests }) => requests.total)).toFixed(0)];
  const peak = Math.max(...[...first, ...unchanged].map(({ peakMegabytes }) => peakMegabytes));
  return [
    name,
    `${first.length}${failure === undefined ? "" : ", then failed"}`,
    ...cells(first),
    ...cells(unchanged),
    peak.toFixed(0),
  ];
}

function firstFigures({ name, first }: Outcome, all: readonly Outcome[]): readonly Figure[] {
  return [
    { unit: "× baseline", limit: 1.2, others: all.filter(({ isFloor }) => isFloor) },
    { unit: "× fastest peer", limit: 1, others: all.filter(({ isFloor, isKeelson }) => !isFloor && !isKeelson) },
  ]
    .filter(({ others }) => others.length > 0)
    .map(({ others, ...target }) => {
      const fastest = Math.min(...others.map((other) => medianWall(other.first)));
      return atMost(`${name}, first pass`, medianWall(first) / fastest, { ...target, isMinor: true });
    });
}

function unchangedFigures({ name, unchanged }: Outcome): readonly Figure[] {
  if (unchanged.length === 0) return [];
  const most = (sort: keyof RequestCounts): number => Math.max(...unchanged.map(({ requests }) => requests[sort]));
  return [
    atMost(`${name}, unchanged`, medianWall(unchanged), { limit: 0.3, unit: "s", isMinor: true }),
    atMost(`${name}, unchanged: requests`, most("total"), { limit: 15, isMinor: true }),
    atMost(`${name}, unchanged: writes`, most("writes"), { limit: 0 }),
  ];
}

function detailsOf(outcomes: readonly Outcome[], pass: "first" | "unchanged"): Table {
  return {
    title: `The ${pass} pass: median (minimum–maximum)`,
    columns: ["tool", "wall s", "client CPU s", "requests", "own requests"],
    rows: outcomes.flatMap(({ name, [pass]: samples }) =>
      samples
        .slice(-1)
        .map(({ requests }) => [
          name,
          spread(samples.map(({ wallSeconds }) => wallSeconds)),
          spread(samples.map(({ cpuSeconds }) => cpuSeconds)),
          describeRequests(requests),
          String(requests.own),
        ]),
    ),
  };
}

function medianWall(samples: readonly PassSample[]): number {
  return median(samples.map(({ wallSeconds }) => wallSeconds));
}
