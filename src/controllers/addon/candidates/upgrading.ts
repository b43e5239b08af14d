// One change can both upgrade a package and edit its overrides, for example to drop an override that the new version makes
// unnecessary. The edited overrides must not reach the old version while the new one waits, is rendered or runs its pre hooks.
import { throwIfAborted, withTimeout } from "../../../async/index.ts";
import type { Revision, RevisionStore, RevisionSummary } from "../../../history/index.ts";
import { type ManifestObject, namespaceOf, treeOf } from "../../../manifest/index.ts";
import { type FieldChange, fieldDiff } from "../../../object/index.ts";
import { isFromCrds } from "../../../source/index.ts";
import { type Unrecorded, unrecordedSince } from "../state/unrecorded.ts";
import { type PackageView, valuesIn } from "./package-view.ts";

/** The dependencies of {@link EarlierOverrides}. */
export interface EarlierOverridesPorts {
  /** Undefined if no revisions are kept. */
  readonly revisions: Pick<RevisionStore, "list" | "load"> | undefined;
  /** Merges the overrides that were last read from the cluster into objects. */
  readonly withStored: (objects: readonly ManifestObject[]) => readonly ManifestObject[];
  /** False if the add-on runs a stored revision, because of a pin or because this node's files are outdated. */
  readonly isFollowing: (addon: string) => boolean;
  /** Whether a user has rolled the add-on back. */
  readonly isPinned: (addon: string) => boolean;
}

interface Applied {
  readonly objects: readonly ManifestObject[];
  readonly packages: readonly PackageView[];
  /** The names of the packages that were pinned. */
  readonly pinned: ReadonlySet<string>;
}

const NOTHING: Applied = { objects: [], packages: [], pinned: new Set() };

/** The timeout for reading the newest revision. A hanging read must not block the set. */
const READ_WITHIN_MS = 5_000;

/**
 * Keeps the overrides that a package had when its upgrade began. The package gets the current overrides once its new
 * version becomes active or fails.
 */
export class EarlierOverrides {
  readonly #ports: EarlierOverridesPorts;
  /** The objects that were last passed to the engine, and the packages that ran from the source's files at that time. */
  #applied: Applied = NOTHING;
  #unrecorded: Unrecorded | undefined;
  /** By package: the newest revision that has it, or else the newest of all. */
  #revisions: ReadonlyMap<string, Revision> = new Map();
  /** The number of the newest revision when `#revisions` were read. */
  #newest: number | undefined;
  /** The objects that the engine has received. A package's `valuesFrom` manifests are read from the engine. */
  #received: readonly ManifestObject[] = [];

  constructor(ports: EarlierOverridesPorts) {
    this.#ports = ports;
  }

