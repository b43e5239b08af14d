import type { JSX } from "preact";
import type {
  ObjectDiff,
  Revisions,
  RevisionView,
  UnappliedView,
} from "../../../src/commands/dashboard/api/history-types.ts";
import type { Overview } from "../../../src/commands/dashboard/api/overview-types.ts";
import type { Loaded } from "../api/loaded.ts";
import { useLoaded } from "../api/use-loaded.ts";
import { count, fullTime, kindOf, nameOf, oneLine, readable } from "../format.ts";
import { Artifact } from "../parts/artifact.tsx";
import { Changes } from "../parts/changes.tsx";
import { HoldBanners } from "../parts/hold-banner.tsx";
import { Icon } from "../parts/icon.tsx";
import { Empty, Panel, Ready } from "../parts/panel.tsx";
import { Label, Status, type Tone } from "../parts/status.tsx";
import { Ago } from "../parts/time.tsx";
import { hrefOf } from "../router.ts";
import { useStore } from "../store.ts";

/** The revision history page. Shows when and why the add-ons changed, and offers a rollback. */
export function HistoryPage(): JSX.Element {
  const addon = useAddon();
  const { state, again } = useRevisions();
  return (
    <div class="page">
      <header class="page-head">
        <h1>History{addon !== "" && ` of ${oneLine(addon, 100)}`}</h1>
        {addon !== "" && <a href={hrefOf("history")}>All add-ons</a>}
      </header>
      <Ready state={state} again={again} rows={8}>
        {(value) => (
          <>
            <HoldBanners {...value} />
            <HistoryOf history={value} />
          </>
        )}
      </Ready>
    </div>
  );
}

/** The history section of an add-on's page. */
export function AddonHistory(): JSX.Element {
  const { state, again } = useRevisions();
  return (
    <>
      <h2 class="section-title">History</h2>
      {state.kind === "failed" && state.reason === "absent" ? (
        <HistoryOf history={{ revisions: [], unavailable: "No stored revision has objects of this add-on." }} />
      ) : (
        <Ready state={state} again={again}>
          {(value) => <HistoryOf history={value} />}
        </Ready>
      )}
    </>
  );
}

function useRevisions(): ReturnType<typeof useLoaded<Revisions>> {
  const store = useStore();
  const addon = useAddon();
  return useLoaded(`history ${addon}`, () => store.api.revisions(addon), { version: versionOf(store.overview.value) });
}

/** The add-on that the history is limited to; "" for all add-ons. */
function useAddon(): string {
  const { page, params } = useStore().route.value;
  return params.get(page === "addon" ? "name" : "addon") ?? "";
}

/**
 * Changes only with the newest revision, a pin or the add-ons' states. The revisions are refetched only then, because
 * reading them queries the cluster.
 */
function versionOf(overview: Loaded<Overview>): string {
  if (!("value" in overview)) return "";
  const { revision, hold, pins, phase, addons } = overview.value;
  return JSON.stringify([
    revision?.revision,
    hold,
    pins,
    phase,
    addons?.groups,
    addons?.troubled.map(({ status }) => status),
  ]);
}

function HistoryOf({ history }: { readonly history: Revisions }): JSX.Element {
  const { unapplied = [] } = history;
  return (
    <>
      {unapplied.length > 0 && <Unapplied upgrades={unapplied} />}
      <RevisionsOf history={history} />
    </>
  );
}

function Unapplied({ upgrades }: { readonly upgrades: readonly UnappliedView[] }): JSX.Element {
  return (
    <Panel title="Upgrades that were not applied">
      <ul class="rows">
        {upgrades.map(({ addon, look, at, version = "", message }) => (
          <li key={`${addon} ${at}`} class={`attention-item tone-${look.tone}`}>
            <Status look={look} small />
            <span class="row-name">
              {oneLine(`${addon} ${version}`, 160)} {at !== undefined && <Ago at={at} />}
            </span>
            <p class="attention-why">{oneLine(readable(message), 500)}</p>
          </li>
        ))}
      </ul>
    </Panel>
  );
}

function RevisionsOf({ history }: { readonly history: Revisions }): JSX.Element {
  const store = useStore();
  const { revisions } = history;
  const [newest] = revisions;
  if (newest === undefined) {
    return (
      <Empty title="No revision yet" icon="history">
        {history.unavailable ?? "The first is stored as soon as the directory has been applied."}
      </Empty>
    );
  }
  const named = store.route.value.params.get("revision");
  const asked = Number(named ?? newest.revision);
  const chosen = revisions.find(({ revision }) => revision === asked) ?? newest;
  // The rollback button returns to the selected revision. If the active revision is selected, the button uses the daemon's
  // default rollback target instead.
  const back = chosen === newest ? history.previous : chosen.revision;
  const before = revisions[revisions.indexOf(chosen) + 1];
  return (
    <div class="columns columns-narrow-left">
      <div class="column">
        <ol class="revisions">
          {revisions.map((revision) => (
            <RevisionItem
              key={revision.revision}
              revision={revision}
              isChosen={revision === chosen}
              isNewest={revision === newest}
            />
          ))}
        </ol>
      </div>
      <div class="column">
        {chosen.revision !== asked && (
          <p class="note tone-warn" role="status">
            <Icon name="warn" />{" "}
            <span>Revision {oneLine(named ?? "", 20)} is not in this list, so the newest one is shown.</span>
          </p>
        )}
        <RevisionPanel revision={chosen} before={before} back={back} />
      </div>
    </div>
  );
}

