import type { JSX } from "preact";
import { appearanceOfAddon, describeChart } from "../../../src/base/appearance/index.ts";
import type { AddonDetail, SourceView } from "../../../src/commands/dashboard/api/addon-types.ts";
import { Causes } from "../addon/causes.tsx";
import { Dependencies } from "../addon/graph.tsx";
import { AddonOverrides } from "../addon/overrides.tsx";
import { PauseButton } from "../addon/pause.tsx";
import { ChartValues, PendingChanges } from "../addon/preview.tsx";
import { Hooks, ObjectTree } from "../addon/tree.tsx";
import { useLoaded } from "../api/use-loaded.ts";
import { count, oneLine } from "../format.ts";
import { HeldPrunes } from "../overview/held-prunes.tsx";
import { Artifact } from "../parts/artifact.tsx";
import { Currency, IfCurrent } from "../parts/currency.tsx";
import { HoldBanners } from "../parts/hold-banner.tsx";
import { Icon } from "../parts/icon.tsx";
import { Empty, Panel, Ready, Unwatched } from "../parts/panel.tsx";
import { STATES, Status } from "../parts/status.tsx";
import { Ago } from "../parts/time.tsx";
import { hrefOf } from "../router.ts";
import { useStore } from "../store.ts";
import { AddonHistory } from "./history.tsx";
import { KeptLogs } from "./pods.tsx";

const MAX_FILES = 500;

/** The page of one add-on: its state, the causes of any problems, its versions and its objects. */
export function AddonPage(): JSX.Element {
  const store = useStore();
  const name = store.route.value.params.get("name") ?? "";
  const { state, again } = useLoaded(name, () => store.api.addon(name), { version: store.version.value });
  return (
    <div class="page">
      <p class="crumb">
        <a href={hrefOf("addons")}>
          <Icon name="back" size={14} /> Add-ons
        </a>
      </p>
      <Ready state={state} again={again} rows={8} absent={<Gone name={name} />}>
        {(addon) => (
          <Currency isCurrent={addon.unwatched === undefined}>
            <Unwatched cause={addon.unwatched} />
            <AddonOf key={addon.path} addon={addon} />
          </Currency>
        )}
      </Ready>
    </div>
  );
}

function Gone({ name }: { readonly name: string }): JSX.Element {
  return (
    <Empty title={`${oneLine(name, 200)} is gone`}>
      The source has no add-on of this name, and no object of it waits to be pruned. If it was removed, its{" "}
      <a href={hrefOf("history", { addon: name })}>history</a> says when.
    </Empty>
  );
}

function AddonOf({ addon }: { readonly addon: AddonDetail }): JSX.Element {
  const { status, pin, warnings = [], lastChange } = addon;
  const look = appearanceOfAddon(status);
  return (
    <>
      <header class="object-head">
        <div>
          <h1 class="object-name">{oneLine(addon.path, 300)}</h1>
          <p class="object-states">
            <Status look={look} />
            <IfCurrent>
              <span>{status.asDeclared ? "In sync" : "Not in sync"}</span>
              <span>
                {status.ready.toLocaleString("en")} of {count(status.objects, "object")} ready
              </span>
            </IfCurrent>
            {lastChange !== undefined && (
              <span class="muted">
                changed <Ago at={lastChange} />
              </span>
            )}
          </p>
        </div>
        <PauseButton of={addon} class="button" />
      </header>
      <Causes causes={addon.causes} tone={look.tone} />
      {pin !== undefined && !pin.automatic && <HoldBanners hold={pin} />}
      {warnings.map((warning) => (
        <p key={warning} class="note tone-warn">
          <Icon name="warn" /> <span>{oneLine(warning, 600)}</span>
        </p>
      ))}
      {addon.mayHaveLogs && <KeptLogs addon={addon.path} />}
      <Versions addon={addon} />
      <PendingChanges addon={addon} />
      <HeldPrunes held={addon.held} />
      <Hooks hooks={addon.hooks} />
      <Dependencies addon={addon} />
      <ObjectTree addon={addon} />
      <ChartValues addon={addon} />
      <AddonOverrides addon={addon} />
      <Files addon={addon} />
      <AddonHistory />
    </>
  );
}

const SOURCES: Readonly<Record<SourceView["kind"], string>> = {
  chart: "Helm chart",
  kustomize: "Kustomization",
  manifests: "Package of manifests",
  package: "Package",
  folder: "Folder of manifests",
  file: "Manifest file",
};

function Versions({ addon }: { readonly addon: AddonDetail }): JSX.Element {
  const { status, source, whyPending: why } = addon;
  const { revision, nextChart, nextVersion, objects } = status;
  const next = nextChart ?? (objects === 0 ? status.chart : undefined);
  const paths =
    source.inputs.length === 0 ? source.path : source.inputs.map((each) => `${source.path}/${each}`).join(", ");
  return (
    <dl class="facts">
      <div>
        <dt>Active version</dt>
        <dd>
          {oneLine(activeVersion(addon, why !== undefined), 160)}
          {status.incomplete && <small>not fully applied</small>}
          {revision !== undefined && status.version !== undefined && nextVersion === undefined && (
            <small>from revision {revision}</small>
          )}
          {source.namespace !== undefined && <small>in namespace {oneLine(source.namespace, 80)}</small>}
        </dd>
      </div>
      <div>
        <dt>Pending version</dt>
        <dd>
          {why === undefined
            ? "None"
            : next === undefined
              ? oneLine(nextVersion ?? "The files in the source", 160)
              : oneLine(describeChart(next), 160)}
          {why !== undefined && <small>{oneLine(why, 200)}</small>}
        </dd>
      </div>
      <div>
        <dt>Source</dt>
        <dd>
          {SOURCES[source.kind]}
          {paths === undefined ? (
            <small>removed from the source</small>
          ) : (
            <small title={oneLine(`in ${source.root}`)}>
              <code>{oneLine(paths, 400)}</code>
            </small>
          )}
          {source.artifact !== undefined && (
            <small>
              <Artifact artifact={source.artifact} />
            </small>
          )}
        </dd>
      </div>
    </dl>
  );
}

function activeVersion({ status, source, held }: AddonDetail, isBehind: boolean): string {
  const { chart, version, revision, objects, kind } = status;
  if (objects === 0 && (status.held !== undefined || (held.reasons ?? []).length > 0))
    return status.state === "broken"
      ? "Unknown: its objects stay as they are"
      : "Removed from the source, and still in the cluster";
  if (objects === 0) return source.path === undefined || !isBehind ? "None" : "None applied by Keelson";
  if (chart !== undefined) return describeChart(chart);
  if (version !== undefined) return version;
  if (revision !== undefined) return `Revision ${revision}`;
  return isBehind && kind === "package" ? "The last good render" : "The files in the source";
}

/** The files of a folder or package, each of which can be paused. */
function Files({ addon }: { readonly addon: AddonDetail }): JSX.Element | null {
  if (addon.status.kind === "file" || addon.files.length === 0) return null;
  return (
    <Panel title="Files">
      <details class="files pad" open={addon.files.some(({ pause }) => pause !== undefined)}>
        <summary>{count(addon.files.length, "file")}</summary>
        <ul>
          {addon.files.slice(0, MAX_FILES).map((file) => (
            <li key={file.path}>
              <a href={hrefOf("objects", { file: file.path })}>{oneLine(file.path, 160)}</a>
              {file.state !== "converged" && <Status look={STATES[file.state]} small />}
              <PauseButton of={file} class="link" />
            </li>
          ))}
        </ul>
      </details>
    </Panel>
  );
}
