import type { Settings } from "../config/index.ts";
import { defaultPruneList, prunableKinds } from "../config/index.ts";
import type { PrunePolicy } from "../engine/index.ts";

export function prunePolicy(settings: Settings): PrunePolicy {
  return {
    kinds: prunableKinds(settings),
    allKinds: settings.pruneAllKinds,
    isOff: !settings.prune,
    ...(settings.legacyPrune === "ignore" ? { legacy: "hold", ignoresLegacy: true } : { legacy: settings.legacyPrune }),
    limit: settings.pruneLimit,
    settleMs: settings.pruneSettleMs,
    isListExplicit: JSON.stringify(settings.pruneList) !== JSON.stringify(defaultPruneList()),
  };
}
