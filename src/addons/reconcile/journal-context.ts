import type { Artifact } from "../../manifest/index.ts";
import { haveSameItems } from "../../object/index.ts";
import type { SetView } from "../cycle/view.ts";
import { activeArtifact, newestRevision } from "../status/source-state.ts";

interface Context {
  readonly revision: number | undefined;
  readonly artifact: Artifact | undefined;
}

/**
 * The revision and the artifact that journal entries name. Each write would otherwise assemble the situation again, which
 * takes a pass over all packages.
 */
export class JournalContext {
  #last: { readonly inputs: readonly unknown[]; readonly context: Context } | undefined;

  of(view: SetView): Context {
    const inputs = [view.state, view.source, view.control, view.isUnstored];
    if (this.#last === undefined || !haveSameItems(inputs, this.#last.inputs))
      this.#last = { inputs, context: { revision: newestRevision(view), artifact: activeArtifact(view) } };
    return this.#last.context;
  }
}
