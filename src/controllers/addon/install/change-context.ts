import type { RenderStore } from "../../../history/index.ts";
import type { Term } from "../../../runtime/index.ts";
import type { RevisionInputPorts } from "./applied-versions.ts";
import type { HookPorts } from "./hook-steps.ts";
import type { ProgramRenders } from "./program-renders.ts";
import type { TakeOverContext } from "./take-over.ts";

/** The dependencies of the functions that compute a record. */
export interface RecordPorts extends HookPorts, RevisionInputPorts {
  readonly overridden: TakeOverContext["overridden"];
  readonly store: Pick<RenderStore, "open" | "asEarlier">;
  readonly programs: () => Promise<ProgramRenders>;
}

export interface ChangeContext extends Pick<TakeOverContext, "isReinstalled"> {
  readonly ports: RecordPorts;
  readonly term: Term;
  /** True to render as `keelson plan` does. */
  readonly isPlan: boolean;
}
