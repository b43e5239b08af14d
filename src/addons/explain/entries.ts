// The entries of a status that can say why an add-on is not in sync or not ready. `causesOf` puts them into words.
import type { JsonObject, ObjectRef } from "../../kubernetes/object/index.ts";
import type { NextCommand } from "./commands.ts";
import type { ReasonKind, Stage } from "./explanation.ts";

/** An add-on's own reason, as the status stores its explanation. */
export interface ReasonReport {
  /** Which version of the add-on is active, and why. */
  readonly stage?: Stage;
  /** The reason for `stage`: an error, a pinned revision, or what the add-on is waiting for. */
  readonly message?: string;
  /** What `message` is about. */
  readonly reasonKind?: ReasonKind;
  /** A heading for that reason. */
  readonly title?: string;
  /** The commands to suggest as next steps. */
  readonly next?: readonly NextCommand[];
  /** The hook whose failure `message` reports, such as `the pre-upgrade hook Job migrate`. */
  readonly failedHook?: string;
  /** Where a new version is. Absent once it has passed. */
  readonly versionPhase?: "on-trial" | "rolling-out" | "watched" | "failed";
}

/**
 * A position in the source: a path relative to the add-on directory, and a 1-based line. Both are absent if there is no
 * file.
 */
export interface Place {
  readonly file?: string;
  readonly line?: number;
}

/** An error in the files or the settings. */
export interface ProblemReport {
  /** The add-on that has the problem, if known. */
  readonly addon?: string;
  readonly file: string;
  /** 1-based; 0 for the whole file. */
  readonly line: number;
  readonly message: string;
}

/**
 * The objects whose manifest in the directory differs from the pinned revision. These changes are applied after
 * `keelson resume`.
 */
export interface WaitingReport {
  readonly added: number;
  readonly changed: number;
  readonly removed: number;
  /** The first few of these objects. */
  readonly objects: readonly WaitingObject[];
  /**
   * The packages whose files have changed. They are not rendered while a revision is pinned, so their objects are not
   * known.
   */
  readonly packages?: readonly string[];
}

/** An object whose change in the source is not applied while an earlier revision is pinned. */
export interface WaitingObject extends Place {
  readonly action: "added" | "changed" | "removed";
  readonly object: ObjectRef;
}

/** An active rollback. */
export interface PinReport {
  /** Absent if the rollback applies to all add-ons. */
  readonly addon?: string;
  readonly revision: number;
  /** The add-on's version in that revision. Only in the output of `keelson rollback`. */
  readonly version?: string;
  /** The live objects already had that version, so nothing is undone. Only in the output of `keelson rollback ADDON`. */
  readonly wasRunning?: true;
  /** The pauses that delay the rollback, and the pending prunes that it may start. Only in the output of `keelson rollback`. */
  readonly warnings?: readonly string[];
  /** The user who requested the rollback, such as `alice (alice@cp-1)`. */
  readonly by: string;
  /** When the rollback was requested; RFC 3339. Absent if no time was stored. */
  readonly since?: string;
  readonly reason?: string;
  /** Why the rollback has no effect: its revision has expired, or would replace a generated value. */
  readonly refused?: string;
  readonly waiting?: WaitingReport;
  /** The files no longer ask for what a user's rollback has undone. */
  readonly fixed?: true;
  /** Keelson rolled back an unhealthy upgrade. The rollback ends on `keelson resume`, or when the add-on's files change. */
  readonly automatic?: true;
}

/** One object that is not in sync. */
export interface StatusObject extends Place {
  /** The object's add-on, if known. */
  readonly addon?: string;
  readonly object: ObjectRef;
  /** `failed`, `fighting` (a field manager conflict), `waiting`, `paused` or `omitted`. */
  readonly state: string;
  readonly message: string;
  /** The time at which this state began; RFC 3339. */
  readonly since?: string;
  /** The time of the next retry; RFC 3339. If absent, Keelson retries when the object or its file changes. */
  readonly retry?: string;
  /** The add-on whose change has to be applied before this object is pruned. */
  readonly after?: string;
  /** For an omitted object: what is probably wrong with it, such as a mistyped label. */
  readonly hint?: string;
  /** For a field manager conflict: the override that ends it. */
  readonly override?: JsonObject;
}

