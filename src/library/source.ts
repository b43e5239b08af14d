import type { Source as CurrentSource } from "../source/index.ts";

/**
 * Provides the desired objects. `look` is the deprecated name of `scanNow`. Existing programs both call and implement
 * `look`. To keep them working, `look` stays required and `scanNow` is optional.
 */
export interface Source extends Omit<CurrentSource, "scanNow">, Partial<Pick<CurrentSource, "scanNow">> {
  /** @deprecated Use `scanNow`. */
  look(signal: AbortSignal): ReturnType<CurrentSource["scanNow"]>;
}
