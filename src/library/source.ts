import type { Source as CurrentSource } from "../source/index.ts";

/**
 * The origin of the desired objects. Programs both call and implement it, so `look` stays required, and its new name
 * `scanNow` is optional.
 */
export interface Source extends Omit<CurrentSource, "scanNow">, Partial<Pick<CurrentSource, "scanNow">> {
  /** @deprecated Use `scanNow`. */
  look(signal: AbortSignal): ReturnType<CurrentSource["scanNow"]>;
}
