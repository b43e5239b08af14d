import type { DesiredSet } from "../../../engine/index.ts";
import type { RevisionSummary } from "../../../history/index.ts";
import type { Decided } from "../versions/desired.ts";

/** Edits of one add-on that are less than `--prune-settle` apart. The times are monotonic. */
interface EditBurst {
  readonly began: number;
  /** The newest revision when the burst began, if it was known. */
  readonly after: number | undefined;
  readonly settlesAt: number;
}

/** A desired set that is about to take effect. */
interface Declaration {
  readonly changed: Iterable<string>;
  readonly before: Decided | undefined;
  readonly next: Decided;
  readonly newest: number | undefined;
}

/** The list must fit into the annotation with the revision's summary. */
const MAX_NAMED = 200;

/**
 * Tracks each add-on's latest burst of edits. Plain manifests are applied and stored at once, so one slow copy can create
 * several revisions. Edits of other add-ons do not prolong a burst.
 */
export class EditBursts {
  readonly #ofFiles: Map<string, EditBurst> = new Map();
  /** The bursts that the desired objects come from. Those of a package follow its files only after a render. */
  #latest: ReadonlyMap<string, EditBurst> = new Map();
  readonly #bySet: WeakMap<DesiredSet, ReadonlyMap<string, EditBurst>> = new WeakMap();

  /** Call before `desired` takes effect. `settlesAt` is the time at which the source settles unless it changes again. */
  declaring(desired: DesiredSet, declaration: Declaration, settlesAt: number): void {
    const { changed, before, next, newest } = declaration;
    const at = next.directory.snapshot.lastChange?.at ?? settlesAt;
    for (const addon of editedAddons(declaration)) {
      const last = this.#ofFiles.get(addon);
      const start = last !== undefined && at < last.settlesAt ? last : { began: at, after: newest };
      this.#ofFiles.set(addon, { ...start, settlesAt });
    }
    const bursts = new Map(this.#latest);
    for (const addon of changed) {
      const burst = this.#ofFiles.get(addon);
      const isFromSource = [before, next].every((each) => each?.decisions.of(addon).version.kind === "source");
      if (burst !== undefined && isFromSource) bursts.set(addon, burst);
      else bursts.delete(addon);
    }
    this.#latest = bursts;
    this.#bySet.set(desired, bursts);
  }

  /** Lists the add-ons whose burst had begun in the `recorded` set, and has continued since. */
  since(recorded: DesiredSet | undefined, desired: DesiredSet): Pick<RevisionSummary, "continuedEdits"> {
    const earlier = recorded && this.#bySet.get(recorded);
    const continued = [...(this.#bySet.get(desired) ?? [])].flatMap(([addon, burst]) => {
      const was = earlier?.get(addon);
      return was !== burst && was?.began === burst.began && burst.after !== undefined
        ? [[addon, burst.after] as const]
        : [];
    });
    return continued.length === 0 ? {} : { continuedEdits: Object.fromEntries(continued.slice(0, MAX_NAMED)) };
  }
}

/** The add-ons whose files have changed. */
function editedAddons({ changed, before, next }: Declaration): readonly string[] {
  const { filesSequence, packages } = next.directory;
  if (before === undefined || before.directory.filesSequence === filesSequence) return [];
  const inputs = new Map(before.directory.packages.map(({ name, input }) => [name, input]));
  const plain = [...changed].filter((addon) => !inputs.has(addon));
  return [...plain, ...packages.flatMap(({ name, input }) => (inputs.get(name) === input ? [] : name))];
}
