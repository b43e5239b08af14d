import type { Term } from "../../../controller/index.ts";
import type { DesiredInput } from "../../../converge/index.ts";
import type { ManifestSnapshot } from "../../../manifest/index.ts";
import { withPackages } from "../../../source/index.ts";
import type { OwnConfigMap } from "../own-config-map.ts";
import { packageFoldersOf } from "../packages/package-folders.ts";
import type { PackageView } from "../packages/package-view.ts";
import type { Packages } from "../packages/packages.ts";
import type { DirectoryEvidence } from "./directory-evidence.ts";
import type { DesiredAddons } from "./labels.ts";
import { desiredAddons } from "./labels.ts";

/** What a {@link Pipeline} works with. */
export interface PipelinePorts {
  readonly packages: Packages;
  readonly evidence: Pick<DirectoryEvidence, "seen">;
  /** Id of the ApplySet that members are marked with. */
  readonly applySet: string | undefined;
  /** Resolves when the engine has the result. */
  readonly declare: (result: AddonSnapshot) => Promise<void>;
}

/** What a directory asks for at one moment. Immutable. */
export interface AddonSnapshot {
  /** Its files, with the active render of each package in place of that package's files. */
  readonly snapshot: ManifestSnapshot;
  readonly addons: DesiredAddons;
  readonly packages: readonly PackageView[];
}

/** From files to desired objects: packages, then labels. The daemon, `plan` and `apply` all use it. */
export class Pipeline {
  readonly #ports: PipelinePorts;
  #files: ManifestSnapshot | undefined;
  #current: AddonSnapshot | undefined;
  #declared: Promise<void> = Promise.resolve();
  #turn: Promise<unknown> = Promise.resolve();

  constructor(ports: PipelinePorts) {
    this.#ports = ports;
  }

  /** Undefined before the directory has been read. */
  get current(): AddonSnapshot | undefined {
    return this.#current;
  }

  /** Takes the directory's files; resolves when what they ask for is declared. */
  take(files: ManifestSnapshot, signal: AbortSignal): Promise<void> {
    return this.#run(async (packages) => {
      // The watch and the last check before a deletion may deliver the same snapshot, in either order.
      if (this.#files !== undefined && files.sequence <= this.#files.sequence) return;
      await packages.take(files, signal);
      this.#files = files;
    });
  }

  /** Continues from the renders that are stored in the cluster. */
  restore(status: OwnConfigMap | undefined, signal: AbortSignal): Promise<void> {
    return this.#run(async (packages) => {
      packages.reset(packageFoldersOf(status));
      if (this.#files !== undefined) await packages.take(this.#files, signal);
    });
  }

  /** See `Packages.preview`. */
  preview(term: Term, isPlan: boolean): Promise<void> {
    return this.#run((packages) => packages.preview(term, isPlan));
  }

  /** Declares the packages as they are now. With a signal, stored renders that could not be read are tried again first. */
  update(signal?: AbortSignal): Promise<void> {
    return this.#run(async (packages) => signal && packages.load(signal));
  }

  get packages(): Packages {
    return this.#ports.packages;
  }

  /** One step at a time; declaring may take long, and the next step does not wait for it. */
  async #run<T>(step: (packages: Packages) => Promise<T>): Promise<T> {
    const turn = this.#turn.then(() => {
      const before = this.#files;
      return step(this.#ports.packages).finally(() => this.#publish(before));
    });
    this.#turn = turn.catch(() => {});
    const result = await turn;
    await this.#declared;
    return result;
  }

  #publish(before: ManifestSnapshot | undefined): void {
    const { evidence, applySet, declare } = this.#ports;
    const [files, packages] = [this.#files, this.#ports.packages.views];
    if (files === undefined || (files === before && isSame(packages, this.#current?.packages ?? []))) return;
    const snapshot = { ...withPackages(files, packages), sequence: (this.#current?.snapshot.sequence ?? 0) + 1 };
    const labelled = desiredAddons(snapshot, applySet);
    const input: DesiredInput = {
      ...labelled.input,
      packages: new Map(packages.map((each) => [each.name, each])),
      isEmptyMeant: packages.some(({ state }) => state !== "failed"),
    };
    const addons = { ...labelled, input };
    evidence.seen(snapshot, addons);
    this.#current = { snapshot, addons, packages };
    this.#declared = declare(this.#current);
    // Whoever waits for it gets the error.
    this.#declared.catch(() => {});
  }
}

function isSame(a: readonly PackageView[], b: readonly PackageView[]): boolean {
  const summary = (views: readonly PackageView[]): string =>
    JSON.stringify(views.map((view) => ({ ...view, objects: view.objects.length })));
  return (
    summary(a) === summary(b) &&
    a.every(({ objects }, at) => objects.every(({ digest }, index) => digest === b[at]?.objects[index]?.digest))
  );
}