function RevisionItem(props: {
  readonly revision: RevisionView;
  readonly isChosen: boolean;
  readonly isNewest: boolean;
}): JSX.Element {
  const { revision, isChosen, isNewest } = props;
  // Only the newest revision's outcome can still change.
  const Outcome = isNewest ? Status : Label;
  const { page, params } = useStore().route.value;
  return (
    <li>
      <a
        class={`revision${isChosen ? " is-chosen" : ""}`}
        href={hrefOf(page, { ...Object.fromEntries(params), revision: String(revision.revision) })}
        aria-current={isChosen ? "true" : undefined}
      >
        <span class="revision-number">{revision.revision}</span>
        <span class="revision-text">
          <span>{oneLine(readable(revision.cause), 160)}</span>
          <small class="muted">
            {revision.version !== undefined && `${oneLine(revision.version, 60)} · `}
            <Ago at={revision.at} /> · {deltaOf(revision)}
            {revision.outcome !== undefined && ` · ${oneLine(revision.outcome, 120)}`}
          </small>
        </span>
        {revision.look !== undefined && <Outcome look={revision.look} small />}
      </a>
    </li>
  );
}

function deltaOf({ added, changed, removed, objects }: RevisionView): string {
  const parts = [
    added > 0 ? `${added} added` : "",
    changed > 0 ? `${changed} changed` : "",
    removed > 0 ? `${removed} removed` : "",
  ].filter((part) => part !== "");
  return parts.length === 0 ? count(objects, "object") : parts.join(", ");
}

function RevisionPanel(props: {
  readonly revision: RevisionView;
  readonly before: RevisionView | undefined;
  /** The revision that the panel's button rolls back to. */
  readonly back: number | undefined;
}): JSX.Element {
  const store = useStore();
  const { revision, before, back } = props;
  const addon = useAddon();
  const rollback =
    back === undefined ? undefined : (
      <button
        type="button"
        class="button"
        onClick={() =>
          (store.dialog.value = {
            kind: "action",
            request: { kind: "rollback", revision: back, ...(addon !== "" && { addon }) },
          })
        }
      >
        Roll back to {back}…
      </button>
    );
  return (
    <Panel title={`Revision ${revision.revision}`} aside={rollback}>
      <p class="pad muted">
        {fullTime(revision.at)} · {count(revision.objects, "object")}
        {revision.result === undefined ? "" : ` · ${oneLine(revision.result, 200)}`}
      </p>
      {revision.artifact !== undefined && (
        <p class="pad muted">
          <Artifact artifact={revision.artifact} />
        </p>
      )}
      {revision.rejected !== undefined && (
        <p class="pad">
          This revision's version of {oneLine(revision.rejected.join(", "), 200)} was not healthy, and was rolled back
          automatically.
        </p>
      )}
      {before === undefined ? (
        <Empty title="Oldest stored revision">There is nothing before it to compare with.</Empty>
      ) : (
        <DiffOf from={before.revision} to={revision.revision} />
      )}
    </Panel>
  );
}

function DiffOf({ from, to }: { readonly from: number; readonly to: number }): JSX.Element {
  const store = useStore();
  const addon = useAddon();
  const { state, again } = useLoaded(`${from} ${to} ${addon}`, () => store.api.diff(from, to, addon));
  return (
    <Ready state={state} again={again}>
      {(diff) => (
        <>
          <p class="pad muted">Compared with revision {from}</p>
          {diff.objects.length === 0 ? (
            <Empty title="No object differs" />
          ) : (
            <ul class="diffs">
              {diff.objects.map((object) => (
                <DiffObject key={JSON.stringify(object.object)} diff={object} />
              ))}
            </ul>
          )}
          {diff.more > 0 && <p class="pad muted">and {count(diff.more, "more object")}</p>}
        </>
      )}
    </Ready>
  );
}

const CHANGES: Readonly<Record<ObjectDiff["change"], { readonly tone: Tone; readonly label: string }>> = {
  added: { tone: "good", label: "Added" },
  changed: { tone: "busy", label: "Changed" },
  removed: { tone: "quiet", label: "Removed" },
};

function DiffObject({ diff }: { readonly diff: ObjectDiff }): JSX.Element {
  return (
    <li class="diff">
      <p class="diff-head">
        <Label look={CHANGES[diff.change]} small />
        <span>
          <span class="muted">{kindOf(diff.object)}</span> {nameOf(diff.object)}
        </span>
      </p>
      {diff.change === "changed" && <Changes changes={diff.changes} more={diff.moreFields} />}
    </li>
  );
}
