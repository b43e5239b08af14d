import { useSignal } from "@preact/signals";
import type { ComponentChildren, JSX } from "preact";
import { duration, oneLine } from "../format.ts";
import { hrefOf, type Route } from "../router.ts";
import { useStore } from "../store.ts";
import { applyTheme, storedTheme, type Theme } from "../theme.ts";
import { Icon, type IconName } from "./icon.tsx";
import { PHASES, STATES, Status, UNKNOWN } from "./status.tsx";

const NAV: readonly (readonly [Route["page"], string, IconName, "addon" | "sriov"])[] = [
  ["overview", "Overview", "overview", "addon"],
  ["addons", "Add-ons", "addons", "addon"],
  ["objects", "Objects", "objects", "addon"],
  ["history", "History", "history", "addon"],
  ["sriov", "SR-IOV", "card", "sriov"],
];

/** The layout around every page. */
export function Shell({ children }: { readonly children: ComponentChildren }): JSX.Element {
  const { isStale, session } = useStore();
  return (
    <div class={isStale.value ? "shell is-stale" : "shell"}>
      <button type="button" class="skip button" onClick={() => document.getElementById("main")?.focus()}>
        Skip to the content
      </button>
      <header class="side">
        <Brand />
        <Cluster />
        <Navigation />
        <div class="side-foot">
          <User key={session.value} />
          <ThemeChoice />
        </div>
      </header>
      <div class="stage">
        <ConnectionBanner />
        <main id="main" tabIndex={-1}>
          {children}
        </main>
      </div>
    </div>
  );
}

function Brand(): JSX.Element {
  const { overview, controllers } = useStore();
  const state = overview.value;
  return (
    <div class="brand">
      <img src="/assets/keelson.svg" alt="" width="28" height="28" />
      <div class="brand-text">
        <span class="brand-name">Keelson</span>
        {state.kind === "ready" && controllers.value.includes("addon") && (
          <BrandState phase={state.value.phase} set={state.value.set} />
        )}
      </div>
    </div>
  );
}

function BrandState(props: { readonly phase: keyof typeof PHASES; readonly set: string }): JSX.Element {
  const { isStale } = useStore();
  return (
    <span class="brand-state">
      {props.set !== "" && <span class="muted">{oneLine(props.set, 40)}</span>}
      <Status look={isStale.value ? UNKNOWN : PHASES[props.phase]} small />
    </span>
  );
}

/** Shows the cluster's name. It appears on every page, so that users do not act on the wrong cluster. */
function Cluster(): JSX.Element | null {
  const cluster = useStore().cluster.value;
  if (cluster === undefined) return null;
  return (
    <p class="cluster">
      <span class="hidden">Cluster </span>
      <strong>{cluster.title}</strong>
      {cluster.more.map((word) => (
        <small key={word}>{word}</small>
      ))}
    </p>
  );
}

function Navigation(): JSX.Element {
  const { route, overview, controllers } = useStore();
  const { page: current } = route.value;
  const here = current === "object" ? "objects" : current === "addon" ? "addons" : current;
  const state = overview.value;
  const problem = state.kind === "ready" ? state.value.counts.failed + state.value.counts.fighting : 0;
  return (
    <nav class="nav" aria-label="Pages">
      {NAV.filter(([, , , controller]) => controllers.value.includes(controller)).map(([page, label, icon]) => (
        <a key={page} href={hrefOf(page)} aria-current={here === page ? "page" : undefined}>
          <Icon name={icon} />
          <span>{label}</span>
          {page === "objects" && problem > 0 && (
            <span class="badge tone-bad">
              {problem}
              <span class="hidden"> {STATES.failed.label.toLowerCase()}</span>
            </span>
          )}
        </a>
      ))}
    </nav>
  );
}

function User(): JSX.Element {
  const store = useStore();
  const me = store.me.value;
  return (
    <div class="user">
      <Icon name="user" />
      <span class="user-name" title={me?.user ?? ""}>
        {me === undefined ? "Not signed in" : oneLine(me.user, 60)}
      </span>
      {!store.api.hasClusterToken && (
        <button type="button" class="link" onClick={() => (store.dialog.value = { kind: "sign-in" })}>
          Sign in
        </button>
      )}
      {store.api.token !== undefined && (
        <button type="button" class="link" onClick={() => store.signIn(undefined)}>
          Sign out
        </button>
      )}
    </div>
  );
}

const THEMES: readonly (readonly [Theme, string, IconName])[] = [
  ["system", "System", "system"],
  ["light", "Light", "light"],
  ["dark", "Dark", "dark"],
];

function ThemeChoice(): JSX.Element {
  const chosen = useSignal<Theme>(storedTheme());
  return (
    <fieldset class="themes">
      <legend class="hidden">Theme</legend>
      {THEMES.map(([theme, label, icon]) => (
        <label key={theme} title={label}>
          <input
            type="radio"
            name="theme"
            value={theme}
            checked={chosen.value === theme}
            onChange={() => {
              chosen.value = theme;
              applyTheme(theme);
            }}
          />
          <Icon name={icon} />
          <span class="hidden">{label}</span>
        </label>
      ))}
    </fieldset>
  );
}

/** A banner that warns that the data may be out of date, and says since when. */
function ConnectionBanner(): JSX.Element {
  const store = useStore();
  const state = store.connection.value;
  const now = store.now.value;
  return (
    <div class="banners" role="status" aria-live="polite">
      {state.kind === "lost" && (
        <div class="banner tone-bad">
          <Icon name="bad" />
          <span>
            <strong>Disconnected</strong> for {duration(Math.max(0, now - state.since))}: what is shown may be out of
            date. Trying again.
          </span>
          <button type="button" class="button button-small" onClick={() => store.reconnect()}>
            Reconnect now
          </button>
        </div>
      )}
      {state.kind === "live" && store.isStale.value && (
        <div class="banner tone-bad">
          <Icon name="bad" />
          <span>
            <strong>The API server does not answer.</strong> Keelson cannot know the cluster's state, and shows the last
            that it saw.
          </span>
        </div>
      )}
      {state.kind === "refused" && (
        <div class="banner tone-warn">
          <Icon name="user" />
          <span>
            <strong>Sign in to see this cluster.</strong> {oneLine(state.reason, 200)}
          </span>
          <button type="button" class="button button-small" onClick={() => (store.dialog.value = { kind: "sign-in" })}>
            Sign in
          </button>
        </div>
      )}
    </div>
  );
}
