import type { JSX } from "preact";
import { useEffect, useRef } from "preact/hooks";
import type { AddonDetail } from "../../../src/commands/dashboard/api/addon-types.ts";
import { oneLine } from "../format.ts";
import { useIsCurrent } from "../parts/currency.tsx";
import { Panel } from "../parts/panel.tsx";
import { type Appearance, UNKNOWN } from "../parts/status.tsx";
import { hrefOf } from "../router.ts";
import { layOut, type Placed } from "./layout.ts";

const WIDTH = 164;
const HEIGHT = 48;
const STEP_X = WIDTH + 48;
const STEP_Y = HEIGHT + 16;
const MAX_LETTERS = 18;
const ABSENT: Appearance = { tone: "bad", label: "No such add-on" };

/** A graph of the add-on with its dependencies and dependents. */
export function Dependencies({ addon }: { readonly addon: AddonDetail }): JSX.Element | null {
  const nodes = layOut(addon.graph);
  const frame = useRef<HTMLDivElement>(null);
  const left = (nodes.find(({ name }) => name === addon.path)?.column ?? 0) * STEP_X;
  // On a narrow screen, scroll so that this add-on is centred.
  useEffect(() => {
    frame.current?.scrollTo({ left: left - (frame.current.clientWidth - WIDTH) / 2 });
  }, [left]);
  if (nodes.length === 0) return null;
  const width = Math.max(...nodes.map(({ column }) => column)) * STEP_X + WIDTH + 4;
  const height = Math.max(...nodes.map(({ row }) => row)) * STEP_Y + STEP_Y - 4;
  return (
    <Panel title="Dependencies" aside={<span class="muted">Each add-on waits for those that point to it</span>}>
      <div class="graph" ref={frame}>
        {/* biome-ignore lint/a11y/noSvgWithoutTitle: this is a group of named links, not an image */}
        <svg width={width} height={height} viewBox={`-2 -2 ${width} ${height}`}>
          {nodes.flatMap((to) =>
            nodes
              .filter(({ name }) => to.after.includes(name))
              .map((from) => <path key={`${from.name} ${to.name}`} class="edge" d={arrow(from, to)} />),
          )}
          {nodes.map((node) => (
            <Node key={node.name} node={node} isCurrent={node.name === addon.path} />
          ))}
        </svg>
      </div>
    </Panel>
  );
}

/**
 * The SVG path of one edge. An edge that skips columns is drawn in the gap below the target's row, so that no node hides
 * it.
 */
function arrow(from: Placed, to: Placed): string {
  const x1 = from.column * STEP_X + WIDTH;
  const y1 = from.row * STEP_Y + HEIGHT / 2;
  const x2 = to.column * STEP_X - 2;
  const y2 = to.row * STEP_Y + HEIGHT / 2;
  const gap = y2 + STEP_Y / 2;
  const line =
    to.column - from.column === 1
      ? `C${x1 + 24} ${y1} ${x2 - 30} ${y2} ${x2} ${y2}`
      : `C${x1 + 24} ${y1} ${x1 + 12} ${gap} ${x1 + 44} ${gap}H${x2 - 44}C${x2 - 16} ${gap} ${x2 - 30} ${y2} ${x2} ${y2}`;
  return `M${x1} ${y1}${line}m-6 -4l6 4l-6 4`;
}

function Node({ node, isCurrent }: { readonly node: Placed; readonly isCurrent: boolean }): JSX.Element {
  const { name, look = ABSENT, after, column, row } = node;
  const isKnown = useIsCurrent();
  const { tone, label } = isKnown ? look : UNKNOWN;
  const x = column * STEP_X;
  const y = row * STEP_Y;
  const description = `${name}: ${label}${after.length === 0 ? "" : `, after ${after.join(", ")}`}`;
  return (
    <a class={`tone-${tone}`} href={hrefOf("addon", { name })} aria-current={isCurrent ? "page" : undefined}>
      <title>{oneLine(description, 400)}</title>
      <rect x={x} y={y} width={WIDTH} height={HEIGHT} rx="8" />
      <text class="graph-name" x={x + 12} y={y + 20}>
        {oneLine(name.length > MAX_LETTERS ? `${name.slice(0, MAX_LETTERS - 1)}…` : name)}
      </text>
      <text class="graph-state" x={x + 12} y={y + 38}>
        {label}
      </text>
    </a>
  );
}
