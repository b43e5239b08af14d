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
  addon: {
    ...STATES,
    broken: STATES.failed,
    progressing: STATES.pending,
    waiting: READINESS.InProgress,
    ready: READINESS.Current,
  },
};

/** A state with the name and colour that the dashboard gives it; one of a newer release is shown as it is. */
export function stateCell(of: "phase" | "readiness" | "object" | "addon", state: string, paint?: Paint): PaintedCell {
  const { label = state, tone = "quiet" } = new Map<string, Look>(Object.entries(LOOKS[of])).get(state) ?? {};
  return { text: label.toLowerCase(), paint: paint?.[COLOURS[tone]] ?? String };
}
