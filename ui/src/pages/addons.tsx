import { useSignal } from "@preact/signals";
import type { JSX } from "preact";
import type { ActionRequest } from "../../../src/dashboard/api/action-types.ts";
import type { Addon, AddonFile, ObjectState, PauseTargetView } from "../../../src/dashboard/api/types.ts";
import { useLoaded } from "../api/loaded.ts";
import { count, fullTime, oneLine } from "../format.ts";
import { rankOf } from "../objects/filter.ts";
import { Icon } from "../parts/icon.tsx";
import { Empty, Panel, Ready } from "../parts/panel.tsx";
import { READINESS, STATES, Status } from "../parts/status.tsx";
import { hrefOf } from "../router.ts";
import { useStore } from "../store.ts";

/** The folders and files of the directory, and how their objects fare: trouble first. */
export function AddonsPage(): JSX.Element {
  const store = useStore();
  const text = useSignal("");
  const { state, again } = useLoaded("addons", () => store.api.addons(), store.version.value);
  const word = text.value.trim().toLowerCase();
  return (
    <div class="page">
      <header class="page-head">
        <h1>Add-ons</h1>
        <label class="search">
          <Icon name="search" />
          <span class="hidden">Filter by name or file</span>
          <input
            type="search"
            placeholder="Filter by name or file"
            value={text.value}
            onInput={(event) => (text.value = event.currentTarget.value)}
          />
        </label>
      </header>
      <Ready state={state.value} again={again} rows={8}>
        {(addons) => (
          <Addons
            addons={addons.filter((addon) =>
              [addon, ...addon.files].some(({ path }) => path.toLowerCase().includes(word)),
            )}
            isAll={word === ""}
          />
        )}
      </Ready>
    </div>
  );
}

function Addons({ addons, isAll }: { readonly addons: readonly Addon[]; readonly isAll: boolean }): JSX.Element {
  if (addons.length === 0) {
    return isAll ? (
      <Empty title="No add-ons" icon="file">
        Put manifests with the label <code>addonmanager.kubernetes.io/mode: Reconcile</code> into the directory, or
        create a package with <code>keelson add</code>.
      </Empty>
    ) : (
      <Empty title="No matching add-ons" icon="search" />
    );
  }
  const troubled = addons.filter((addon) => !isWell(addon)).sort((a, b) => urgencyOf(a) - urgencyOf(b));
  const well = addons.filter(isWell);
  return (
    <>
      {troubled.length > 0 && (
        <ul class="cards">
          {troubled.slice(0, SHOWN).map((addon) => (
            <AddonCard key={addon.path} addon={addon} />
          ))}
        </ul>
      )}
      {well.length > 0 && (
        <Panel title={`${count(well.length, "add-on")} in sync and ready`}>
          <ul class="rows">
            {well.slice(0, SHOWN).map((addon) => (
              <WellAddon key={addon.path} addon={addon} />
            ))}
          </ul>
        </Panel>
      )}
    </>
  );
}

const SHOWN = 500;

/** Causes first, as on the overview: invalid files, then add-ons that are applied but do not run. */
function urgencyOf({ problems, state }: Addon): number {
  if (problems.length > 0) return -2;
  return state === "converged" ? -1 : rankOf(state);
}

/** Nothing that anybody should look at: of what the cluster tells nothing, nothing is said. */
function isWell({ state, readiness, warnings }: AddonFile & Pick<Addon, "warnings">): boolean {
  return warnings === undefined && state === "converged" && (readiness === "Current" || readiness === "Unknown");
}

