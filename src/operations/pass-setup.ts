import { systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import { KeelsonError } from "../errors/index.ts";
import type { KubeClient } from "../kube/index.ts";
import type { OperationIo } from "../setup/index.ts";
import {
  admissionSource,
  buildElector,
  commandSource,
  instanceName,
  isPackagePath,
  isSingleFile,
  setOptions,
} from "../setup/index.ts";
import type { PassOptions, PassPorts } from "./pass-look.ts";

/** The sources and the elector of a single pass. */
export function passPorts(settings: Settings, io: OperationIo, client: KubeClient): PassPorts {
  return {
    client,
    clock: systemClock,
    log: io.log,
    source: commandSource(settings),
    admission: admissionSource(settings),
    elector: settings.leaderElect === "always" ? undefined : buildElector(settings, client, io.log),
  };
}

/** The options of a single pass. One file is only a part of the set: nothing is pruned, and it is not a revision. */
export function passOptions(settings: Settings, io: OperationIo): PassOptions {
  const isPartial = isSingleFile(settings);
  if (isPartial && isPackagePath(settings.addonPath)) {
    const message = `${settings.addonPath} describes a package: pass the whole add-on directory (keelson plan DIR ADDON shows one add-on)`;
    throw new KeelsonError("InvalidFlag", message, { object: "DIR" });
  }
  const options = setOptions(isPartial ? { ...settings, revisions: 0 } : settings, instanceName(settings), io);
  return { ...options, prune: { ...options.prune, isPartial }, isForced: settings.forceLeader };
}
