import type { Source as CurrentSource } from "../source/index.ts";

/**
 * Provides the desired objects. `look` is the deprecated name of `scanNow`. Existing programs may call `look`, so it stays
 * required. They may also implement this interface without `scanNow`, so `scanNow` is optional.
 */
export interface Source extends Omit<CurrentSource, "scanNow">, Partial<Pick<CurrentSource, "scanNow">> {
  /** @deprecated Use `scanNow`. */
  look(signal: AbortSignal): ReturnType<CurrentSource["scanNow"]>;
}
