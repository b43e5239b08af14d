// Tables for RESULTS.md that compare Keelson with other tools (peers). Every compared value is a cost, so lower is better.
import { EARLIER_RELEASE } from "./ratios.ts";
import type { Figure, Section, Table } from "./results.ts";

interface Beside {
  readonly name: string;
  readonly own: string;
  readonly peer: string | undefined;
  readonly other: string | undefined;
}

/** Splits a result such as `5.33 s; kubectl 9.11 s` into Keelson's value, the peer's name and the peer's value. */
function besideOf({ name, measured }: Figure): Beside {
  const [, own = measured, peer, other] = /^(.+); (\D+) (\d[\d.]* \w+)/.exec(measured) ?? [];
  return { name, own, peer, other };
}

/** A table with one row per measurement, and a column for Keelson and for each tool that it is compared with. */
export function tableBesidePeers(figures: readonly Figure[]): Omit<Table, "title"> {
  const all = figures.map(besideOf);
  const peers = [...new Set(all.flatMap(({ peer }) => peer ?? []))];
  return {
    columns: ["measurement", "Keelson", ...peers],
    rows: all.map(({ name, own, peer, other = "" }) => [
      name,
      own,
      ...peers.map((each) => (each === peer ? other : "–")),
    ]),
  };
}

/** A table of the measurements in which another tool beats Keelson. It lists their names, but does not repeat their values. */
export function tableOfLosses(
  sections: readonly Pick<Section, "title" | "comparison" | "figures">[],
): Omit<Table, "title"> {
  const rows = sections.flatMap(({ title, comparison, figures }) => [
    ...(comparison === undefined ? [] : lossesIn(comparison)).map((loss) => [title, ...loss]),
    ...figures
      .map(besideOf)
      .filter(({ peer }) => peer !== EARLIER_RELEASE)
      .flatMap(({ name, own, peer = "", other }) => (isLess(other, own) ? [[title, name, peer]] : [])),
  ]);
  return { columns: ["workload", "measurement", "does better"], rows };
}

/**
 * Lists the columns in which another tool has a lower (better) value than Keelson. Each input row has a tool's name, its
 * number of runs, and then its measured values.
 */
function lossesIn({ columns, rows }: Omit<Table, "title">): readonly (readonly string[])[] {
  const isKeelson = ([tool]: readonly string[]): boolean => tool?.startsWith("keelson") === true;
  const peers = rows.filter((row) => !isKeelson(row));
  return rows.filter(isKeelson).flatMap((own) =>
    columns.flatMap((column, at) => {
      const better = at < 2 ? [] : peers.filter((peer) => isLess(peer[at], own[at]));
      const names = better.map(([tool = ""]) => /^[\w-]+/.exec(tool)?.[0]);
      return better.length === 0 ? [] : [[`${own[0]}: ${column}`, names.join(", ")]];
    }),
  );
}

/** Compares two measurements as numbers. False if one or both are missing. */
function isLess(a = "", b = ""): boolean {
  return Number.parseFloat(a) < Number.parseFloat(b);
}
