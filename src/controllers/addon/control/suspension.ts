// Suspends writes for reasons other than a valid pause.
import { type Engine, type PausedUntil, UNTIL_PACKAGE_PROCEEDS, UNTIL_RESUMED } from "../../../engine/index.ts";
import type { RevisionStore } from "../../../history/index.ts";
import { refKey } from "../../../object/index.ts";
import { isFromCrds } from "../../../source/index.ts";
import { type Control, isAbout, type PauseTarget } from "../state/control.ts";
import type { Decisions } from "../versions/decide.ts";
import type { Decided } from "../versions/desired.ts";

/**
 * Handles a rollback that was imported from an older Keelson release. Its revision is never applied, because it was stored
 * in kube-system, where other clients could have changed it. Instead, every write that would differ from the revision is
 * suspended. If the revision cannot be read, all writes are suspended.
 */
export async function suspendedByImport(
  { suspended }: Control,
  store: Pick<RevisionStore, "members">,
  signal: AbortSignal,
): Promise<PausedUntil | undefined> {
  if (suspended === undefined) return undefined;
  const members = await store.members(suspended.revision, signal).catch(() => undefined);
  return (ref, _file, of) =>
    members !== undefined && members.get(refKey(ref))?.digest === of?.digest ? undefined : UNTIL_RESUMED;
}

/** Suspends writes to the targets of invalid pause entries, so that a pause does not end just because it became invalid. */
export function suspendedByInvalidPauses({ invalid }: Control): PausedUntil | undefined {
  const pauses = invalid.filter(({ kind }) => kind === "pause");
  if (pauses.length === 0) return undefined;
  return (ref, file = "", { addon = "" } = { addon: "", digest: undefined }) => {
    const targets: readonly PauseTarget[] = [
      { kind: "object", ref },
      { kind: "file", file },
      { kind: "addon", addon },
    ];
    return pauses.some((entry) => targets.some((target) => isAbout(entry, target))) ? UNTIL_RESUMED : undefined;
  };
}

/**
 * Suspends writes to each add-on whose active version cannot be read, and to objects whose add-on is unknown. Such an add-on
 * is not paused as a whole, because a paused chart would never be rendered, and so never get another active version.
 */
export function suspendedByUnknownVersions(decisions: Decisions): PausedUntil | undefined {
  if (!decisions.some(({ version }) => version.kind === "unknown")) return undefined;
  const isUnknown = (addon?: string): boolean => addon === undefined || decisions.of(addon).version.kind === "unknown";
  return ({ kind }, _file, of) => (kind !== "" && isUnknown(of?.addon) ? UNTIL_RESUMED : undefined);
}

/**
 * Suspends writes to a package's objects while its `pre-*` Helm hooks run, so that the hooks' changes are not reverted as
 * drift. A package that a user has pinned is exempt.
 *
 * The package's Namespace and `crds/` folder are still applied, because the hooks need them. CRDs outside `crds/` are not
 * applied, because the hooks may upgrade them.
 *
 * Writes to release manifests are also suspended for the moment in which they replace a revision. If the rollback was made
 * during a pause, that revision has never been applied.
 *
 * See also `PackageView.keepsSecretEdits`. A Secret that is missing, or whose manifest has changed, is still written.
 */
export function suspendedByHooks(
  engine: Pick<Engine, "object">,
  ...all: readonly (Decided | undefined)[]
): PausedUntil | undefined {
  const [ends, withEdits] = [new Map<string | undefined, number>(), new Set<string | undefined>()];
  for (const { directory, decisions } of all.filter((each) => each !== undefined))
    for (const { name, yieldsUntil, rendersAtOnce, keepsSecretEdits } of directory.packages) {
      const { stage, version } = decisions.of(name);
      const isLeaving = rendersAtOnce === true && stage === "rendering" && version.kind === "revision";
      const end = isLeaving ? UNTIL_PACKAGE_PROCEEDS : yieldsUntil;
      if (end !== undefined && stage !== "pinned") ends.set(name, end);
      if (keepsSecretEdits === true) withEdits.add(name);
    }
  if (ends.size + withEdits.size === 0) return undefined;
  return (ref, file = "", of) => {
    if (of?.digest === undefined || isFromCrds({ origin: { file } }) || ref.kind === "Namespace") return undefined;
    const live = ref.kind === "Secret" && withEdits.has(of.addon) ? engine.object(refKey(ref))?.live : undefined;
    // A Secret that a user has replaced has no digest.
    const isKept = live !== undefined && (live.applied ?? of.digest) === of.digest;
    return isKept ? UNTIL_PACKAGE_PROCEEDS : ends.get(of.addon);
  };
}
