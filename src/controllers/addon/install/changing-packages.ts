import type { Clock } from "../../../async/index.ts";
import type { RenderDetails } from "../../../history/index.ts";
import { type ManifestObject, type ManifestSnapshot, namespaceOf } from "../../../manifest/index.ts";
import { type FoundPackage, isInFolder, referencesOf } from "../../../source/index.ts";
import { SYSTEM_NAMESPACE } from "../state/identity.ts";

interface Seen {
  /** Changes when any of the package's files changes, or the source's manifest of one of its `valuesFrom` objects. */
  readonly content: string;
  /** The number of files that Helm or kustomize reads. Undefined for release manifests, and if the files are invalid. */
  readonly files: number | undefined;
  /** The monotonic time at which the package will have been unchanged for `settleMs`. */
  readonly settlesAt: number;
  /** The package has not changed since the process started. */
  readonly isInitial: boolean;
  /** See {@link ChangingPackages.isArriving}. */
  readonly isArriving: boolean;
}

/**
 * Delays rendering until a package has been unchanged for `settleMs`. A chart or kustomization that has just changed may be
 * half copied, and rendering it early would run hooks and replace generated values twice.
 */
export class ChangingPackages {
  readonly #clock: Clock;
  readonly #settleMs: number;
  #unsettled: readonly string[] = [];
  #seen: ReadonlyMap<string, Seen> | undefined;

  constructor(clock: Clock, settleMs: number) {
    [this.#clock, this.#settleMs] = [clock, settleMs];
  }

  /** Milliseconds until the next package has been unchanged for `settleMs`; undefined if all packages already have. */
  get settlesInMs(): number | undefined {
    const now = this.#clock.monotonic();
    const times = [...(this.#seen?.values() ?? [])].map(({ settlesAt }) => settlesAt - now).filter((ms) => ms > 0);
    return times.length === 0 ? undefined : Math.min(...times);
  }

  /** Records the directory's current packages. `snapshot` has the directory's other files. */
  take(packages: readonly FoundPackage[], { unsettled, objects }: ManifestSnapshot): void {
    this.#unsettled = [...unsettled];
    this.#seen = new Map(
      packages.flatMap((each) => (each.name === undefined ? [] : [[each.name, this.#next(each, objects)]])),
    );
  }

  /** Whether a package has just been added to the directory, or has returned to it, and its files are still being written. */
  isArriving(name: string): boolean {
    return this.#seen?.get(name)?.isArriving === true;
  }

  /**
   * Whether a package's files may still be incomplete. Files normally count as complete once they have been unchanged for
   * `settleMs`. Files that match the last `render` need no such wait. A `valuesFrom` object that is missing meanwhile is no
   * error yet, because its manifest may still arrive.
   */
  isBeingWritten(found: FoundPackage, render: RenderDetails | undefined): boolean {
    if (this.#hasUnsettledFiles(found)) return true;
    const seen = this.#seen?.get(found.name ?? "");
    if (seen?.files === undefined) return false;
    if (render?.input === found.input || this.#clock.monotonic() >= seen.settlesAt) return false;
    // At startup, it is unknown when the files last changed. Wait only if the package has fewer files than at its last
    // render, which suggests an unfinished copy.
    return !seen.isInitial || seen.files < (render?.files ?? 0);
  }

  #next(found: FoundPackage, objects: readonly ManifestObject[]): Seen {
    const before = this.#seen?.get(found.name ?? "");
    const [own, files] = found.kind === "valid" ? [found.legacyInput, found.tree?.size] : [found.input, undefined];
    const content = [own, ...valuesManifestsOf(found, objects).map(({ digest }) => digest)].join();
    const isInitial = this.#seen === undefined;
    const isArriving = (before?.isArriving ?? !isInitial) && this.#hasUnsettledFiles(found);
    if (before?.content === content) return { ...before, isArriving };
    return { content, files, settlesAt: this.#clock.monotonic() + this.#settleMs, isInitial, isArriving };
  }

  #hasUnsettledFiles({ folder }: FoundPackage): boolean {
    return this.#unsettled.some((path) => isInFolder(path, folder));
  }
}

/** The manifests among `objects` that declare one of the package's `valuesFrom` objects. */
function valuesManifestsOf(found: FoundPackage, objects: readonly ManifestObject[]): readonly ManifestObject[] {
  return referencesOf(found).flatMap(({ kind, name }) =>
    objects.filter((each) => each.name === name && each.kind === kind && namespaceOf(each) === SYSTEM_NAMESPACE),
  );
}
