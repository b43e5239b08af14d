import type { Watchdog } from "../async/index.ts";
import type { HealthComponent } from "../controller/index.ts";
import type { AddonView, Spectator } from "../controllers/addon/index.ts";
import type { Journal } from "../history/index.ts";
import type { EventRecorder, KubeClient } from "../kube/index.ts";
import type { ControllerFigures, Metrics } from "../metrics/index.ts";
import type { ApiHealth, OperationIo } from "../setup/index.ts";

/** What the daemon does with a controller, whichever it is. */
export interface RunnableController {
  run(signal: AbortSignal): Promise<void>;
  /** Reads its files again now (SIGHUP). */
  rescan(): void;
  /** The parts of health. */
  components(): readonly HealthComponent[];
  /** How things stand, in numbers. */
  figures(): ControllerFigures;
  /** A look into the add-on controller. */
  view?(): AddonView | undefined;
}

/** What all controllers of one process share. */
export interface SharedPorts {
  readonly client: KubeClient;
  readonly recorder: EventRecorder;
  readonly health: ApiHealth;
  /** What the addon controller writes goes down there. */
  readonly journal: Journal;
  /** Name of this process. */
  readonly instance: string;
  readonly watchdog: Watchdog;
  /** Undefined where nothing is served. */
  readonly metrics: Metrics | undefined;
  /** Looks on while the add-on controller works. */
  readonly spectator: Spectator | undefined;
  readonly io: OperationIo;
}
