import type { JSX } from "preact";
import { appearanceOfAddon } from "../../../src/base/appearance/index.ts";
import type { ProblemView } from "../../../src/commands/dashboard/api/addon-types.ts";
import type { AddonsSummary, AttentionRow, Overview } from "../../../src/commands/dashboard/api/overview-types.ts";
import { Commands } from "../addon/causes.tsx";
import { AddonLink } from "../addon/link.tsx";
import { versionOf } from "../addon/words.ts";
import { causeIn } from "../api/loaded.ts";
import { useLoaded } from "../api/use-loaded.ts";
import { count, kindOf, nameOf, oneLine, readable } from "../format.ts";
import { SriovProblems, useSriovAttention } from "../pages/sriov.tsx";
import { IfCurrent, useIsCurrent } from "../parts/currency.tsx";
import { Empty, Panel } from "../parts/panel.tsx";
import { Place } from "../parts/place.tsx";
import { type Appearance, appearanceOfRow, Status } from "../parts/status.tsx";
import { Ago } from "../parts/time.tsx";
import { hrefOf } from "../router.ts";
import { useStore } from "../store.ts";
import { HeldPrunes } from "./held-prunes.tsx";

/**
 * The maximum number of unready workloads for which the overview fetches the cause. For the others, the cause is shown only
 * on the workload's own page.
 */
const ASKED = 5;
const AGAIN_MS = 30_000;
const SHOWN = 100;

/** Everything that needs attention, each with the reason and the place where it is declared. */
export function Problems({ overview }: { readonly overview: Overview }): JSX.Element {
  const { held, addons, asDeclared, healthy, pauses } = overview;
  const isCurrent = useIsCurrent();
  const sriov = useSriovAttention();
  const troubled = addons?.troubled ?? [];
  const asked = new Set(
    overview.attention
      .filter(asksForCause)
      .slice(0, ASKED)
      .map(({ key }) => key),
  );
  // An object whose cause is shown with its add-on is not listed again.
  const attention = overview.attention.filter(({ key }) => !troubled.some(({ cause }) => cause.key === key));
  const more = addons?.moreTroubled ?? 0;
  const problems = overview.problems.filter(({ addon }) => !troubled.some(({ status }) => status.name === addon));
  const isEmpty = troubled.length + attention.length + problems.length + (sriov?.length ?? 0) === 0;
  const isCertain = isCurrent && overview.unwatched === undefined && sriov !== undefined;
  return (
    <>
      {isEmpty && isCertain && asDeclared && healthy && held.objects.length + pauses.length === 0 && (
        <Panel title="Needs attention">
          <Empty title="No action needed" icon="good">
            All objects are in sync and healthy: no failures, no held prunes, no problems in the files.
          </Empty>
        </Panel>
      )}
      {isEmpty && isCertain && !(asDeclared && healthy) && held.objects.length + pauses.length === 0 && (
        <Panel title="Needs attention">
          <Empty title="Nothing has failed" icon="busy">
            Keelson has not finished yet. <a href={hrefOf("addons")}>Add-ons</a> shows how far each one is.
          </Empty>
        </Panel>
      )}
      {!isEmpty && (
        <Panel title="Needs attention">
          <ul class="rows">
            {troubled.map((each) => (
              <AddonProblem key={each.status.name} {...each} isAsked={asked.has(each.cause.key ?? "")} />
            ))}
            {more > 0 && (
              <li class="pad">
                and <a href={hrefOf("addons")}>{count(more, "more add-on")}</a>
              </li>
            )}
            {problems.slice(0, SHOWN).map((problem) => (
              <FileProblem key={`${problem.file}:${problem.line}:${problem.message}`} problem={problem} />
            ))}
            {attention.map((row) => (
              <ObjectProblem key={row.key} row={row} isAsked={asked.has(row.key)} />
            ))}
            <SriovProblems problems={sriov?.slice(0, SHOWN) ?? []} />
          </ul>
        </Panel>
      )}
      <HeldPrunes held={held} />
    </>
  );
}

function AddonProblem({
  status,
  cause,
  isAsked,
}: AddonsSummary["troubled"][number] & { readonly isAsked: boolean }): JSX.Element {
  const { title, detail, key, file, line, remedy, commands } = cause;
  const look = appearanceOfAddon(status);
  const version = versionOf(status);
  return (
    <li class={`attention-item tone-${look.tone}`}>
      <Status look={look} small />
      <AddonLink name={status.name} class="row-name" />
      <IfCurrent>
        <p class="attention-why">
          {key === undefined ? oneLine(title, 400) : <a href={hrefOf("object", { key })}>{oneLine(title, 400)}</a>}
          {detail !== "" && `: ${oneLine(readable(detail), 400)}`}
        </p>
        {isAsked && key !== undefined && <Cause subject={key} />}
        {remedy !== undefined && <p class="attention-why">{oneLine(readable(remedy), 800)}</p>}
        <Commands commands={commands} />
      </IfCurrent>
      <p class="attention-place">
        {file !== undefined && <Place file={file} line={line} />}
        {version !== "" && (
          <span class="muted">
            {version} is {status.incomplete ? "not fully applied" : "active"}
          </span>
        )}
      </p>
    </li>
  );
}

/** Whether a workload is in sync but not ready, so that the cause must be read from its Pods. */
function asksForCause({ hasPods, state, readiness }: AttentionRow): boolean {
  return hasPods && state === "converged" && readiness !== "Current";
}

function ObjectProblem({ row, isAsked }: { readonly row: AttentionRow; readonly isAsked: boolean }): JSX.Element {
  const look = appearanceOfRow(row);
  return (
    <li class={`attention-item tone-${look.tone}`}>
      <Status look={look} small />
      <a class="row-name" href={hrefOf("object", { key: row.key })}>
        <span class="muted">{kindOf(row)}</span> {nameOf(row)}
      </a>
      <p class="attention-why">{oneLine(readable(row.message ?? ""), 400)}</p>
      {isAsked && <Cause subject={row.key} />}
      <p class="attention-place">
        {row.addon !== undefined && <AddonLink name={row.addon} />}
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

/** Why a workload's Pods are not running. Requires a signed-in user. */
function Cause({ subject }: { readonly subject: string }): JSX.Element | null {
  const store = useStore();
  if (!store.api.credential.isOfCluster) {
    return (
      <p class="attention-why">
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
  const { state } = useLoaded(subject, () => store.api.pods(subject), { everyMs: AGAIN_MS });
  const failure = causeIn(state);
  const why = state.kind === "current" ? state.value.why : failure && `Its Pods cannot be read: ${failure.message}`;
  return why === undefined ? null : <p class="attention-cause">{oneLine(why, 500)}</p>;
}

function FileProblem({ problem }: { readonly problem: ProblemView }): JSX.Element {
  const { file, line, message, isSkipped } = problem;
  const look: Appearance = isSkipped
    ? { tone: "warn", label: "Skipped" }
    : { tone: "bad", label: file === "" ? "Settings" : "Invalid file" };
  return (
    <li class={`attention-item tone-${look.tone}`}>
      <Status look={look} small />
      {file === "" ? <span class="row-name">Keelson</span> : <span class="row-name">{oneLine(file, 200)}</span>}
      <p class="attention-why">{oneLine(message, 500)}</p>
      {file !== "" && (
        <p class="attention-place">
          <Place file={file} line={line} />
        </p>
      )}
    </li>
  );
}