function AddonCard({ addon }: { readonly addon: Addon }): JSX.Element {
  const look = addon.state === "converged" ? READINESS[addon.readiness] : STATES[addon.state];
  return (
    <li class={`card tone-${look.tone}`}>
      <div class="card-head">
        <h2 class="card-title">
          <a href={hrefOf("objects", { file: addon.path })}>{oneLine(addon.path, 160)}</a>
        </h2>
        <Status look={look} />
      </div>
      {addon.message !== undefined && <p class="card-message">{oneLine(addon.message, 300)}</p>}
      {addon.problems.map((problem) => (
        <p key={`${problem.file}${problem.line}${problem.message}`} class="card-message">
          <code class="place">
            {oneLine(problem.file, 160)}
            {problem.line > 0 && `:${problem.line}`}
          </code>{" "}
          {oneLine(problem.message, 400)}
        </p>
      ))}
      {addon.warnings?.map((warning) => (
        <p key={warning} class="card-message">
          {oneLine(warning, 400)}
        </p>
      ))}
      {addon.chart !== undefined && <p class="card-line">Chart {oneLine(addon.chart, 120)}</p>}
      <p class="card-line">{summaryOf(addon)}</p>
      <FilesOf addon={addon} />
      <ActionsOf addon={addon} />
    </li>
  );
}

function WellAddon({ addon }: { readonly addon: Addon }): JSX.Element {
  return (
    <li class="addon-row">
      <Icon name="good" />
      <a href={hrefOf("objects", { file: addon.path })}>{oneLine(addon.path, 160)}</a>
      <span class="muted">
        {count(addon.objects, "object")}
        {addon.chart !== undefined && ` · ${oneLine(addon.chart, 120)}`}
      </span>
      <FilesOf addon={addon} />
      <ActionsOf addon={addon} />
    </li>
  );
}

function summaryOf({ objects, states, ready }: AddonFile): string {
  const others = Object.entries(states)
    .filter(([name]) => name !== "converged")
    .map(([name, number]) => `${number} ${STATES[name as ObjectState].label.toLowerCase()}`);
  return [count(objects, "object"), ...others, ...(ready < objects ? [`${ready} ready`] : [])].join(" · ");
}

function ActionsOf({ addon }: { readonly addon: Addon }): JSX.Element {
  const { path, files } = addon;
  const overview = useStore().overview.value;
  const pin = overview.kind === "ready" ? overview.value.pins?.find((each) => each.addon === path) : undefined;
  return (
    <span class="addon-actions">
      {pin !== undefined && <Status look={{ tone: "hold", label: `Pinned to revision ${pin.revision}` }} small />}
      <a href={hrefOf("history", { addon: path })}>
        Revisions<span class="hidden"> of {oneLine(path, 100)}</span>
      </a>
      <PauseOf
        file={addon}
        target={files[0]?.path === path ? { kind: "file", file: path } : { kind: "addon", addon: path }}
      />
    </span>
  );
}

/** The files of a folder or package, collapsed. A single file is listed only if it has a pause of its own. */
function FilesOf({ addon }: { readonly addon: Addon }): JSX.Element | null {
  const [only, second] = addon.files;
  if (second === undefined && (only?.path === addon.path || only?.pause === undefined)) return null;
  return (
    <details class="files">
      <summary>{count(addon.files.length, "file")}</summary>
      <ul>
        {addon.files.slice(0, SHOWN).map((file) => (
          <li key={file.path}>
            <a href={hrefOf("objects", { file: file.path })}>{oneLine(file.path, 160)}</a>
            {!isWell(file) && (
              <Status look={file.state === "converged" ? READINESS[file.readiness] : STATES[file.state]} small />
            )}
            <PauseOf file={file} target={{ kind: "file", file: file.path }} />
          </li>
        ))}
      </ul>
    </details>
  );
}

function PauseOf({
  file: { path, pause },
  target,
}: {
  readonly file: AddonFile;
  readonly target: PauseTargetView;
}): JSX.Element {
  const store = useStore();
  const request: ActionRequest =
    pause === undefined ? { kind: "pause", target, forMs: TWO_HOURS } : { kind: "unpause", target };
  return (
    <span class="pause-file">
      {pause !== undefined && <span class="muted">Paused until {fullTime(pause.until)} </span>}
      <button type="button" class="link" onClick={() => (store.dialog.value = { kind: "action", request })}>
        {pause === undefined ? "Pause…" : "Unpause…"}
        <span class="hidden"> {oneLine(path, 100)}</span>
      </button>
    </span>
  );
}

const TWO_HOURS = 2 * 3_600_000;
