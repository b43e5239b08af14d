import type { Outcome } from "../report.ts";

/** What the printed steps need to know about Argo CD. */
export type ArgoRemains = Readonly<Record<string, never>>;

/** Finds what is left of Argo CD once the packages have taken over. */
export async function argoRemains(
  _outcome: Outcome,
): Promise<{ readonly argo?: ArgoRemains; readonly warnings: readonly string[] }> {
  return { warnings: [] };
}
