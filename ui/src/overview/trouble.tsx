import type { JSX } from "preact";
import type { AttentionRow, HeldList, Overview, ProblemView } from "../../../src/dashboard/api/types.ts";
import { useLoaded } from "../api/loaded.ts";
import { kindOf, nameOf, oneLine } from "../format.ts";
import { Empty, Panel } from "../parts/panel.tsx";
import { lookOfRow, STATES, Status } from "../parts/status.tsx";
import { Ago } from "../parts/time.tsx";
import { hrefOf } from "../router.ts";
import { useStore } from "../store.ts";
import { isHeld } from "./held.ts";

/** Workloads that are asked about for their cause at once; the others say it on their own page. */
const ASKED = 5;
const AGAIN_MS = 30_000;
const SHOWN = 100;

/** What needs a look: what it is, why, and where it is declared. */
export function Trouble({ overview }: { readonly overview: Overview }): JSX.Element {
  const { attention, problems, held, pauses } = overview;
  const asked = new Set(attention.filter(asksForCause).slice(0, ASKED));
  if (attention.length + problems.length === 0) {
    if (held.objects.length + pauses.length > 0) return <HeldPrunes held={held} />;
    return (
      <Panel title="Needs attention">
        <Empty title="No action needed" icon="good">
          All objects are in sync and healthy: no failures, no held prunes, no problems in the files.
        </Empty>
      </Panel>
    );
  }
  return (
    <>
      <Panel title="Needs attention">
        <ul class="rows">
          {problems.slice(0, SHOWN).map((problem) => (
            <TroubledFile key={`${problem.file}:${problem.line}:${problem.message}`} problem={problem} />
          ))}
          {attention.map((row) => (
            <TroubledObject key={row.key} row={row} isAsked={asked.has(row)} />
          ))}
        </ul>
      </Panel>
      <HeldPrunes held={held} />
    </>
  );
}

/** As declared, and does not run: what its Pods say is the cause. */
function asksForCause({ hasPods, state, readiness }: AttentionRow): boolean {
  return hasPods && state === "converged" && readiness !== "Current";
}

function TroubledObject({ row, isAsked }: { readonly row: AttentionRow; readonly isAsked: boolean }): JSX.Element {
  const look = lookOfRow(row);
  return (
    <li class={`trouble tone-${look.tone}`}>
      <Status look={look} small />
      <a class="row-name" href={hrefOf("object", { key: row.key })}>
        <span class="muted">{kindOf(row)}</span> {nameOf(row)}
      </a>
      <p class="trouble-why">{oneLine(row.message ?? "", 400)}</p>
      {isAsked && <Cause subject={row.key} />}
      <p class="trouble-place">
        {row.file !== undefined && <Place file={row.file} line={row.line ?? 0} />}
        {row.since !== undefined && (
          <span class="muted">
            since <Ago at={row.since} />
          </span>
        )}
      </p>
    </li>
  );
}

/** Why its Pods do not run, for who may know it. */
function Cause({ subject }: { readonly subject: string }): JSX.Element | null {
  const store = useStore();
  if (store.api.token === undefined) {
    return (
      <p class="trouble-why">
        <button type="button" class="link" onClick={() => (store.dialog.value = { kind: "sign-in" })}>
          Sign in to see why
        </button>
      </p>
    );
  }
  return <CauseOf subject={subject} />;
}

function CauseOf({ subject }: { readonly subject: string }): JSX.Element | null {
  const store = useStore();
  const version = Math.floor(store.now.value / AGAIN_MS);
  const { state } = useLoaded(subject, () => store.api.pods(subject), version);
  const why = state.value.kind === "ready" ? state.value.value.why : undefined;
  return why === undefined ? null : <p class="trouble-cause">{oneLine(why, 500)}</p>;
}

function TroubledFile({ problem }: { readonly problem: ProblemView }): JSX.Element {
  const { file, line, message } = problem;
  return (
    <li class="trouble tone-bad">
      <Status look={{ tone: "bad", label: file === "" ? "Settings" : "Invalid file" }} small />
      {file === "" ? <span class="row-name">Keelson</span> : <span class="row-name">{oneLine(file, 200)}</span>}
      <p class="trouble-why">{oneLine(message, 500)}</p>
      {file !== "" && (
        <p class="trouble-place">
          <Place file={file} line={line} />
        </p>
      )}
    </li>
  );
}

function Place({ file, line }: { readonly file: string; readonly line: number }): JSX.Element {
  return (
    <code class="place">
      {oneLine(file, 200)}
      {line > 0 && `:${line}`}
    </code>
  );
}

/** What waits for a confirmation. Each panel is confirmed separately. */
function HeldPrunes({ held }: { readonly held: HeldList }): JSX.Element {
  const { digest, foreignDigest, objects, confirmable, changes = [] } = held;
  const own = objects.filter(({ foreign }) => !foreign);
  return (
    <>
      {changes.map((change) => (
        <Panel
          key={change.digest}
          title={`Held change of ${oneLine(change.name, 100)}`}
          aside={<Confirm digest={change.digest} label="Confirm change…" />}
        >
          <p class="pad">{oneLine(change.reason, 600)}</p>
        </Panel>
      ))}
      <HeldPanel
        title={own.some(isHeld) ? "Held prunes" : "Left over"}
        objects={own}
        confirm={
          <Confirm digest={digest === foreignDigest ? undefined : digest} label={`Confirm prune of ${confirmable}…`} />
        }
      />
      <HeldPanel
        title="Never applied by Keelson"
        objects={objects.filter(({ foreign }) => foreign)}
        confirm={<Confirm digest={foreignDigest} label="Delete…" />}
      />
    </>
  );
}

function Confirm({
  digest,
  label,
}: {
  readonly digest: string | undefined;
  readonly label: string;
}): JSX.Element | null {
  const { dialog } = useStore();
  if (digest === undefined) return null;
  return (
    <button
      type="button"
      class="button button-small"
      onClick={() => (dialog.value = { kind: "action", request: { kind: "confirm-prune", digest } })}
    >
      {label}
    </button>
  );
}

function HeldPanel({
  title,
  objects,
  confirm,
}: Pick<HeldList, "objects"> & { readonly title: string; readonly confirm: JSX.Element }): JSX.Element | null {
  if (objects.length === 0) return null;
  return (
    <Panel title={title} aside={confirm}>
      <ul class="rows">
        {objects.slice(0, SHOWN).map((object) => {
          const look = isHeld(object) ? STATES.held : STATES.kept;
          return (
            <li key={object.uid} class={`trouble tone-${look.tone}`}>
              <Status look={look} small />
              <a class="row-name" href={hrefOf("object", { key: object.key })}>
                <span class="muted">{kindOf(object)}</span> {nameOf(object)}
              </a>
              <p class="trouble-why">{oneLine(object.reason, 300)}</p>
            </li>
          );
        })}
      </ul>
      {objects.length > SHOWN && <p class="muted pad">and {objects.length - SHOWN} more</p>}
    </Panel>
  );
}
