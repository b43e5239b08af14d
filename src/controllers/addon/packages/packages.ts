import type { Term } from "../../../controller/index.ts";
import type { PackageFacts } from "../../../converge/index.ts";
import { isAborted, isKeelsonError, messageOf } from "../../../errors/index.ts";
import type { Render, RenderHead, RenderStore } from "../../../history/index.ts";
import type { ManifestObject, ManifestSnapshot, Problem } from "../../../manifest/index.ts";
import type { Digest } from "../../../object/index.ts";
import type { FoundPackage, PackageContent, ValidPackage } from "../../../source/index.ts";
import { findPackages, isInFolder, packageProblem, renderManifests } from "../../../source/index.ts";
import type { SetNames } from "../identity.ts";
import type { PackageFolders } from "./package-folders.ts";
import { writePackageFolders } from "./package-folders.ts";

/** What {@link Packages} work with. */
export interface PackagesPorts {
  readonly store: RenderStore;
  readonly names: SetNames;
  /** Whether a package follows the directory: it is not pinned, and this node does not lag behind the cluster. */
  readonly isFollowing: (name: string) => boolean;
  /** Whether nothing of a removed or `Unmanaged` package is left to prune or orphan. */
  readonly isUninstalled: (name: string) => boolean;
}

/** One package, as the rest of the controller sees it. */
export interface PackageView extends PackageContent, PackageFacts {
  /** Its folder with a trailing slash, if its name cannot be read. */
  readonly name: string;
}

/**
 * The packages of a set, each with its active render. A new render becomes active only after it is stored, and any failure
 * leaves the previous one active. Calls must not overlap.
 */
export class Packages {
  readonly #ports: PackagesPorts;
  #snapshot: ManifestSnapshot | undefined;
  #found: readonly FoundPackage[] = [];
  /** As the status ConfigMap has them. */
  #folders: PackageFolders = new Map();
  #renders: Map<string, Render> = new Map();
  /** Names of renders that {@link preview} made, and that are not stored. */
  readonly #previews: Set<string> = new Set();
  #isLoaded = false;
  /** Why the stored renders could not be read. */
  #loadError: string | undefined;
  /** Why the last attempt to render and store an input failed, by package. */
  readonly #errors: Map<string, { readonly input: Digest; readonly message: string }> = new Map();

  constructor(ports: PackagesPorts) {
    this.#ports = ports;
  }

  /** At the start, and when a term begins: another leader may have stored other renders. */
  reset(folders: PackageFolders): void {
    this.#folders = folders;
    this.#isLoaded = false;
  }

  /** Takes the directory's files, and reads the stored renders if they are not known yet. Rejects only with `Aborted`. */
  async take(snapshot: ManifestSnapshot, signal: AbortSignal): Promise<void> {
    this.#snapshot = snapshot;
    this.#found = findPackages(snapshot, new Map([...this.#folders].map(([name, folder]) => [folder, name])));
    await this.#load(signal);
  }

