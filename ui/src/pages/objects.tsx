import type { JSX } from "preact";
import { useEffect, useMemo, useRef } from "preact/hooks";
import type { ObjectRowView } from "../../../src/commands/dashboard/api/object-types.ts";
import { count, oneLine } from "../format.ts";
import { bestMatch, choicesOf, type Filter, filterRows, kindKey } from "../objects/filter.ts";
import { GRID_ID, ObjectGrid } from "../objects/grid.tsx";
import { Icon } from "../parts/icon.tsx";
import { Empty, Ready } from "../parts/panel.tsx";
import { STATES } from "../parts/status.tsx";
import { hrefOf, replaceParams } from "../router.ts";
import { useStore } from "../store.ts";

const STATE_CHOICES: readonly (readonly [string, string])[] = [
  ["", "Any state"],
  ["trouble", "Needs attention"],
  ["not-ready", "Not ready"],
  ...Object.entries(STATES).map(([state, { label }]) => [state, label] as const),
];

/** The page that lists the objects of all add-ons. */
export function ObjectsPage(): JSX.Element {
  const store = useStore();
  useEffect(() => store.wantRows(), []);
  const rows = store.rows.value;
  return (
    <div class="page page-tall">
      <header class="page-head">
        <h1>Objects</h1>
      </header>
      <Ready state={rows} again={() => store.wantRows()} rows={12}>
        {(value) => <Objects rows={value} />}
      </Ready>
    </div>
  );
}

function Objects({ rows }: { readonly rows: ReadonlyMap<string, ObjectRowView> }): JSX.Element {
  const store = useStore();
  const filter = filterOf(store.route.value.params);
  const subject = JSON.stringify(filter);
  const found = useMemo(() => filterRows(rows.values(), filter), [rows, subject]);
  if (rows.size === 0) {
    return <Empty title="No objects yet">Objects from the add-on directory appear here.</Empty>;
  }
  const clear = (): void => {
    replaceParams(store.route, {});
    document.querySelector<HTMLElement>("input[type=search]")?.focus();
  };
  return (
    <>
      <Filters rows={rows} filter={filter} found={found} />
      {found.length === 0 ? (
        <Empty title="No matching objects" icon="search">
          <button type="button" class="button" onClick={clear}>
            Clear the filter
          </button>
        </Empty>
      ) : (
        <ObjectGrid key={subject} rows={found} />
      )}
    </>
  );
}

function filterOf(params: URLSearchParams): Filter {
  const of = (name: string): string => params.get(name) ?? "";
  return { text: of("q"), kind: of("kind"), namespace: of("ns"), state: of("state"), file: of("file") };
}

function Filters(props: {
  readonly rows: ReadonlyMap<string, ObjectRowView>;
  readonly filter: Filter;
  readonly found: readonly ObjectRowView[];
}): JSX.Element {
  const { route } = useStore();
  const { filter, rows } = props;
  const set = (change: Partial<Filter>): void => {
    const { text, kind, namespace, state, file } = { ...filter, ...change };
    replaceParams(route, { q: text, kind, ns: namespace, state, file });
  };
  const kinds = useMemo(() => choicesOf(rows.values(), kindKey, filter.kind), [rows, filter.kind]);
  const namespaces = useMemo(
    () => choicesOf(rows.values(), ({ namespace }) => namespace, filter.namespace),
    [rows, filter.namespace],
  );
  return (
    <search class="filters">
      <SearchBox text={filter.text} first={bestMatch(props.found, filter.text)} onText={(text) => set({ text })} />
      <Choice label="Kind" any="Any kind" value={filter.kind} choices={kinds} onChoice={(kind) => set({ kind })} />
      <Choice
        label="Namespace"
        any="Any namespace"
        value={filter.namespace}
        choices={namespaces}
        onChoice={(namespace) => set({ namespace })}
      />
      <label class="choice">
        <span class="hidden">State</span>
        <select value={filter.state} onChange={(event) => set({ state: event.currentTarget.value })}>
          {STATE_CHOICES.map(([state, label]) => (
            <option key={state} value={state}>
              {label}
            </option>
          ))}
          {STATE_CHOICES.every(([state]) => state !== filter.state) && (
            <option value={filter.state}>{oneLine(filter.state, 80)}</option>
          )}
        </select>
      </label>
      {filter.file !== "" && (
        <button type="button" class="chip" onClick={() => set({ file: "" })}>
          {oneLine(filter.file, 60)} <Icon name="close" size={12} />
          <span class="hidden">remove this filter</span>
        </button>
      )}
      <output class="muted found" aria-live="polite">
        {props.found.length === props.rows.size
          ? count(props.rows.size, "object")
          : `${props.found.length.toLocaleString("en")} of ${count(props.rows.size, "object")}`}
      </output>
    </search>
  );
}

/** The search box. Pressing `/` anywhere on the page focuses it. Down moves to the list, and Enter opens the best match. */
function SearchBox(props: {
  readonly text: string;
  readonly first: ObjectRowView | undefined;
  readonly onText: (text: string) => void;
}): JSX.Element {
  const { text, first, onText } = props;
  const onKeyDown = (event: KeyboardEvent): void => {
    if (first === undefined || event.isComposing) return;
    if (event.key === "Enter") location.hash = hrefOf("object", { key: first.key });
    if (event.key !== "ArrowDown") return;
    event.preventDefault();
    document.getElementById(GRID_ID)?.focus();
  };
  const input = useRef<HTMLInputElement>(null);
  useEffect(() => {
    const onKey = (event: KeyboardEvent): void => {
      const isTyping = event.target instanceof HTMLElement && event.target.matches("input, select, textarea");
      if (event.key !== "/" || isTyping || document.querySelector("dialog[open]") !== null) return;
      event.preventDefault();
      input.current?.focus();
    };
    document.addEventListener("keydown", onKey);
    return () => document.removeEventListener("keydown", onKey);
  }, []);
  return (
    <label class="search search-wide">
      <Icon name="search" />
      <span class="hidden">Filter by text</span>
      <input
        ref={input}
        type="search"
        placeholder="Name, kind, file, message"
        value={text}
        onKeyDown={onKeyDown}
        onInput={(event) => onText(event.currentTarget.value)}
      />
      <kbd>/</kbd>
    </label>
  );
}

function Choice(props: {
  readonly label: string;
  readonly any: string;
  readonly value: string;
  readonly choices: readonly (readonly [string, number])[];
  readonly onChoice: (value: string) => void;
}): JSX.Element {
  return (
    <label class="choice">
      <span class="hidden">{props.label}</span>
      <select value={props.value} onChange={(event) => props.onChoice(event.currentTarget.value)}>
        <option value="">{props.any}</option>
        {props.choices.map(([value, number]) => (
          <option key={value} value={value}>
            {oneLine(value, 80)} ({number.toLocaleString("en")})
          </option>
        ))}
      </select>
    </label>
  );
}
