import type { JSX } from "preact";
import type { Cause } from "../../../src/commands/dashboard/api/addon-types.ts";
import { block, oneLine, readable } from "../format.ts";
import { useIsCurrent } from "../parts/currency.tsx";
import { Icon } from "../parts/icon.tsx";
import { Place } from "../parts/place.tsx";
import type { Tone } from "../parts/status.tsx";
import { Ago } from "../parts/time.tsx";
import { hrefOf } from "../router.ts";
import { useStore } from "../store.ts";
import { AddonLinks } from "./link.tsx";

/** Why an add-on is not in sync and ready, and what to do. */
export function Causes({
  causes,
  tone,
}: {
  readonly causes: readonly Cause[];
  readonly tone: Tone;
}): JSX.Element | null {
  // A cause may have ended meanwhile, and its text may have a time that is left.
  if (!useIsCurrent() || causes.length === 0) return null;
  return (
    <section class={`causes tone-${tone}`} aria-label="Cause and remedy">
      {causes.map((cause) => (
        <OneCause key={`${cause.title} ${cause.detail}`} cause={cause} tone={tone} />
      ))}
    </section>
  );
}

function OneCause({ cause, tone }: { readonly cause: Cause; readonly tone: Tone }): JSX.Element {
  const { dialog } = useStore();
  const { title, detail, file, line, since, remedy, commands, action, awaited, key } = cause;
  return (
    <div class="cause">
      <h2>
        <Icon name={tone} />
        {key === undefined ? oneLine(title, 400) : <a href={hrefOf("object", { key })}>{oneLine(title, 400)}</a>}
      </h2>
      {detail !== "" && <p class="cause-detail">{block(readable(detail), 1200)}</p>}
      {(file ?? since) !== undefined && (
        <p class="attention-place">
          {file !== undefined && <Place file={file} line={line} />}
          {since !== undefined && (
            <span class="muted">
              since <Ago at={since} />
            </span>
          )}
        </p>
      )}
      {remedy !== undefined && <p>{oneLine(readable(remedy), 800)}</p>}
      {awaited !== undefined && (
        <p>
          See why: <AddonLinks names={awaited} />
        </p>
      )}
      <Commands commands={commands} />
      {action !== undefined && (
        <button
          type="button"
          class="button"
          onClick={() => (dialog.value = { kind: "action", request: action.request })}
        >
          {action.label}
        </button>
      )}
    </div>
  );
}

/** The commands that lead on, each with its purpose. */
export function Commands({ commands = [] }: { readonly commands: Cause["commands"] }): JSX.Element {
  return (
    <>
      {commands.map(({ purpose, command }) => (
        <p key={command} class="cause-command">
          <span class="muted">{purpose}:</span> <code>{oneLine(command, 2000)}</code>
        </p>
      ))}
    </>
  );
}
