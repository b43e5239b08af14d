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
  readonly unit: "s" | "ms" | "MB" | "kB" | "requests" | "writes";
  readonly own: readonly number[];
  /** The name of the reference tool. Must not contain digits. */
  readonly peer: string;
  readonly other: readonly number[];
  /** The highest ratio of the medians that meets the target. */
  readonly limit: number;
}

/** Converts `ratios` into results with targets, a table of those targets for the terminal, and the table for RESULTS.md. */
export function reportRatios(ratios: readonly Ratio[]): Pick<Section, "figures" | "comparison" | "targets"> {
  return {
    figures: ratios.map(figureOf),
    comparison: besideEachPeer(ratios),
    targets: {
      columns: COLUMNS,
      rows: ratios.map((each) => [
        labelOf(each),
        spread(each.own, digitsOf(each)),
        each.peer,
        spread(each.other, digitsOf(each)),
        `${ratioOf(each).toFixed(2)}${noiseOf(each)}`,
        `${targetOf(each)}: ${verdictOf(each)}`,
      ]),
    },
  };
}

/** One row per measurement and one column per tool, without targets and earlier releases. */
function besideEachPeer(ratios: readonly Ratio[]): Omit<Table, "title"> {
  const peers = [...new Set(ratios.map(({ peer }) => peer))].filter((peer) => peer !== EARLIER_RELEASE);
  const cellOf = (label: string, peer: string): string => {
    const ratio = ratios.find((each) => labelOf(each) === label && each.peer === peer);
    return ratio === undefined ? "–" : `${spread(ratio.other, digitsOf(ratio))}${noiseOf(ratio)}`;
  };
  return {
    columns: ["measurement", "Keelson", ...peers],
    rows: [...new Map(ratios.map((each) => [labelOf(each), each]))].map(([label, ratio]) => [
      label,
      spread(ratio.own, digitsOf(ratio)),
      ...peers.map((peer) => cellOf(label, peer)),
    ]),
  };
}

function labelOf({ name, unit }: Ratio): string {
  return isCount(unit) ? name : `${name}, ${unit}`;
}

function isCount(unit: Ratio["unit"]): boolean {
  return unit === "requests" || unit === "writes";
}

function noiseOf(ratio: Ratio): string {
  return isNoise(ratio) ? `, ${NOISE}` : "";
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
  if (isCount(unit) || unit === "kB") return 0;
  return median(own) < 10 ? 2 : 1;
}
