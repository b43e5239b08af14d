// Brings the packages up to date before `keelson apply` writes its first object.
import type { Clock } from "../../async/index.ts";
import type { LiveRecord } from "../../engine/index.ts";
import type { Term } from "../../runtime/index.ts";
import type { SetParts } from "./parts.ts";
import { activeRevisionsOf, wereIgnored } from "./state/active-revisions.ts";
import type { OwnConfigMap } from "./state/own-config-map.ts";
import { type SavedState, savedStateOf } from "./state/saved-state.ts";

const RENDER_WITHIN_MS = 4_000;

/**
 * Ends preview mode, stores the previewed renders, and enforces dependencies again. Preview mode is used to check a saved
 * plan: it assumes that all hooks have run and all dependencies are ready. `stored` is the status ConfigMap as it was read
 * when the command started.
 */
export async function endPreview(parts: SetParts, stored: OwnConfigMap | undefined, term: Term): Promise<void> {
  const { dependencies, packages, pipeline, versions, records, engine, evidence } = parts;
  const previewed = [...engine.desired.objects.keys()];
  const deleted = engine.plan().steps.flatMap((step) => (step.kind === "delete" ? step.live : []));
  dependencies.isIgnored = false;
  await dependencies.lead(dependencies.state);
  packages.endPreview();
  await Promise.all(packages.advance(term, ["render", "sync", "verify"]));
  await Promise.all(packages.advance(term, ["migrate"]));
  await pipeline.update(term.signal);
  const active = activeRevisionsOf(stored);
  await versions.onControl(records.control, active, wereIgnored(stored) ? [] : active);
  // Forget the source file of each object that was desired only in the preview. The object was never applied from that file,
  // so it must not count as removed from the file.
  for (const key of previewed)
    if (!engine.desired.objects.has(key)) evidence.inventory.setOrigin(key, { files: [], set: undefined });
  // During the preview, the engine treated changes from earlier runs as applied. Reload the saved state, which records the
  // changes that are still pending.
  const state = savedStateOf(stored?.data);
  if (state !== undefined) engine.remember(withoutConfirmations(state, deleted));
  // Sync again, because the versions to apply may now differ from those that the preview compared.
  if (dependencies.isUsed || !packages.isEmpty) await engine.sync(term.signal);
}

/**
 * Drops the need for a confirmation of the objects that the approved plan deletes. That need has ended for an object that was
 * declared again meanwhile, for example by a returning package before its upgrade.
 */
function withoutConfirmations(state: SavedState, deleted: readonly LiveRecord[]): SavedState {
  const ids = new Set(deleted.flatMap(({ key, uid }) => [key, uid]));
  const missing = state.missing.missing.map((each) =>
    ids.has(each.key) ? { ...each, needsConfirmation: false } : each,
  );
  const passedOver = state.passedOver?.filter((uid) => !ids.has(uid)) ?? [];
  return { ...state, missing: { ...state.missing, missing }, passedOver };
}

/** Runs the pending renders now, so that a one-off run does not apply the old versions first and then replace them. */
export async function renderNow({ packages, pipeline, engine }: SetParts, clock: Clock, term: Term): Promise<void> {
  const verified = packages.advance(term, ["verify"]);
  await Promise.all(verified);
  const renders = packages.advance(term, ["render", "sync"]);
  if (verified.length + renders.length === 0) return;
  await whileProgressing(renders, clock);
  await pipeline.update(term.signal);
  await engine.sync(term.signal);
}

/** Waits for package steps to end. Stops waiting if `RENDER_WITHIN_MS` passes without any step ending. */
async function whileProgressing(steps: readonly Promise<void>[], clock: Clock): Promise<void> {
  const open = new Set(steps);
  while (open.size > 0) {
    let cancel = (): void => {};
    const late = new Promise<undefined>((resolve) => {
      cancel = clock.after(RENDER_WITHIN_MS, () => resolve(undefined));
    });
    const ended = await Promise.race([late, ...[...open].map((step) => step.then(() => ({ step })))]).finally(cancel);
    if (ended === undefined) return;
    open.delete(ended.step);
  }
}
