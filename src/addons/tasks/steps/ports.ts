import type { Clock } from "../../../base/async/index.ts";
import type { Logger } from "../../../base/log/index.ts";
import type { Engine, SetIdentity } from "../../../engine/index.ts";
import type { JournalEntry } from "../../../engine/journal/index.ts";
import type { KubeReader } from "../../../kubernetes/client/index.ts";
import type { State } from "../../decide/index.ts";
import type { FailureKeeper } from "../../health/actions/failure-keeper.ts";
import type { PackageRenderSettings } from "../../render/index.ts";
import type { SetView } from "../../situation/view.ts";
import type { SetNames } from "../../state/config-maps/identity.ts";

/** The dependencies of `Packages`. */
export interface PackagesPorts {
  readonly view: SetView;
  /** The state that is stored in the cluster. It differs from that of the view during a plan. */
  readonly stored: () => State;
  readonly engine: Pick<
    Engine,
    "object" | "objects" | "desired" | "health" | "statusOfObject" | "isAddonPaused" | "sync"
  >;
  readonly client: KubeReader;
  readonly identity: SetIdentity;
  readonly clock: Clock;
  readonly log: Logger;
  /** Ends all watches. */
  readonly signal: AbortSignal;
  readonly names: SetNames;
  /** Appends to the journal. */
  readonly note: (entry: Omit<JournalEntry, "set" | "instance">) => void;
  readonly failures: Pick<FailureKeeper, "watchHook">;
  readonly render: PackageRenderSettings;
  readonly intervalMs: number | undefined;
  /** True if Keelson reconciles once and exits. A failed step is then not retried, and nothing is watched. */
  readonly isSinglePass: boolean;
  /** How long a package's files must stay unchanged before they count as completely written (`--prune-settle`). */
  readonly settleMs: number;
  /** Whether charts are rendered again when the cluster's version or APIs change. */
  readonly followsApis: boolean;
  /** False if pruning is off. The hook objects of a removed package then stay. */
  readonly prunes: boolean;
  /** Called when a step has ended, or a value from the cluster has changed. */
  readonly onChange: () => void;
}
