// Matches the generated passwords that an uninstall has left in the cluster with the version that they belong to.
import { ifForbidden, isKeelsonError } from "../../../errors/index.ts";
import { lastAppliedRender, type PackageRecord, type Render, type Revision } from "../../../history/index.ts";
import { treeOf } from "../../../manifest/index.ts";
import { digestOf, stringifyJson } from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { appliedOf, compareInput, digestsIn, isReconciled, type RevisionInputPorts } from "./applied-versions.ts";
import type { ChangeContext } from "./change-context.ts";
import { dataObjectsOf } from "./passwords.ts";
import type { AliasedPackage } from "./record-sync.ts";
import { earlierOf } from "./returned-record.ts";
import { locate, locateHook, mapInParallel } from "./take-over-managers.ts";

/** The version of an uninstalled package that its leftover passwords belong to. */
interface LeftoverVersion {
  /** Its render. The record's active render takes its place if it is unknown, or if it is lost and cannot be rebuilt. */
  readonly render: Render | undefined;
  /** Whether it has the package's current files and values. */
  readonly isCurrent: boolean;
}

/**
 * Finds the version whose generated passwords are still in the cluster. That is not the newest one if the package was rolled
 * back before the uninstall. The record may then have lost its render, which only a revision still has.
 */
export async function leftoverVersion(
  record: PackageRecord,
  found: AliasedPackage,
  { ports, term }: Pick<ChangeContext, "ports" | "term">,
): Promise<LeftoverVersion> {
  const context = { ...ports, ...term };
  const versionOf = (render: Render | undefined): LeftoverVersion => ({
    render,
    isCurrent: render?.input === found.input,
  });
  const secrets = dataObjectsOf(record).filter(({ kind }) => kind === "Secret");
  // EnsureExists Secrets keep their passwords, whichever version has created them.
  if (record.active?.input === found.input && !secrets.some(isReconciled)) return versionOf(record.active);
  const renders = await candidatesOf(record, found, { ports, term });
  const located = await mapInParallel(secrets, (object) => locate(object, context));
  const applied = located.flatMap(({ live }) => appliedOf(live) ?? []);
  const stored = renders.find(({ objects }) => {
    const own = new Set([...objects, ...ports.overridden(objects)].map(({ digest }) => digest));
    return applied.every((digest) => own.has(digest));
  });
  if (stored !== undefined || record.active === undefined) return versionOf(stored);
  const revision = await lastRevisionWith(applied, record.name, context);
  if (revision === undefined) return versionOf(record.active);
  // A stored render does not match if its overrides have changed since.
  const named = renders.find(({ id }) => id !== undefined && id === revision.renders?.[record.name]);
  if (named !== undefined) return versionOf(named);
  const input = found.descriptor.spec.chart === undefined ? "other" : await compareInput(revision, found, context);
  const rebuilt =
    input === "other"
      ? undefined
      : await (await ports.programs()).fromRevision(revision, found, { ...context, isInstalling: true }, input);
  // A hook with a new value could set a password that no Secret has.
  if (rebuilt === undefined || rebuilt.hasNewHookValues) return { render: record.active, isCurrent: false };
  return { render: rebuilt.render, isCurrent: true };
}

/**
 * The record's renders, newest first. Several can have the same passwords, for example through `lookup`. So the render that was
 * applied last goes first if the files match it. An older one does not, because that would downgrade the volume's data.
 */
async function candidatesOf(
  record: PackageRecord,
  found: AliasedPackage,
  { ports, term }: Pick<ChangeContext, "ports" | "term">,
): Promise<readonly Render[]> {
  const renders = [record.active ?? [], (await earlierOf(record, { ports, term })).toReversed()].flat();
  const history = await ports.revisions?.list(term.signal).catch(ifForbidden);
  const applied = lastAppliedRender(history ?? [], record.name)?.renders?.[record.name];
  const returned = renders.filter(({ id, input }) => id !== undefined && id === applied && input === found.input);
  return [...returned, ...renders];
}

/** The newest revision in which a package has objects with these digests. */
async function lastRevisionWith(
  digests: readonly string[],
  name: string,
  { revisions, signal }: RevisionInputPorts & Term,
): Promise<Revision | undefined> {
  if (revisions === undefined) return undefined;
  try {
    for (const { revision, isImported } of (await revisions.list(signal)).toReversed()) {
      const stored = isImported ? [] : await digestsIn(revision, name, { revisions, signal });
      if (digests.every((each) => stored.includes(each))) return await revisions.load(revision, signal);
    }
  } catch (error) {
    if (!isKeelsonError(error, "NotFound", "Unreadable", "Forbidden")) throw error;
  }
  return undefined;
}

/**
 * Copies the data of the live Secrets into a render's Secret hooks. The render's data may differ, because an upgrade may
 * have generated new data without applying it.
 */
export async function withLiveHookSecrets(render: Render, term: Term): Promise<Render> {
  const hooks = await mapInParallel(render.hooks, async (hook) => {
    if (hook.kind !== "Secret") return hook;
    const { live } = await locateHook(hook, render, term);
    if (live?.data === undefined) return hook;
    const tree = { ...treeOf(hook), data: live.data };
    return { ...hook, body: stringifyJson(tree), digest: digestOf(tree) };
  });
  // Copy the `objects` array, so that the render is stored again. The store skips a render whose array it has already seen.
  return { ...render, objects: [...render.objects], hooks };
}
