import type { JSX } from "preact";
import type { HoldView } from "../../../src/dashboard/api/types.ts";
import { count, oneLine } from "../format.ts";
import { useStore } from "../store.ts";
import { Icon } from "./icon.tsx";
import { Ago } from "./time.tsx";

/** The set stays at a revision: nobody should wonder why a file has no effect. */
export function HoldBanner({ hold }: { readonly hold: HoldView }): JSX.Element {
  const store = useStore();
  const waiting = hold.waiting ?? 0;
  return (
    <section class="banner banner-big tone-hold" aria-label="Hold">
      <Icon name="hold" size={20} />
      <div class="banner-text">
        <strong>Held at revision {hold.revision}.</strong> Changes of the directory wait
        {waiting > 0 ? ` (${count(waiting, "object")})` : ""} until somebody resumes.
        <p class="muted">
          {hold.by !== undefined && <>By {oneLine(hold.by, 80)}</>}
          {hold.since !== undefined && (
            <>
              {" "}
              <Ago at={hold.since} />
            </>
          )}
          {hold.reason !== undefined && hold.reason !== "" && <>: {oneLine(hold.reason, 300)}</>}
        </p>
      </div>
      <button
        type="button"
        class="button"
        onClick={() => (store.dialog.value = { kind: "action", request: { kind: "resume" } })}
      >
        Resume…
      </button>
    </section>
  );
}
