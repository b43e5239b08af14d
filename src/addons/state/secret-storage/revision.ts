import type { Artifact, ManifestObject, Origin } from "../../../kubernetes/manifest/index.ts";
import {
  type Digest,
  digestOfJson,
  isJsonObject,
  KEELSON_PREFIX,
  type ObjectRef,
  parseObjectHead,
  refKey,
} from "../../../kubernetes/object/index.ts";
import type { ChartVersion } from "../../render/index.ts";

/** The addon manager mode of an object in a revision. */
export type RevisionMode = "Reconcile" | "EnsureExists";

/** One object of a revision. */
export interface RevisionObject {
  /** {@link refKey} of `ref`. */
  readonly key: string;
  /** The object's identity in the cluster. The namespace is resolved, and "" for cluster-scoped objects. */
  readonly ref: ObjectRef;
  readonly mode: RevisionMode;
  readonly manifest: ManifestObject;
  /** Set for a DaemonSet that got the strategy `OnDelete` for a trial. */
  readonly isOnTrial?: true;
}

/** How many objects were added, changed and removed since the previous revision. */
export interface RevisionCounts {
  readonly added: number;
  readonly changed: number;
  readonly removed: number;
}

/** The progress that earlier releases recorded. Only imported revisions have these fields. */
interface FormerProgress {
  readonly hasLeaving?: true;
  readonly isUnfinished?: true;
  readonly continuedEdits?: Readonly<Record<string, number>>;
  readonly errorDigests?: Readonly<Record<string, string>>;
  readonly awaited?: Readonly<Record<string, string>>;
  /** The add-ons of whose version nothing was applied. */
  readonly unapplied?: readonly string[];
  /** The add-ons of whose version only objects other than workloads were applied. */
  readonly stuckWorkloads?: readonly string[];
}

/** A revision's metadata, which can be read without its objects. */
export interface RevisionSummary extends RevisionCounts, FormerProgress {
  /** Consecutive, starting at 1. */
  readonly revision: number;
  /** The time at which the revision became active, in RFC 3339 format. */
  readonly time: string;
  /** Why it was created: `dns.yaml changed`, `rollback to 7 by alice@cp-1`. */
  readonly cause: string;
  /** The digest of every object's key, mode and content. Revisions with equal content have the same digest. */
  readonly digest: Digest;
  /** The number of objects. */
  readonly objects: number;
  /** `failed` if some objects could not be applied; the field `failed` counts them. */
  readonly result: "applied" | "failed";
  readonly failed: number;
  /** The add-ons whose source had an error, or whose render or hook had failed. A long list is truncated. */
  readonly failedAddons?: readonly string[];
  /** The add-ons whose objects it lacks, because their versions have expired or an error in the source hid them. */
  readonly incomplete?: readonly string[];
  /** The name of the add-on set; "" for the default set. */
  readonly set: string;
  /** The Keelson instance that stored the revision. */
  readonly instance: string;
  /** If a rollback created this revision: the revision that it rolled back to. */
  readonly rollbackTo?: number;
  /**
   * The revision's apiVersions and kinds (`policy/v1beta1 PodSecurityPolicy`) that the API server did not serve when the
   * revision was stored. Absent if all were served.
   */
  readonly unserved?: readonly string[];
  /** The revision was copied from a namespace that other users can write to, so applying it needs a confirmation. */
  readonly isImported?: true;
  /**
   * Identifies the content of the source directory. Absent if `digest` already identifies it. With packages or pinned
   * add-ons it does not, because the objects then also depend on the renders and the pinned revisions.
   */
  readonly source?: RevisionSource;
  /** The chart of each add-on that has one. Absent in revisions that earlier Keelson releases stored. */
  readonly charts?: Readonly<Record<string, ChartVersion>>;
  /** The id of the stored render of each chart. Absent in revisions that earlier Keelson releases stored. */
  readonly renders?: Readonly<Record<string, string>>;
  /** For each chart in `renders`: the digest of its files and merged values. */
  readonly inputs?: Readonly<Record<string, string>>;
  /** Like `inputs`, for the packages that are not charts. Only stored if the set uses overrides. */
  readonly otherInputs?: Readonly<Record<string, string>>;
  /** A digest of which object belongs to which add-on. Renaming a folder changes this digest, but not `digest`. */
  readonly layout?: Digest;
  /** This revision and the previous revision were both caused by the same source change. */
  readonly continues?: true;
  /** The value of `--revisions` in the process that stored the revision. */
  readonly limit?: number;
  /** The OCI artifact that the revision came from. A later artifact with the same objects creates no new revision. */
  readonly artifact?: Artifact;
  /**
   * The last line of the instance's audit journal at the time when that instance stored the revision. A complete journal
   * must contain this line.
   */
  readonly journal?: { readonly sequence: number; readonly hash: string };
}

/**
 * What the state stores about a revision. The rest of its summary follows from the add-ons' versions. The note of a revision
 * that an earlier release has stored is its whole summary.
 */
export interface RevisionNote extends Partial<RevisionSummary> {
  readonly time: string;
  readonly cause: string;
  readonly instance: string;
  /** The digest of the accepted source. */
  readonly sourceDigest?: Digest;
  /** A rollback or a resume has made it, so no later revision continues it. */
  readonly isRequested?: true;
  /** How many objects of each add-on could not be applied. */
  readonly failures?: Readonly<Record<string, number>>;
  /** The upgrades that were given up while it was the newest revision. `message` is the error of a pre hook. */
  readonly attempts?: readonly {
    readonly addon: string;
    readonly at: number;
    readonly version?: string;
    readonly message?: string;
  }[];
}

/** A revision with its objects. */
export interface Revision extends RevisionSummary {
  readonly contents: readonly RevisionObject[];
}

/**
 * The digest of a list of desired objects. It covers each object's key ({@link refKey}), mode and content digest. It does
 * not depend on the order of `objects`, or on the file and line that declare an object. Pure.
 */
export function setDigest(objects: readonly Pick<RevisionObject, "key" | "mode" | "manifest">[]): Digest {
  const lines = objects.map(({ key, mode, manifest }) => `${key} ${mode} ${manifest.digest}`).sort();
  // Skip canonicalisation, because this runs on every file change and a list of strings is already canonical JSON.
  return digestOfJson(JSON.stringify(lines));
}

/** See {@link RevisionSummary.layout}. Pure. */
export function layoutDigest(addonsByKey: readonly (readonly [key: string, addon: string])[]): Digest {
  return digestOfJson(JSON.stringify(addonsByKey.map((each) => each.join(" ")).sort()));
}

/**
 * Rebuilds a manifest from its body, which is the JSON text of a normalised object. The kind, name and other such fields
 * are read from the body, because they are not stored separately.
 */
export function manifestOfBody(body: string, { digest, origin }: { digest: Digest; origin: Origin }): ManifestObject {
  const { apiVersion, kind, metadata } = parseObjectHead(body);
  const { name = "", namespace, labels, annotations } = metadata;
  const own = Object.entries(annotations ?? {}).filter(([key]) => key.startsWith(KEELSON_PREFIX));
  return {
    apiVersion,
    kind,
    name,
    namespace,
    labels: isJsonObject(labels) ? labels : {},
    annotations: Object.fromEntries(own),
    body,
    digest,
    origin,
    warnings: [],
  };
}

/**
 * Identifies a source directory's content without rendering it. The instances on different control-plane nodes compare this
 * value to find out which node has the newer files.
 */
export interface RevisionSource {
  readonly digest: Digest;
  /** The digest of each package's files, by package name. */
  readonly packages: Readonly<Record<string, Digest>>;
}
