import type { Source as CurrentSource } from "../source/index.ts";

/**
 * The origin of the desired objects. `look` was renamed to `scanNow`. Existing programs both call and implement this
 * interface, so `look` stays required and `scanNow` is optional.
 */
export interface Source extends Omit<CurrentSource, "scanNow">, Partial<Pick<CurrentSource, "scanNow">> {
  /** @deprecated Use `scanNow`. */
  look(signal: AbortSignal): ReturnType<CurrentSource["scanNow"]>;
}