  /** Forgets what this process has passed to the engine, because another leader may have applied other overrides. */
  restore(unrecorded: Unrecorded | undefined): void {
    [this.#applied, this.#revisions, this.#unrecorded] = [NOTHING, new Map(), unrecorded];
  }

  /**
   * Remembers the objects that are passed to the engine, for the packages that follow their files. A pinned package keeps what
   * was remembered before: if a pause keeps the pin from being applied, that render still runs after the resume.
   */
  remember(objects: readonly ManifestObject[], views: readonly PackageView[]): void {
    const { isFollowing, isPinned } = this.#ports;
    const following = views.filter(({ name }) => isFollowing(name));
    // A package follows its files only a moment after its pin has ended.
    const pinned = views.filter(({ name }) => !isFollowing(name) && (isPinned(name) || this.#applied.pinned.has(name)));
    const kept = this.#applied.packages.filter((before) => pinned.some((view) => isSameRender(before, view)));
    const isKept = (object: ManifestObject): boolean => kept.some(({ name }) => name === object.package?.name);
    this.#applied = {
      objects:
        kept.length === 0
          ? objects
          : [...objects.filter((each) => !isKept(each)), ...this.#applied.objects.filter(isKept)],
      packages: [...following, ...kept],
      pinned: new Set(pinned.map(({ name }) => name)),
    };
    if (following.length > 0 && ![...following, ...pinned].some(isUpgrading)) this.#revisions = new Map();
  }

  /** Call this when the engine has received `objects`. */
  onReceived(objects: readonly ManifestObject[]): void {
    this.#received = objects;
  }

  /**
   * Whether `objects` change one of the package's `valuesFrom` manifests, and the engine has not received that change. Only
   * then is it known whether the package is upgraded, because a pin or a pause may keep the old values.
   */
  #awaitsValues(view: PackageView, objects: readonly ManifestObject[]): boolean {
    return valuesIn(objects, view).join() !== valuesIn(this.#received, view).join();
  }

  /**
   * Reads the revisions, to find the overrides of packages whose upgrade may have begun in another process, or that have
   * returned to the source. Does nothing if there is no such package. `plain` are the objects of the source's plain files.
   * Rejects only with `Aborted`.
   */
  async load(packages: readonly PackageView[], plain: readonly ManifestObject[], signal: AbortSignal): Promise<void> {
    const { revisions } = this.#ports;
    const declaresValuesOf = (view: PackageView): boolean =>
      [plain, ...packages.map(({ objects }) => objects)].some((objects) => valuesIn(objects, view).length > 0);
    // A render that was restored from a backup counts as a take-over, and is hidden until it is verified.
    const isUnknown = (view: PackageView): boolean =>
      (view.rendered !== undefined || view.isTakingOver === true) &&
      this.#rememberedAs(view.name) === undefined &&
      (isUpgrading(view) || declaresValuesOf(view));
    if (revisions === undefined || !packages.some(isUnknown)) return;
    const within = withTimeout(signal, READ_WITHIN_MS);
    try {
      const loaded = new Map([...this.#revisions.values()].map((each) => [each.revision, each]));
      const load = async ({ revision }: RevisionSummary): Promise<Revision> => {
        const found = loaded.get(revision) ?? (await revisions.load(revision, within));
        loaded.set(revision, found);
        return found;
      };
      const [all, byPackage] = [await revisions.list(within), new Map<string, Revision>()];
      const summary = all.at(-1);
      const newest = summary && (await load(summary));
      for (const view of packages.filter(isUnknown)) {
        if (newest === undefined) break;
        const earlier = hasPackage(newest, view) ? undefined : all.findLast((each) => inputIn(each, view));
        byPackage.set(view.name, earlier === undefined ? newest : await load(earlier));
      }
      [this.#revisions, this.#newest] = [byPackage, newest?.revision];
    } catch {
      // Fall back to the stored overrides.
      throwIfAborted(signal);
    }
  }

  /**
   * Returns `objects`, but with the earlier overrides for each package that is being upgraded. `awaitsValues` means that the
   * result may differ once the engine has received it.
   */
  keptIn(
    objects: readonly ManifestObject[],
    packages: readonly PackageView[],
  ): { readonly objects: readonly ManifestObject[]; readonly awaitsValues: boolean } {
    const awaiting = packages.filter((view) => !isUpgrading(view) && this.#awaitsValues(view, objects));
    const kept = this.#withEarlier(objects, [...packages.filter(isUpgrading), ...awaiting]);
    return { objects: kept, awaitsValues: awaiting.length > 0 };
  }

  #withEarlier(objects: readonly ManifestObject[], packages: readonly PackageView[]): readonly ManifestObject[] {
    const upgrading = new Map(
      packages.flatMap((view) => {
        const own = this.#objectsOf(view)?.filter((object) => object.package?.name === view.name);
        return own === undefined
          ? []
          : [[view.name, { view, earlier: new Map(own.map((each) => [keyOf(each), each])) }]];
      }),
    );
    if (upgrading.size === 0) return objects;
    return objects.flatMap((object) => {
      const { view, earlier } = upgrading.get(object.package?.name ?? "") ?? {};
      // Once the new version is rendered, its `crds/` folder is applied, because the pre hooks need it.
      if (earlier === undefined || (view?.state !== "rendering" && isFromCrds(object))) return object;
      const old = earlier.get(keyOf(object));
      // The object was not applied before, for example because an override disabled it. Leave out a Job, because running it
      // cannot be undone. Keep any other object, because leaving it out could prune it.
      if (old === undefined) return object.kind === "Job" ? [] : object;
      if (view === undefined || old.digest === object.digest) return object;
      // The wait for a dependency may be long, so added and edited overrides apply at once during that wait.
      const isLong = view.waitsFor === "dependency" && view.isWaitBrief !== true;
      return isLong && !dropsOverride(old, object, view) ? object : old;
    });
  }

  /**
   * The objects of the package's active render, with the overrides that were last applied to them. The result may also
   * contain objects of other add-ons.
   */
  #objectsOf(view: PackageView): readonly ManifestObject[] | undefined {
    const { name, rendered, renderId, chart, keys, objects } = view;
    const [before, last] = [this.#rememberedAs(name), this.#revisions.get(name)];
    if (rendered === undefined) return undefined;
    if (before !== undefined) return isSameRender(before, view) ? this.#applied.objects : undefined;
    // If no revision has the package, it has just returned. The stored overrides do not apply to it then.
    if (last !== undefined && !hasPackage(last, view)) return undefined;
    // Prefer the revision to the stored overrides, which may have been edited during the upgrade.
    const isRecorded =
      last !== undefined &&
      (chart === undefined || last.renders?.[name] === renderId) &&
      inputIn(last, view) === (keys?.rendered ?? "") &&
      !unrecordedSince(this.#newest, this.#unrecorded).includes(name);
    return isRecorded ? last.contents.map(({ manifest }) => manifest) : this.#ports.withStored(objects);
  }

  /** Undefined also if the package had no objects, for example while it was being copied back into the source. */
  #rememberedAs(name: string): PackageView | undefined {
    return this.#applied.packages.find((each) => each.name === name && each.rendered !== undefined);
  }
}

function isSameRender(first: PackageView, second: PackageView): boolean {
  return first.name === second.name && first.rendered === second.rendered && first.renderId === second.renderId;
}

function hasPackage({ contents }: Revision, { name }: PackageView): boolean {
  return contents.some(({ manifest }) => manifest.package?.name === name);
}

/** The digest of the package's input in a revision. */
function inputIn({ inputs, otherInputs }: RevisionSummary, { name, chart }: PackageView): string | undefined {
  return (chart === undefined ? otherInputs : inputs)?.[name];
}

function isUpgrading({ rendered, input, state }: PackageView): boolean {
  return rendered !== input && (state === "rendering" || state === "progressing");
}

/** Whether a field that was overridden in `old` has the rendered value again in `object`, because no override sets it. */
function dropsOverride(old: ManifestObject, object: ManifestObject, { objects }: PackageView): boolean {
  const rendered = objects.find((each) => keyOf(each) === keyOf(object));
  if (rendered === undefined || object.overridden === undefined) return true;
  const changesIn = (merged: ManifestObject): readonly FieldChange[] => fieldDiff(treeOf(rendered), treeOf(merged));
  const kept = new Set([...changesIn(object), ...object.overridden].map(({ path }) => path));
  return changesIn(old).some(({ path }) => !kept.has(path));
}

function keyOf(object: ManifestObject): string {
  return [object.apiVersion, object.kind, namespaceOf(object), object.name].join(" ");
}