/** One object that is not ready, by the rules of kstatus. */
export interface UnreadyReport {
  readonly object: ObjectRef;
  /** `InProgress`, `Failed`, `Terminating` or `NotFound`. */
  readonly readiness: string;
  readonly message: string;
  /** Set if the cause is the DaemonSet's nodes or their network, and not its Pods. */
  readonly nodes?: true;
  /** Set for a workload that has a ready Pod and has finished its last rollout, so that it may only be scaling. */
  readonly rolledOut?: true;
  /** Why the workload's Pods do not start. Not stored: the command that reads the status fills this in. */
  readonly why?: string;
  /** Set together with `why` if a container has exited with an error. */
  readonly crashes?: true;
}

/** An installation or upgrade that waits for other add-ons. `file` and `line` locate its `keelson.dev/after`. */
export interface DependencyReport {
  readonly file?: string;
  readonly line?: number;
  readonly addon: string;
  /** The object that waits. Absent if the whole package waits. */
  readonly object?: ObjectRef;
  readonly after: readonly string[];
  /** Why the add-ons in `after` do not count as in sync and ready. */
  readonly reason: string;
  /** The time at which the wait began; RFC 3339. */
  readonly since: string;
}

/** An upgrade that is rolled back unless it becomes healthy. */
export interface UpgradeReport {
  readonly addon: string;
  /** The last healthy revision. */
  readonly revision: number;
  /** The time limit, formatted as a duration such as `5m`. */
  readonly rollbackAfter: string;
  /** Why the upgrade is not healthy; absent if it has only just become healthy. */
  readonly reason?: string;
  /** Why the rollback timer is suspended. */
  readonly suspended?: string;
}

/** One reason why a version has failed (`crash`, `no-nodes`, `no-pods`, `deadline` and `trial-failed`), or is unproven. */
export type VersionFinding = { readonly object: ObjectRef } & (
  | { readonly kind: "crash"; readonly message: string }
  | { readonly kind: "no-nodes" | "no-pods" | "deadline" | "template" | "no-status" }
  | { readonly kind: "config"; readonly config: ObjectRef; readonly isRemoved?: true }
  | { readonly kind: "lost-node" | "new-nodes"; readonly nodes: readonly string[] }
  | { readonly kind: "cron-job"; readonly job: string; readonly hasFailed: boolean }
  | {
      readonly kind: "trial";
      /** Absent until a node is chosen. */
      readonly node?: string | undefined;
      readonly leftMs: number;
      readonly doing: string;
      /** Why the node's network is not tested. */
      readonly untested?: string | undefined;
      /** Why the test only asks for an address. */
      readonly noTraffic?: string | undefined;
    }
  /** `refusal` says why the version is not rolled back. */
  | {
      readonly kind: "trial-failed";
      readonly node?: string | undefined;
      readonly message: string;
      readonly refusal: string;
    }
);

/** An active version that has failed, or has not shown yet that it runs. */
export interface VerdictReport {
  readonly addon: string;
  /** The revision in which it became active. */
  readonly revision: number;
  readonly verdict: "failed" | "unproven";
  /** The first few reasons. */
  readonly findings: readonly VersionFinding[];
  /** The number of the other reasons. */
  readonly more?: number;
}

/** A finding: the reason why one prune rule blocks or delays an object's deletion. */
export interface HeldFinding {
  readonly rule: string;
  /** `keep` and `orphan`: the object stays. `confirm`: it needs a confirmation. `wait`: it is deleted when `until` is met. */
  readonly effect: "keep" | "orphan" | "confirm" | "wait";
  readonly message: string;
  readonly until?: string;
  readonly remedy?: string;
  /** Confirming the deletion can destroy more than this object. */
  readonly warning?: true;
  readonly leftOver?: true;
  /** The source may still declare the object. */
  readonly hidden?: true;
  /** The key of the other object that blocks the deletion. This reason no longer applies if that object is deleted too. */
  readonly about?: string;
  /**
   * The id that is stored when a user confirms the deletion despite this reason. Absent if the reason needs no
   * confirmation, or if a confirmation cannot override it.
   */
  readonly id?: string;
}

