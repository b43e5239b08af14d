import { type Look, PHASES, READINESS, STATES, type Tone } from "../dashboard/index.ts";
import type { Paint } from "./print-report.ts";
import type { PaintedCell } from "./table.ts";

const COLOURS: Readonly<Record<Tone, keyof Paint>> = {
  good: "added",
  busy: "busy",
  warn: "changed",
  bad: "removed",
  hold: "warned",
  quiet: "faint",
};

/** The dashboard's states, by the words that the status ConfigMap has for them. */
const LOOKS = {
  phase: PHASES,
  readiness: READINESS,
  object: { ...STATES, waiting: STATES.blocked },
};

/** A state with the name and colour that the dashboard gives it; one of a newer release is shown as it is. */
export function stateCell(of: "phase" | "readiness" | "object", state: string, paint?: Paint): PaintedCell {
  return cellOf(new Map<string, Look>(Object.entries(LOOKS[of])).get(state) ?? { label: state, tone: "quiet" }, paint);
}

/** A state of the dashboard as a cell of a table. */
export function cellOf({ label, tone }: Look, paint?: Paint): PaintedCell {
  return { text: label.toLowerCase(), paint: paint?.[COLOURS[tone]] ?? String };
}
