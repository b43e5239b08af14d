import type { SriovStatusReport } from "../../../sriov/controllers/policies/index.ts";
import type { ActionPreview, ActionRequest, ActionResult } from "./action-types.ts";
import type { Addon, AddonDetail, ObjectPage } from "./addon-types.ts";
import type { RevisionDiff, Revisions } from "./history-types.ts";
import type { ObjectRowView, TimelineEntry } from "./object-types.ts";
import type { Overview } from "./overview-types.ts";
import type { KeptPods, WorkloadPods } from "./pod-types.ts";

/** Receives change notifications. Called synchronously; must not throw. */
export interface DashboardListener {
  /** Called for each new timeline entry: an event of an object, or a user's action. */
  onEntry(entry: TimelineEntry): void;
  /** Called when the overview, the files or the rows may have changed. */
  onStatus(): void;
}

/** The user who sent a request. Some data, such as Pod logs, is read with this user's own RBAC permissions. */
export interface Viewer {
  /** The user's bearer token. The API server decides what this user may read. */
  readonly token: string;
  readonly signal: AbortSignal;
}

/** The dashboard's data. Methods that take an abort signal query the cluster; the others read from memory. */
export interface DashboardSource {
  /** Resolves once it is known whether the API server is up now. Never rejects. */
  confirm(): Promise<void>;
  overview(): Overview;
  addons(): readonly Addon[];
  /** Throws `NotFound` if there is no add-on of this name. */
  addon(name: string, signal: AbortSignal): Promise<AddonDetail>;
  /** Like {@link rows}, but throws `Unreachable` while the daemon starts. */
  objects(): readonly ObjectRowView[];
  /** All objects that are known; the order does not matter. */
  rows(): readonly ObjectRowView[];
  /** Reads the live object. Rejects with `NotFound` if the key is in neither the source nor the cluster. */
  object(key: string, signal: AbortSignal): Promise<ObjectPage>;
  /**
   * Reads the Pods of a workload or hook with the viewer's permissions. Rejects with `Forbidden` if those permissions are
   * insufficient.
   */
  pods(key: string, viewer: Viewer): Promise<WorkloadPods>;
  /**
   * Reads the saved log lines of an add-on's failed Pods with the viewer's permissions. Rejects with `Forbidden` if those
   * permissions are insufficient.
   */
  keptPods(addon: string, viewer: Viewer): Promise<KeptPods>;
  /** The SR-IOV operator's policies and nodes. Rejects with `NotFound` if this process does not run the operator. */
  sriov(): Promise<SriovStatusReport>;
  revisions(signal: AbortSignal, addon?: string): Promise<Revisions>;
  /** Rejects with `NotFound` if either revision is not stored. */
  diff(from: number, to: number, signal: AbortSignal, addon?: string): Promise<RevisionDiff>;
  /** Subscribes `listener`, and returns a function that unsubscribes it. */
  subscribe(listener: DashboardListener): () => void;
}

/** The user who requests an action. */
export interface Actor {
  readonly user: string;
  readonly signal: AbortSignal;
}

/** The dashboard's actions. The caller must have authorized the user. These methods check whether the action is possible. */
export interface DashboardActions {
  /** Returns the effects of an action, or why it is not possible. Writes nothing. With `isOrdered`, warnings may be missing. */
  preview(request: ActionRequest, actor: Actor & { readonly isOrdered?: boolean }): Promise<Preview>;
  /**
   * Runs the action, and records the user in the audit journal. Rejects with `Refused` or `NotFound` if the action is not
   * possible.
   */
  act(request: ActionRequest, actor: Actor): Promise<ActionResult>;
}

/** The effects of an action. */
export interface Preview extends Omit<ActionPreview, "digest"> {
  /**
   * A digest of the files that the action would apply. Users do not see it. If these files change after the preview, the
   * action is rejected.
   */
  readonly source?: string;
  /** A digest of all changed values. */
  readonly content?: string;
}
