import type { AddonStatus } from "../../../addons/index.ts";
import type { Appearance, PhaseView } from "../../../base/appearance/index.ts";
import type { Cause, ProblemView } from "./addon-types.ts";
import type { PauseView, PinView } from "./control-types.ts";
import type { HeldList } from "./held-types.ts";
import type { ArtifactView, RevisionView } from "./history-types.ts";
import type { ObjectRowView, TimelineEntry } from "./object-types.ts";

// The response type of the route `overview`, and its parts.

/** The overview page. */
export interface Overview {
  readonly cluster: ClusterName;
  /** The controllers that run in this process and have dashboard pages. */
  readonly controllers: readonly ("addon" | "sriov")[];
  readonly version: string;
  /** The name that `--set` gives to this directory of add-ons; "" by default. */
  readonly set: string;
  /** The source directory. */
  readonly path: string;
  readonly artifact?: ArtifactView;
  readonly instance: string;
  readonly now: string;
  readonly phase: PhaseView;
  /** Every object is in sync, no file is invalid, and no prune is held. */
  readonly asDeclared: boolean;
  /** Every desired object is ready. */
  readonly healthy: boolean;
  /** The time at which this instance first observed the current phase. */
  readonly since: string;
  /** Set while the API server does not answer: the last time at which this instance knew it to be up. */
  readonly unreachableSince?: string | undefined;
  /** The first {@link ObjectRowView.unwatched} of any object. */
  readonly unwatched?: string | undefined;
  readonly leader: LeaderView;
  /** The newest revision; absent if none is stored. */
  readonly revision?: Pick<RevisionView, "revision"> & Partial<RevisionView>;
  readonly hold?: PinView;
  readonly pins?: readonly PinView[];
  readonly pauses: readonly PauseView[];
  readonly counts: Counts;
  /** Absent until the API server has responded. */
  readonly addons?: AddonsSummary;
  readonly problems: readonly ProblemView[];
  readonly held: HeldList;
  /** At most 20 objects, in this order: unready workloads, objects that are out of sync, other unready objects. */
  readonly attention: readonly AttentionRow[];
  /** Newest first; the last 12. */
  readonly recent: readonly TimelineEntry[];
}

/** Identifies the cluster. */
export interface ClusterName {
  /** The display name; "" if it is not set. */
  readonly name: string;
  /** The context of the daemon's kubeconfig; "" if there is none. */
  readonly context: string;
  /** URL of the API server, as the daemon reaches it. */
  readonly server: string;
  /** The selected environment, in the syntax of `--environment`; absent if none is selected. */
  readonly environment?: string;
}

/** The state of leader election. */
export interface LeaderView {
  /** This instance's role. */
  readonly kind: "leading" | "following" | "unknown";
  /** The Lease's `holderIdentity`; absent if there is no leader. */
  readonly holder?: string;
  readonly reason?: string;
}

/** Object counts by sync state. `ready` and `notReady` count the objects by readiness instead. */
export interface Counts {
  readonly desired: number;
  readonly converged: number;
  readonly pending: number;
  readonly failed: number;
  readonly blocked: number;
  readonly fighting: number;
  readonly paused: number;
  /** Prunes that wait for a confirmation. */
  readonly held: number;
  /** Objects that were removed from the source, but are protected from pruning. Even a confirmation does not delete them. */
  readonly kept: number;
  readonly ready: number;
  readonly notReady: number;
}

/** An object that needs attention. */
export interface AttentionRow extends ObjectRowView {
  /** Whether the object's kind runs Pods. If so, the route `pods?key=` explains why the object is not ready. */
  readonly hasPods: boolean;
  /** The time at which writes to the object began to fail; absent if they are not failing, or if the time is unknown. */
  readonly since?: string;
}

/** The add-ons on the overview. */
export interface AddonsSummary {
  readonly count: number;
  /** The number of add-ons that are in sync and ready. */
  readonly ready: number;
  /** The add-ons that have a cause or are not ready, grouped by state, failures first. */
  readonly groups: readonly AddonGroup[];
  /** Up to 30 add-ons that have a cause, each with the first one. */
  readonly troubled: readonly { readonly status: AddonStatus; readonly cause: Cause }[];
  /** The number of further add-ons that have a cause. */
  readonly moreTroubled: number;
}

/** The add-ons that are in one state. */
export interface AddonGroup {
  readonly look: Appearance;
  readonly count: number;
  /** The names of the first few add-ons in the group. */
  readonly names: readonly string[];
}
