import type { Clock } from "../../../base/async/index.ts";
import type { Logger } from "../../../base/log/index.ts";
import type { Engine } from "../../../engine/index.ts";
import type { JournalEntry } from "../../../engine/journal/index.ts";
import type { KubeClient } from "../../../kubernetes/client/index.ts";
import type { PackageView } from "../../desired/package-view.ts";
import type { SetView } from "../../situation/view.ts";

/** What the health checks of one set depend on. */
export interface HealthPorts {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  readonly engine: Pick<Engine, "health" | "desired" | "object" | "objects" | "retry">;
  readonly view: SetView;
  readonly packages: { viewOf(name: string): PackageView | undefined };
  readonly signal: AbortSignal;
  readonly set: string;
  /** The name of this host or Pod, if it has one in the cluster. */
  readonly host?: string | undefined;
  /** Whether the state cannot be stored because a webhook does not answer. */
  readonly isWebhookDown: () => boolean;
  /** Only a daemon runs long enough to see whether a StatefulSet's revision becomes healthy. */
  readonly isDaemon: boolean;
  /** Only a part of the set is applied, so no version is judged. */
  readonly isPartial: boolean;
  /** The value of `--rollback-after`, or 0. */
  readonly defaultMs: number;
  /** The stable time of commit statuses. Undefined if this process sets none. */
  readonly stableMs?: number | undefined;
  /** Why this process must not roll anything back; undefined if it may. */
  readonly refusal?: string | undefined;
  /**
   * Whether the API server responded to the last request, and when it last did not. That time reveals an outage that began
   * and ended between two updates.
   */
  readonly connection?: { readonly isAnswering: boolean; readonly unansweredAt?: number | undefined } | undefined;
  /** Appends to the journal. */
  readonly note: (entry: Omit<JournalEntry, "set" | "instance">) => void;
  readonly onRollback: (addon: string, cause: string) => void;
  /** A verdict, a report or a timer has changed. If `isUrgent`, the saved state should be written at once. */
  readonly onChange: (isUrgent?: boolean) => void;
}
