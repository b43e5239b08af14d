import { systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import type { KubeClient } from "../kube/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { addonSource, admissionSource, buildElector, instanceName, setOptions } from "../setup/index.ts";
import type { PassOptions, PassPorts } from "./pass.ts";
/** The sources and the elector of a single pass. */
export function passPorts(settings: Settings, io: OperationIo, client: KubeClient): PassPorts {
  return {
    client,
    clock: systemClock,
    log: io.log,
    source: addonSource(settings),
    admission: admissionSource(settings),
    elector: settings.leaderElect === "always" ? undefined : buildElector(settings, client, io.log),
  };
}

/** How a single pass works. */
export function passOptions(settings: Settings, io: OperationIo): PassOptions {
  return { ...setOptions(settings, instanceName(settings), io), isForced: settings.forceLeader };
}