  /** The packages of the directory, by folder. Of two with one name, only the first has objects. */
  get views(): readonly PackageView[] {
    return this.#found.map((found, at, all) => {
      const view = this.#viewOf(found);
      return all.findIndex(({ name }) => name === found.name) === at ? view : { ...view, objects: [] };
    });
  }

  /** No package is in the directory, and none is stored. */
  get isEmpty(): boolean {
    return this.#found.length + this.#folders.size + this.#renders.size === 0;
  }

  /** Whether {@link sync} has anything to do. */
  get hasWork(): boolean {
    return this.#loadError !== undefined || this.#due().length > 0 || this.#uninstalled().length > 0;
  }

  /** Renders what has changed without storing it: for a plan. */
  async preview(): Promise<void> {
    for (const found of this.#due()) {
      this.#renders.set(found.name, renderOf(found));
      this.#previews.add(found.name);
    }
  }

  /** Renders and stores what has changed, and forgets uninstalled packages. Resolves to false if it has to be retried. */
  async sync(term: Term): Promise<boolean> {
    const { store } = this.#ports;
    const { signal } = term;
    await this.#load(signal);
    const [due, uninstalled] = [this.#due(), this.#uninstalled()];
    for (const found of due) await this.#store(found, term);
    for (const name of uninstalled) {
      await store.forget(name, signal);
      await this.#setFolders(new Map([...this.#folders].filter(([each]) => each !== name)), term);
      this.#renders.delete(name);
    }
    const isDone = this.#loadError === undefined && due.every(({ name }) => !this.#errors.has(name));
    if (isDone && due.length + uninstalled.length > 0) await store.collect(signal);
    return isDone;
  }

  async #store(found: ValidPackage, term: Term): Promise<void> {
    const { name, folder, input } = found;
    const previewed = this.#previews.delete(name) ? this.#renders.get(name) : undefined;
    if (previewed !== undefined) this.#renders.delete(name);
    try {
      const render = previewed?.input === input ? previewed : renderOf(found);
      if (this.#folders.get(name) !== folder) await this.#setFolders(new Map([...this.#folders, [name, folder]]), term);
      await this.#ports.store.save(render, term.signal);
      this.#renders.set(name, render);
      this.#errors.delete(name);
    } catch (error) {
      if (isAborted(error)) throw error;
      this.#errors.set(name, { input, message: `the render of package ${name} cannot be stored: ${messageOf(error)}` });
      // A preview has replaced the stored render.
      if (previewed !== undefined) this.#isLoaded = false;
    }
  }

  async #setFolders(folders: PackageFolders, term: Term): Promise<void> {
    await writePackageFolders(term, this.#ports.names, folders);
    this.#folders = folders;
  }

  async #load(signal: AbortSignal): Promise<void> {
    if (this.#isLoaded) return;
    this.#loadError = undefined;
    if (this.isEmpty) return;
    const renders = new Map<string, Render>();
    try {
      for (const head of await this.#ports.store.heads(signal)) {
        const objects = await this.#objectsOf(head, signal);
        if (objects !== undefined)
          renders.set(head.name, { name: head.name, folder: head.folder, input: head.input, objects });
      }
      this.#isLoaded = true;
    } catch (error) {
      if (isAborted(error)) throw error;
      this.#loadError = `the stored renders cannot be read: ${messageOf(error)}`;
    }
    this.#renders = renders;
  }

  /** Undefined if the render is lost. Manifests that have not changed are in memory already. */
  async #objectsOf(head: RenderHead, signal: AbortSignal): Promise<readonly ManifestObject[] | undefined> {
    const same = this.#found.find(({ input, folder }) => input === head.input && folder === head.folder);
    if (same?.kind === "valid") return renderManifests(same);
    return this.#ports.store.load(head, signal).catch((error: unknown) => {
      if (!isKeelsonError(error, "Unreadable")) throw error;
      return undefined;
    });
  }

  #due(): readonly ValidPackage[] {
    if (!this.#isLoaded) return [];
    return this.#found
      .filter((found) => found.kind === "valid")
      .filter((found) => {
        const { name, folder } = found;
        const isStored = this.#isRendered(found) && !this.#previews.has(name) && this.#folders.get(name) === folder;
        return !isStored && !isUnmanaged(found) && !this.#isBeingWritten(folder) && this.#ports.isFollowing(name);
      });
  }

  #uninstalled(): readonly string[] {
    const { isFollowing, isUninstalled } = this.#ports;
    if (!this.#isLoaded) return [];
    const isWanted = (name: string): boolean => this.#found.some((found) => found.name === name && !isUnmanaged(found));
    return [...new Set([...this.#folders.keys(), ...this.#renders.keys()])].filter(
      (name) => !isWanted(name) && isFollowing(name) && isUninstalled(name),
    );
  }

  #isRendered({ name, folder, input }: ValidPackage): boolean {
    const render = this.#renders.get(name);
    return render?.input === input && render.folder === folder;
  }

  #isBeingWritten(folder: string): boolean {
    return [...(this.#snapshot?.unsettled ?? [])].some((path) => isInFolder(path, folder));
  }

  #viewOf(found: FoundPackage): PackageView {
    const { folder, input, name = `${folder}/` } = found;
    const render = this.#renders.get(name);
    const view = { name, folder, input, rendered: render?.input, objects: render?.objects ?? [], problems: [] };
    if (isUnmanaged(found)) return { ...view, state: "unmanaged", objects: [] };
    if (found.kind === "valid" && this.#isRendered(found)) return { ...view, state: "current" };
    const problems = this.#isBeingWritten(folder) ? [] : this.#problemsOf(found);
    const [first] = problems;
    if (first === undefined) return { ...view, state: "rendering" };
    const place = first.line === undefined ? first.file : `${first.file}:${first.line}`;
    return { ...view, state: "failed", problems, message: `${place}: ${first.message}` };
  }

  #problemsOf(found: FoundPackage): readonly Problem[] {
    if (found.kind === "invalid") return found.problems;
    const error = this.#errors.get(found.name);
    const message = this.#loadError ?? (error?.input === found.input ? error.message : undefined);
    return message === undefined ? [] : [packageProblem(found.folder, { message })];
  }
}

function isUnmanaged(found: FoundPackage): boolean {
  return found.kind === "valid" && found.descriptor.spec.mode === "Unmanaged";
}

function renderOf(found: ValidPackage): Render {
  return { name: found.name, folder: found.folder, input: found.input, objects: renderManifests(found) };
}
