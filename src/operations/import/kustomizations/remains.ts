import { moves, type Outcome } from "../report.ts";
import { leftWithFlux } from "./left-with-flux.ts";

/** What the printed steps need to know about Flux. */
export type FluxRemains = Readonly<Record<string, never>>;

/** Finds what is left of Flux once the packages have taken over. */
export async function fluxRemains(
  outcome: Outcome,
): Promise<{ readonly flux?: FluxRemains; readonly warnings: readonly string[] }> {
  return { warnings: await leftWithFlux(outcome.releases.filter(moves), outcome.cluster) };
}
