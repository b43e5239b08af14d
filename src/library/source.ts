import type { Source as CurrentSource } from "../source/index.ts";

/**
 * Provides the desired objects. `look` is the deprecated name of `scanNow`. For backward compatibility, `look` is required
 * (existing programs may call it) and `scanNow` is optional (existing implementations may lack it).
 */
export interface Source extends Omit<CurrentSource, "scanNow">, Partial<Pick<CurrentSource, "scanNow">> {
  /** @deprecated Use `scanNow`. */
  look(signal: AbortSignal): ReturnType<CurrentSource["scanNow"]>;
}
