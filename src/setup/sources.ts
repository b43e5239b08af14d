import { type Clock, type Heart, systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import { DirectorySource, nodeFileSystem, withBundles } from "../source/index.ts";

/** The directory of add-ons. */
export function addonSource(settings: Settings, clock: Clock = systemClock, heart?: Heart): DirectorySource {
  const fileSystem = withBundles(nodeFileSystem);
  return new DirectorySource({ root: settings.addonPath, fileSystem, clock, settleMs: settings.settleMs, heart });
}

/** The directory of admission controls; read on demand, never watched. */
export function admissionSource(settings: Settings, clock: Clock = systemClock): DirectorySource {
  return new DirectorySource({ root: settings.admissionControlsPath, clock, settleMs: settings.settleMs });
}
