import type { JSX } from "preact";
import type { Counts, Overview } from "../../../src/dashboard/api/types.ts";
import { count, duration, oneLine } from "../format.ts";
import { Icon } from "../parts/icon.tsx";
import { PHASES, type Tone } from "../parts/status.tsx";
import { hrefOf } from "../router.ts";
import { useStore } from "../store.ts";
import { isHeld } from "./held.ts";

/** What is the matter, in words that can be read across a room, and the two facts behind them. */
export function Headline({ overview }: { readonly overview: Overview }): JSX.Element {
  const { now } = useStore();
  const { counts, phase, isReachable } = overview;
  const look = isReachable ? PHASES[phase] : { tone: "bad" as const, label: "API server unreachable" };
  return (
    <section class={`hero tone-${look.tone}`} aria-label="State of the set">
      <div class="hero-sign">
        <Icon name={look.tone} size={36} />
      </div>
      <div class="hero-text">
        <p class="hero-title">{look.label}</p>
        <p class="hero-line">
          {sentenceOf(overview)}{" "}
          <span class="muted">For {duration(Math.max(0, now.value - Date.parse(overview.since)))}.</span>
        </p>
      </div>
      {counts.desired > 0 && (
        <div class="pair">
          <Fact label="In sync" number={counts.converged} all={counts.desired} parts={DECLARED} counts={counts} />
          <Fact label="Healthy" number={counts.ready} all={counts.desired} parts={HEALTHY} counts={counts} />
        </div>
      )}
    </section>
  );
}

function sentenceOf(overview: Overview): string {
  const { counts, isReachable, phase } = overview;
  if (!isReachable) return "Nothing can be written until the API server is reachable again.";
  if (phase === "starting") return "Reading the cluster's state.";
  if (counts.desired === 0) return "The directory declares no objects.";
  const names = troubled(overview);
  if (names.length === 0) return "No action needed.";
  const shown = names.slice(0, NAMED).map((name) => oneLine(name, 60));
  const more = names.length - shown.length;
  return `${shown.join(", ")}${more === 0 ? "" : ` and ${more} more`}.`;
}

const NAMED = 4;

/** What somebody would say on the telephone: the names alone. */
function troubled({ attention, problems, held }: Overview): readonly string[] {
  return [
    ...new Set([
      ...attention.map(({ name }) => name),
      ...problems.map(({ file }) => file).filter((file) => file !== ""),
      ...held.objects.filter(isHeld).map(({ name }) => name),
    ]),
  ];
}

type Part = readonly [count: keyof Counts & string, tone: Tone, label: string, filter: string];

const DECLARED: readonly Part[] = [
  ["failed", "bad", "failed", "failed"],
  ["fighting", "bad", "in conflict", "fighting"],
  ["blocked", "warn", "waiting", "blocked"],
  ["pending", "busy", "pending", "pending"],
  ["paused", "hold", "paused", "paused"],
  ["held", "hold", "held", "held"],
  ["kept", "quiet", "kept", "kept"],
];
const HEALTHY: readonly Part[] = [["notReady", "warn", "not ready", "not-ready"]];

/** One fact: how many of all, as a number and a bar, and what the others are. */
function Fact(props: {
  readonly label: string;
  readonly number: number;
  readonly all: number;
  readonly parts: readonly Part[];
  readonly counts: Counts;
}): JSX.Element {
  const { label, number, all, parts, counts } = props;
  const isWhole = number === all;
  const shown = parts.filter(([part]) => counts[part] > 0);
  return (
    <div class={`fact tone-${isWhole ? "good" : (shown[0]?.[1] ?? "busy")}`}>
      <p class="fact-label">
        <Icon name={isWhole ? "good" : (shown[0]?.[1] ?? "busy")} size={14} /> {label}
      </p>
      <p class="fact-number">
        {isWhole ? (
          `All ${count(all, "object")}`
        ) : (
          <>
            {number.toLocaleString("en")} <small>of {count(all, "object")}</small>
          </>
        )}
      </p>
      <svg class="bar" viewBox="0 0 1000 6" preserveAspectRatio="none" aria-hidden="true" focusable="false">
        <rect width="1000" height="6" />
        {/* One of ten thousand that is missing is still seen. */}
        <rect class="fill-good" width={isWhole ? 1000 : Math.min(980, (number / all) * 1000)} height="6" />
      </svg>
      {shown.length > 0 && (
        <ul class="legend">
          {shown.map(([part, tone, word, filter]) => (
            <li key={part} class={`tone-${tone}`}>
              <a href={hrefOf("objects", { state: filter })}>
                <Icon name={tone} size={12} /> {counts[part].toLocaleString("en")} {word}
              </a>
            </li>
          ))}
        </ul>
      )}
    </div>
  );
}
