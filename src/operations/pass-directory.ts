import { type AddonSet, type DesiredAddons, desiredAddons, heldInput } from "../controllers/addon/index.ts";
import type { DesiredInput } from "../converge/index.ts";
import type { Revision } from "../history/index.ts";
import type { ManifestSnapshot } from "../manifest/index.ts";
import type { Source } from "../source/index.ts";

/** A revision that counts instead of the directory. */
export interface HeldRevision {
  readonly revision: Revision;
  /** Why it does. */
  readonly cause: string;
}

/** The directory of a pass. It is looked at again before anything is deleted, and may have changed by then. */
export class PassDirectory {
  readonly #source: Pick<Source, "look">;
  #snapshot: ManifestSnapshot;
  #addons: DesiredAddons;
  #declare: ((snapshot: ManifestSnapshot) => Promise<void>) | undefined;

  constructor(source: Pick<Source, "look">, snapshot: ManifestSnapshot) {
    this.#source = source;
    this.#snapshot = snapshot;
    this.#addons = desiredAddons(snapshot);
  }

  get snapshot(): ManifestSnapshot {
    return this.#snapshot;
  }

  get addons(): DesiredAddons {
    return this.#addons;
  }

  /** Declares what it says, now and whenever it turns out to say something else. */
  async declare({ engine, evidence, applySet }: AddonSet, held: HeldRevision | undefined): Promise<void> {
    const inputOf = ({ input }: DesiredAddons): DesiredInput =>
      held === undefined ? input : heldInput(held.revision, held.cause, input);
    this.#declare = async (snapshot) => {
      this.#snapshot = snapshot;
      this.#addons = desiredAddons(snapshot, applySet?.id);
      evidence.seen(snapshot, this.#addons);
      await engine.declare(inputOf(this.#addons));
    };
    await this.#declare(this.#snapshot);
  }

  /** See `SetPorts.look`. */
  async look(signal: AbortSignal): Promise<void> {
    const snapshot = await this.#source.look(signal);
    if (snapshot !== this.#snapshot) await this.#declare?.(snapshot);
  }
}
