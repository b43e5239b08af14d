import type { JSX } from "preact";
import { appearanceOfAddon } from "../../../src/base/appearance/index.ts";
import type { Addon } from "../../../src/commands/dashboard/api/addon-types.ts";
import { AddonLink } from "../addon/link.tsx";
import { PauseButton } from "../addon/pause.tsx";
import { versionOf } from "../addon/words.ts";
import { useLoaded } from "../api/use-loaded.ts";
import { count, oneLine, readable } from "../format.ts";
import { Currency, IfCurrent, useIsCurrent } from "../parts/currency.tsx";
import { Icon } from "../parts/icon.tsx";
import { Empty, Ready } from "../parts/panel.tsx";
import { Status } from "../parts/status.tsx";
import { Ago } from "../parts/time.tsx";
import { replaceParams } from "../router.ts";
import { useStore } from "../store.ts";

/** One line for each add-on, failures first, as in `keelson status`. */
export function AddonsPage(): JSX.Element {
  const store = useStore();
  const text = store.route.value.params.get("q") ?? "";
  const { state, again } = useLoaded("addons", () => store.api.addons(), { version: store.version.value });
  const word = text.trim().toLowerCase();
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
            value={text}
            onInput={(event) => replaceParams(store.route, { q: event.currentTarget.value })}
          />
        </label>
      </header>
      <Ready state={state} again={again} rows={8}>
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
  return (
    <section class="panel" aria-label="Add-ons">
      <div class="addon-row addon-head" aria-hidden="true">
        <span>Add-on</span>
        <span>Version</span>
        <span>State</span>
        <span>Ready</span>
        <span>Last change</span>
      </div>
      <ul class="rows">
        {addons.slice(0, SHOWN).map((addon) => (
          <Currency key={addon.path} isCurrent={addon.unwatched === undefined}>
            <AddonRow addon={addon} />
          </Currency>
        ))}
      </ul>
      {addons.length > SHOWN && (
        <p class="pad muted">and {count(addons.length - SHOWN, "more add-on")}: use the filter</p>
      )}
    </section>
  );
}

const SHOWN = 500;

function AddonRow({ addon }: { readonly addon: Addon }): JSX.Element {
  const {
    path,
    status,
    lastChange,
    causes: [cause],
    warnings: [warning] = [],
  } = addon;
  const look = appearanceOfAddon(status);
  const isCurrent = useIsCurrent();
  const note =
    cause === undefined || !isCurrent
      ? (addon.unwatched ?? warning)
      : [cause.title, cause.detail].filter(Boolean).join(": ");
  return (
    <li class={`addon-row tone-${look.tone}${look.tone === "good" && cause === undefined ? "" : " is-troubled"}`}>
      <AddonLink name={path} class="row-name" />
      <span>{versionOf(status)}</span>
      <Status look={look} small />
      <span>
        <IfCurrent>
          {status.ready}/{status.objects}
          <span class="hidden"> objects ready</span>
        </IfCurrent>
      </span>
      <span class="muted">{lastChange !== undefined && <Ago at={lastChange} />}</span>
      <PauseButton of={addon} class="link" />
      {note !== undefined && <p class="muted">{oneLine(readable(note), 300)}</p>}
    </li>
  );
}
