// Describes pinned revisions and paused reconciliation for `keelson status`, `plan` and `history`. Pure.
import { addonOf } from "../../../manifest/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import { namedTarget, type Pause, type Pin } from "../state/control.ts";
import type { Moves } from "../versions/coverage.ts";
import type { LoadedPin } from "../versions/records.ts";
import type { PauseReport, PinReport } from "./status-reports.ts";
import { waitingReport } from "./waiting.ts";

/** Describes a pinned revision for the status. */
export function pinReport({ addon, revision, by, at, reason, rejected }: Pin): PinReport {
  return {
    ...(rejected && { automatic: true }),
    ...(addon !== undefined && { addon }),
    revision,
    by,
    ...sinceOf(at),
    ...(reason !== undefined && { reason }),
  };
}

/** Describes a pinned revision, including the source changes that will be applied when it is unpinned. */
export function loadedPinReport(
  { pin, revision, error }: LoadedPin,
  directory: AddonSnapshot | undefined,
  moves?: Moves,
): PinReport {
  if (error !== undefined) return { ...pinReport(pin), refused: error.message };
  if (directory === undefined) return pinReport(pin);
  // Find the charts whose files were reverted to those of the pinned revision. Such a chart keeps that revision's render
  // when the pin ends, so do not report its newer render as a pending change.
  const reverted = directory.packages.flatMap(({ name, keys, renderId }) => {
    const isPinnedRender = renderId === revision.renders?.[name] && keys?.rendered === keys?.files;
    return keys?.files !== undefined && keys.files === revision.inputs?.[name] && !isPinnedRender ? name : [];
  });
  const isOwn = (each: Parameters<typeof waitingReport>[0][number]): boolean =>
    !reverted.includes(addonOf(each.manifest)) &&
    (pin.addon === undefined || (moves?.get(each) ?? { addon: addonOf(each.manifest) }).addon === pin.addon);
  const waiting = waitingReport(directory.addons.input.declared.filter(isOwn), revision.contents.filter(isOwn));
  const packages = directory.packages
    .filter(
      ({ name, input, rendered }) => name === (pin.addon ?? name) && input !== rendered && !reverted.includes(name),
    )
    .map(({ name }) => name);
  return { ...pinReport(pin), waiting: packages.length === 0 ? waiting : { ...waiting, packages } };
}

/** Describes a reconciliation pause for the status. */
export function pauseReport({ target, until, by, at, reason }: Pause): PauseReport {
  const end = new Date(until).toISOString();
  return { ...namedTarget(target), until: end, by, ...sinceOf(at), ...(reason !== undefined && { reason }) };
}

function sinceOf(at: number): { readonly since?: string } {
  return at === 0 ? {} : { since: new Date(at).toISOString() };
}
