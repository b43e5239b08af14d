import { systemClock } from "../../../async/index.ts";
import type { RenderSettings } from "../../../render/index.ts";
import type { Term } from "../../../runtime/index.ts";
import type { ValidPackage } from "../../../source/index.ts";
import { CapabilityReader } from "./capabilities.ts";
import type { HelmRelease } from "./helm-release.ts";

/**
 * Compares a Helm release with a package that is in no source yet, as its take-over would. Returns the reasons why that
 * would be an upgrade. Writes nothing.
 */
export async function previewTakeOver(
  release: HelmRelease,
  found: ValidPackage,
  { settings, ...term }: Term & { readonly settings: RenderSettings },
): Promise<readonly string[]> {
  const { ProgramRenders } = await import("./program-renders.ts");
  return new ProgramRenders(settings, new CapabilityReader(systemClock)).upgradeReasons(release, found, term);
}
