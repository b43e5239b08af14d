// Reports results whose target is a ratio between two series of measurements. If the difference between the series is
// within the noise, the report says so.
import type { Figure, Section, Table } from "./results.ts";
import { median, spread } from "./statistics.ts";

/** The reference that is an earlier build of Keelson. RESULTS.md omits its results. */
export const EARLIER_RELEASE = "earlier release";

const COLUMNS = ["measurement", "Keelson", "beside", "its result", "ratio", "target"];
const NOISE = "within the noise";

/** One metric, measured for Keelson and for a reference tool. */
export interface Ratio {
  readonly name: string;
  readonly unit: "s" | "ms" | "MB" | "requests";
  readonly own: readonly number[];
  /** The name of the reference tool. Must not contain digits. */
  readonly peer: string;
  readonly other: readonly number[];
  /** The highest ratio of the medians that meets the target. */
  readonly limit: number;
}

/** Converts `ratios` into results with targets, and into a comparison table. */
export function reportRatios(ratios: readonly Ratio[]): Pick<Section, "figures" | "comparison"> {
  return {
    figures: ratios.map(figureOf),
    comparison: {
      columns: COLUMNS,
      rows: ratios.map((each) => [
        each.unit === "requests" ? each.name : `${each.name}, ${each.unit}`,
        spread(each.own, digitsOf(each)),
        each.peer,
        spread(each.other, digitsOf(each)),
        `${ratioOf(each).toFixed(2)}${isNoise(each) ? `, ${NOISE}` : ""}`,
        `${targetOf(each)}: ${verdictOf(each)}`,
      ]),
    },
  };
}

/**
 * Converts a table of {@link reportRatios} for RESULTS.md: one row per measurement and one column per tool, without targets
 * and earlier releases. Any other table is returned unchanged.
 */
export function withoutTargets(table: Omit<Table, "title">): Omit<Table, "title"> {
  if (table.columns.join() !== COLUMNS.join()) return table;
  const cells = table.rows.map(([name = "", own = "", peer = "", other = "", ratio = ""]) => ({
    name,
    own,
    peer,
    other: ratio.endsWith(NOISE) ? `${other}, ${NOISE}` : other,
  }));
  const peers = [...new Set(cells.map(({ peer }) => peer))].filter((peer) => peer !== EARLIER_RELEASE);
  return {
    columns: ["measurement", "Keelson", ...peers],
    rows: [...new Map(cells.map(({ name, own }) => [name, own]))].map(([name, own]) => [
      name,
      own,
      ...peers.map((peer) => cells.find((cell) => cell.name === name && cell.peer === peer)?.other ?? "–"),
    ]),
  };
}

function figureOf(ratio: Ratio): Figure {
  const { name, unit, own, peer, other, limit } = ratio;
  const text = (values: readonly number[]): string => `${median(values).toFixed(digitsOf(ratio))} ${unit}`;
  const isUnsure = own.length === 1 && (unit === "s" || unit === "ms" || Math.abs(ratioOf(ratio) - 1) < 0.05);
  const caveat = isNoise(ratio) ? NOISE : isUnsure ? "in one run" : undefined;
  // RESULTS.md counts a result such as `5.33 s; kubectl 9.11 s` as a win or a loss against the other tool. So use a
  // different format if the result is uncertain.
  const measured =
    caveat === undefined ? `${text(own)}; ${peer} ${text(other)}` : `${text(own)} against ${text(other)}, ${caveat}`;
  return { name, bar: `${targetOf(ratio)} times ${peer}`, measured, isMet: ratioOf(ratio) <= limit, isMinor: true };
}

function verdictOf(ratio: Ratio): string {
  const { own, other, limit } = ratio;
  const isMet = ratioOf(ratio) <= limit;
  const verdict = isMet ? "met" : "**missed**";
  if (own.length === 1) return `${verdict} in one run`;
  const isClear = isMet
    ? Math.max(...own) <= limit * Math.min(...other)
    : Math.min(...own) > limit * Math.max(...other);
  return isClear ? verdict : `${verdict} by the medians only`;
}

/** Whether the difference is noise: the ranges of the two series overlap, and the values are not all equal. */
function isNoise({ own, other }: Ratio): boolean {
  const gap = Math.max(Math.min(...own) - Math.max(...other), Math.min(...other) - Math.max(...own));
  // Compare with a tolerance, because equal CPU times can differ by floating-point rounding.
  return gap < 1e-6 && new Set([...own, ...other]).size > 1;
}

function ratioOf({ own, other }: Ratio): number {
  return median(own) === median(other) ? 1 : median(own) / median(other);
}

function targetOf({ limit }: Ratio): string {
  return `≤ ${Number(limit.toFixed(2))}`;
}

function digitsOf({ unit, own }: Ratio): number {
  if (unit === "requests") return 0;
  return median(own) < 10 ? 2 : 1;
}
