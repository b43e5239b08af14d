import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import { useEffect, useLayoutEffect, useMemo, useRef } from "preact/hooks";
import type { ObjectRowView } from "../../../src/commands/dashboard/api/object-types.ts";
import { kindOf, oneLine, readable } from "../format.ts";
import { Currency } from "../parts/currency.tsx";
import { READINESS, STATES, Status } from "../parts/status.tsx";
import { hrefOf } from "../router.ts";
import { useStore } from "../store.ts";
import { listWindow, rowAfterKey, scrollToRow } from "./window.ts";

/** The id of the grid's element. */
export const GRID_ID = "objects";

const OVERSCAN = 8;
/** Row heights in pixels for wide and narrow screens. They must match `--row-height` in the style sheet. */
const WIDE_ROW = 44;
const NARROW_ROW = 76;
const NARROW = "(max-width: 760px)";

/**
 * A virtualised list that renders only the visible rows, so it can handle ten thousand objects. It uses ARIA grid roles,
 * because an HTML table cannot omit rows.
 *
 * A row that scrolls out of view is unmounted and would lose the keyboard focus. So the grid itself keeps the focus, and
 * `aria-activedescendant` names the selected row. The arrow keys (or j and k), Page Up, Page Down, Home and End move the
 * selection, and Enter opens the selected object.
 */
export function ObjectGrid({ rows }: { readonly rows: readonly ObjectRowView[] }): JSX.Element {
  const scroller = useRef<HTMLDivElement>(null);
  const canvas = useRef<HTMLDivElement>(null);
  const slice = useRef<HTMLDivElement>(null);
  const scrollTop = useSignal(0);
  const viewport = useSignal(600);
  const rowHeight = useSignal(matchMedia(NARROW).matches ? NARROW_ROW : WIDE_ROW);
  const selected = useSignal<{ readonly key: string; readonly at: number } | undefined>(undefined);
  useGeometry(scroller, viewport, rowHeight);
  const select = (index: number): void => {
    selected.value = { key: rows[index]?.key ?? "", at: index };
  };
  const found = useMemo(() => rows.findIndex(({ key }) => key === selected.value?.key), [rows, selected.value]);
  // If the selected object is gone, the selection stays in its place.
  const at = found >= 0 ? found : Math.min(selected.value?.at ?? 0, Math.max(0, rows.length - 1));
  const geometry = { rowHeight: rowHeight.value, scrollTop: scrollTop.value, viewport: viewport.value };
  const shown = listWindow({ ...geometry, rows: rows.length, overscan: OVERSCAN });
  // Set the height and offset through `element.style`, because the content security policy forbids style attributes.
  useLayoutEffect(() => {
    if (canvas.current !== null) canvas.current.style.height = `${shown.height}px`;
    if (slice.current !== null) slice.current.style.transform = `translateY(${shown.offset}px)`;
  }, [shown.height, shown.offset]);
  const reveal = (index: number): void => {
    const element = scroller.current;
    if (element !== null) element.scrollTop = scrollToRow(index, { ...geometry, scrollTop: element.scrollTop });
  };
  useLayoutEffect(() => {
    if (selected.peek() === undefined) return;
    select(at);
    if (document.activeElement === scroller.current) reveal(at);
  }, [at, viewport.value]);
  const { openedObject } = useStore();
  // After Back, the user goes on from the object that was open.
  useEffect(() => {
    const index = rows.findIndex(({ key }) => key === openedObject.peek());
    openedObject.value = undefined;
    if (index < 0) return;
    scroller.current?.focus({ preventScroll: true });
    select(index);
  }, []);
  const onKeyDown = (event: KeyboardEvent): void => {
    if (event.altKey || event.ctrlKey || event.metaKey) return;
    const row = rows[at];
    if (event.key === "Enter" && row !== undefined) {
      openedObject.value = row.key;
      location.hash = hrefOf("object", { key: row.key });
      return;
    }
    const page = Math.max(1, Math.floor(viewport.value / rowHeight.value) - 1);
    const next = rowAfterKey(event.key, at, { rows: rows.length, page });
    if (next === undefined) return;
    event.preventDefault();
    select(next);
    reveal(next);
  };
  return (
    <div
      id={GRID_ID}
      class="grid"
      role="grid"
      aria-label="Objects"
      aria-rowcount={rows.length + 1}
      aria-colcount={5}
      aria-activedescendant={rows.length === 0 ? undefined : rowId(at)}
      tabIndex={0}
      ref={scroller}
      onScroll={(event) => (scrollTop.value = event.currentTarget.scrollTop)}
      onKeyDown={onKeyDown}
      onFocus={() => select(at)}
    >
      <GridHead />
      <div class="grid-canvas" role="rowgroup" ref={canvas}>
        <div class="grid-slice" role="presentation" ref={slice}>
          {rows.slice(shown.from, shown.to).map((row, index) => (
            <Currency key={row.key} isCurrent={row.unwatched === undefined}>
              <GridRow row={row} index={shown.from + index} isActive={shown.from + index === at} />
            </Currency>
          ))}
        </div>
      </div>
    </div>
  );
}

function rowId(index: number): string {
  return `object-${index}`;
}

function GridHead(): JSX.Element {
  return (
    <div role="rowgroup" class="grid-headgroup">
      <div class="grid-row grid-head" role="row" aria-rowindex={1}>
        {["State", "Kind", "Namespace", "Name", "Readiness"].map((title) => (
          <span key={title} role="columnheader">
            {title}
          </span>
        ))}
      </div>
    </div>
  );
}

function GridRow(props: {
  readonly row: ObjectRowView;
  readonly index: number;
  readonly isActive: boolean;
}): JSX.Element {
  const { row, index, isActive } = props;
  const { openedObject } = useStore();
  const note = row.unwatched ?? row.message;
  return (
    <div
      class={`grid-row${isActive ? " is-active" : ""}`}
      role="row"
      id={rowId(index)}
      aria-rowindex={index + 2}
      aria-selected={isActive}
    >
      <span role="gridcell" class="cell-state">
        <Status look={STATES[row.state]} small />
      </span>
      <span role="gridcell" class="cell-kind">
        {kindOf(row)}
      </span>
      <span role="gridcell" class="cell-namespace">
        {oneLine(row.namespace, 80)}
      </span>
      <span role="gridcell" class="cell-name">
        <a href={hrefOf("object", { key: row.key })} tabIndex={-1} onClick={() => (openedObject.value = row.key)}>
          {oneLine(row.name, 260)}
        </a>
        {note !== undefined && <small>{oneLine(readable(note), 160)}</small>}
      </span>
      <span role="gridcell" class="cell-readiness">
        <Status look={READINESS[row.readiness]} small />
      </span>
    </div>
  );
}

function useGeometry(
  scroller: { readonly current: HTMLDivElement | null },
  viewport: { value: number },
  rowHeight: { value: number },
): void {
  useEffect(() => {
    const element = scroller.current;
    if (element === null) return;
    const narrow = matchMedia(NARROW);
    const measure = (): void => {
      // The header sticks to the top, and covers the rows below it. A narrow screen has none.
      const header = narrow.matches ? 0 : (element.firstElementChild?.getBoundingClientRect().height ?? 0);
      viewport.value = element.clientHeight - header;
      rowHeight.value = narrow.matches ? NARROW_ROW : WIDE_ROW;
    };
    const observer = new ResizeObserver(measure);
    observer.observe(element);
    narrow.addEventListener("change", measure);
    measure();
    return () => {
      observer.disconnect();
      narrow.removeEventListener("change", measure);
    };
  }, []);
}