/** An object that was removed from the source but still exists in the cluster. */
export interface HeldObject {
  readonly object: ObjectRef;
  readonly uid: string;
  readonly reason: string;
  /** Whether `keelson prune --confirm` deletes the object. False if, for example, its manifest still exists but has a typo. */
  readonly confirmable: boolean;
  /** The object is listed only for information, not as an error. Keelson never deletes it without a confirmation. */
  readonly leftOver?: true;
  /** Keelson never applied this object. Use `foreignDigest` to confirm its deletion. */
  readonly foreign?: true;
  /** The add-on that last declared the object, if known. */
  readonly addon?: string;
  /**
   * The object is a Secret with generated values that a volume needs. Its deletion is confirmed together with the add-on's
   * CRDs, Namespaces and volumes.
   */
  readonly password?: true;
  /** Indexes into `HeldReport.findings`. */
  readonly findings?: readonly number[];
}

/**
 * A count of objects that did not fit into the list. They have the same add-on and kind, and a user can confirm their
 * deletion. CRDs, Namespaces and volumes are never grouped like this.
 */
export interface HeldGroup extends Pick<HeldObject, "addon" | "leftOver" | "foreign" | "findings"> {
  readonly group: string;
  readonly kind: string;
  readonly count: number;
  /** The reason why the group's first object is not deleted. */
  readonly reason: string;
}

/** The digest to pass to `keelson prune --confirm` to confirm the deletions of one add-on. */
export interface HeldAddon {
  readonly addon: string;
  /** The digest of the add-on's objects whose deletion a user can confirm, except CRDs, Namespaces and volumes. */
  readonly digest: string;
  /** Set if only CRDs, Namespaces and volumes of the add-on await confirmation. `digest` then confirms their deletion. */
  readonly data?: true;
}

/** A change that is blocked because it would lose stored values, such as a CRD update that drops a field. */
export interface HeldChangeReport {
  readonly object: ObjectRef;
  /** The value for `keelson prune --confirm` that applies this change. Nothing is deleted. */
  readonly digest: string;
  /** Describes the values that would be lost. */
  readonly reason: string;
  /** The add-on that declares the object. */
  readonly addon?: string;
  /** The digest that confirms all blocked changes of the add-on at once. Set only if the add-on has several. */
  readonly addonDigest?: string;
}

/** The deletions and changes that wait for `keelson prune --confirm`. */
export interface HeldReport {
  /**
   * The digest to pass to `keelson prune --confirm`. It confirms the deletion of the listed objects that this add-on set
   * applied. If the set applied none of the listed objects, this equals `foreignDigest`. Absent if nothing can be confirmed.
   * Like the other digests, it is rejected once the objects or their reasons have changed.
   */
  readonly digest?: string;
  /** Equal to `digest`. */
  readonly fullDigest?: string;
  /** Confirms the deletion of the objects that Keelson never applied. */
  readonly foreignDigest?: string;
  /** The objects whose deletion is blocked, with CRDs, Namespaces and volumes first. */
  readonly objects: readonly HeldObject[];
  readonly more?: readonly HeldGroup[];
  /** The number of objects that await confirmation but fit into neither `objects` nor `more`. No digest covers them. */
  readonly leftOut?: number;
  /** Objects that will be deleted automatically after a wait. They cannot be confirmed. */
  readonly waiting?: readonly HeldObject[];
  /** The number of waiting objects that did not fit into `waiting`. */
  readonly moreWaiting?: number;
  /** The reasons not to delete, without duplicates. Entries of `objects`, `more` and `waiting` refer to them by index. */
  readonly findings?: readonly HeldFinding[];
  readonly addons?: readonly HeldAddon[];
  readonly changes?: readonly HeldChangeReport[];
}
