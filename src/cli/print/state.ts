import { type Appearance, PHASES, READINESS, STATES, type Tone } from "../../appearance/index.ts";
import type { PaintedCell } from "../terminal/table.ts";
import type { Paint } from "./report.ts";

const COLOURS: Readonly<Record<Tone, keyof Paint>> = {
  good: "added",
  busy: "busy",
  warn: "changed",
  bad: "removed",
  hold: "warned",
  quiet: "faint",
};

/** The label and colour for each state, keyed by the state's name in the status ConfigMap. */
const LOOKS = {
  phase: PHASES,
  readiness: READINESS,
  object: { ...STATES, waiting: STATES.blocked },
};

/** A state with its label and colour. An unknown state from a newer release is shown verbatim. */
export function stateCell(of: "phase" | "readiness" | "object", state: string, paint?: Paint): PaintedCell {
  return cellOf(
    new Map<string, Appearance>(Object.entries(LOOKS[of])).get(state) ?? { label: state, tone: "quiet" },
    paint,
  );
}

/** Converts a state's label and colour to a table cell. */
export function cellOf({ label, tone }: Appearance, paint?: Paint): PaintedCell {
  return { text: label.toLowerCase(), paint: paint?.[COLOURS[tone]] ?? String };
}
