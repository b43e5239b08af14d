import type { ErrorCode } from "../../base/errors/index.ts";
import type { Digest, FieldChange } from "../object/index.ts";

/** Where an object is declared. */
export interface Origin {
  /** The path relative to the source directory, with `/` as the separator. It is byte-exact and never normalised. */
  readonly file: string;
  /** 1-based line on which the object's document (or its item of a List) starts. */
  readonly line: number;
}

/** A warning about an object that was loaded successfully. */
export interface ObjectWarning {
  /** What was found and how it was handled, without the location. */
  readonly message: string;
  /** 1-based line in the object's file. */
  readonly line: number;
  /** The manifest may be meant as it is, so `lint` does not fail. */
  readonly isAdvice?: true;
}

/** An object's identity as written in its manifest. Whether the kind is namespaced is not known yet. */
export interface ManifestIdentity {
  readonly apiVersion: string;
  readonly kind: string;
  readonly name: string;
  /** Undefined if the manifest has none. */
  readonly namespace: string | undefined;
}

/**
 * One desired object. Compact on purpose: the normalised object is kept as JSON text ({@link body}), not as a tree, so
 * that 20,000 objects stay in tens of megabytes.
 */
export interface ManifestObject extends ManifestIdentity {
  /** `metadata.labels` of the normalised object. Higher layers interpret them. */
  readonly labels: Readonly<Record<string, string>>;
  /** Only the annotations whose keys start with `keelson.dev/`. */
  readonly annotations: Readonly<Record<string, string>>;
  /** JSON text of the normalised object. Parse it with `parseJson` from `src/kubernetes/object`, which keeps large integers exact. */
  readonly body: string;
  /** Like {@link body}, but including ignored fields; used to create the object. Absent if no field is ignored. */
  readonly initial?: string;
  /** Canonical digest of the normalised object. */
  readonly digest: Digest;
  readonly origin: Origin;
  readonly warnings: readonly ObjectWarning[];
  /**
   * The object's package; absent for a plain manifest. The labels that the package adds are in {@link labels}, but not in
   * {@link body}.
   */
  readonly package?: PackageRef;
  /** The add-on that owns a stored manifest, if it was renamed since the manifest was read. See `addonOf`. */
  readonly owner?: string;
  /** The events in the object's `helm.sh/hook` annotation. Absent if the object is not a hook. */
  readonly hooks?: readonly string[];
  /**
   * Set on a CRD from a Helm chart, so that the next render can reuse this object instead of parsing the same text again.
   * `text` is the digest of the CRD's text in Helm's output. `digest` is the object's digest right after parsing.
   */
  readonly parsedFrom?: { readonly text: string; readonly digest: Digest };
  /**
   * Some charts generate new values in every render, such as a random password. `fields` lists the fields with such values,
   * and `digest` is the object's digest without them. Set only when previewing changes, as in `keelson plan`.
   */
  readonly generated?: { readonly fields: readonly string[]; readonly digest: Digest };
  /**
   * The fields that overrides (patches to the manifest) have changed, in the order in which the overrides were merged.
   * Absent if no override applies. Not saved in the revision history.
   */
  readonly overridden?: readonly OverriddenField[];
}

/** A field that an override changes. `before` is the value without the override. The values of a Secret are masked. */
export interface OverriddenField extends FieldChange {
  /** Where the override is declared. `file` is an absolute path in the overrides directory. */
  readonly origin: Origin;
}

/** The settings from a package's `keelson.yaml` that apply to each object of the package. */
export interface PackageRef {
  readonly name: string;
  /** The default for namespaced objects that specify no namespace. */
  readonly namespace: string;
  /** The default for objects without the label `addonmanager.kubernetes.io/mode`. */
  readonly mode: "Reconcile" | "EnsureExists";
  /** Set if the object comes from a chart. This flag is not part of any digest. */
  readonly isChart?: true;
  /** The name of the chart's Helm release, if it differs from `name`. */
  readonly releaseName?: string;
}

/** One manifest file of a directory, as it was last read. */
export interface SourceFile {
  /** The digest of the file's bytes. */
  readonly digest: string;
  readonly objects: readonly ManifestObject[];
  readonly problems: readonly Problem[];
  /** The file's absolute path with symlinks resolved. Absent if the file could not be read. */
  readonly realPath?: string;
  /** The file's content. Kept only for overrides, and for files named `keelson.yaml` in a subfolder. */
  readonly bytes?: Uint8Array;
}

/** A file or document that yields no usable object. */
export interface Problem {
  /** `Unreadable`, `InvalidYaml`, `InvalidManifest`, `UnrenderedTemplate` or `LimitExceeded`. */
  readonly code: ErrorCode;
  /** What is wrong and how to fix it, without the location. */
  readonly message: string;
  /** The path relative to the source directory, with `/` as the separator; "" for the directory itself. */
  readonly file: string;
  /** 1-based line of the error; undefined if it affects the whole file. */
  readonly line: number | undefined;
  /**
   * Whether this problem blocks pruning. True if the file or document is unreadable, does not parse, or has no kind or
   * name. We then cannot tell which objects it declares, so a prune could delete an object that is still in the source.
   */
  readonly holds: boolean;
  /** The digest of the file or document that has the problem. If nothing could be read, the system error code instead. */
  readonly digest: string;
  /** Identifies the problem across snapshots: `FILE@DIGEST`. */
  readonly key: string;
  /**
   * The identity of the invalid object, if it could be read. Such an object cannot be applied, but it still counts as being
   * in the source, so it is not pruned.
   */
  readonly identity: ManifestIdentity | undefined;
  /**
   * The object's name and kind, if the name could be read from the invalid document. Without a name, there is no way to
   * tell which object the document was meant to declare.
   */
  readonly named: DocumentName | undefined;
  /** Set if an override cannot be merged: the name of the add-on whose object the override targets. */
  readonly addon?: string;
}

/** The kind and name that could still be read from an invalid document. */
export interface DocumentName {
  /** Undefined if it is missing or not a string. */
  readonly kind: string | undefined;
  readonly name: string;
}

/** A warning about a whole file. */
export interface FileWarning {
  readonly message: string;
  readonly file: string;
  readonly line: number | undefined;
}

/** A directory entry that an ignore rule excludes. */
export interface IgnoredFile {
  readonly file: string;
  /** Why the entry is ignored, as a phrase: `an editor's swap file`. */
  readonly reason: string;
}

/** A change of a manifest's content. */
export interface ContentChange {
  readonly file: string;
  /** The time of the change, in milliseconds on the monotonic clock. */
  readonly at: number;
}

/**
 * Whether the root directory could be read. `missing` means that it is absent, not a directory, or unreadable; `error` is
 * then the system error code.
 */
export type SnapshotState =
  { readonly kind: "read" } | { readonly kind: "missing"; readonly error: string; readonly message: string };

/** The OCI artifact or Git commit that files came from. */
export interface Artifact {
  /** The digest of the artifact's OCI manifest, as `sha256:HEX`, or the commit's ID, without a prefix. */
  readonly digest: string;
  /** The artifact's `org.opencontainers.image.revision` annotation, or the commit as `BRANCH@sha1:ID`. */
  readonly revision?: string | undefined;
  /** The artifact's `org.opencontainers.image.source` annotation, or the URL of the commit's repository. */
  readonly source?: string | undefined;
  /** For a commit: the first line of its message, and its author's name. Both are shortened, and neither is verified. */
  readonly subject?: string | undefined;
  readonly author?: string | undefined;
  /** Only in a status: the IDs of the commit's recent ancestors that have the same add-on files. */
  readonly sameAs?: readonly string[] | undefined;
}

/** Why a source cannot deliver its current content. */
export interface SourceFailure {
  /** What failed and what to do. */
  readonly message: string;
  /** Set if the newest OCI artifact was rejected because of its signature or its content: the digest of that artifact. */
  readonly rejected?: string | undefined;
}

/** A source's environments. Each environment is a folder of overrides in `_environments`. */
export interface Environments {
  /** The folders in `_environments`, sorted; undefined if the source has no such folder. */
  readonly available: readonly string[] | undefined;
  /**
   * The selected environments, in the order in which their patches are merged. `directory` is a snapshot of
   * `_environments/NAME`, which is read in the same way as an overrides directory.
   */
  readonly selected: readonly { readonly name: string; readonly directory: ManifestSnapshot }[];
}

/** What a `.keelsonignore` excludes. */
export interface Exclusion {
  /** Covers the patterns, and the excluded folders that are packages. If it changes, files may be hidden instead of removed. */
  readonly digest: string;
  /** The excluded files and folders, but not what is below those. A folder ends with a slash. */
  readonly paths: readonly string[];
}

/** An immutable snapshot of a source's content. */
export interface ManifestSnapshot {
  /** The directory's path, as the caller specified it. */
  readonly root: string;
  readonly state: SnapshotState;
  /** Increases by one with every snapshot of a source. */
  readonly sequence: number;
  /** Sorted by path (bytewise), then by line, then by position in the document. Includes duplicates. */
  readonly objects: readonly ManifestObject[];
  /** Sorted by path (bytewise), then by line. */
  readonly problems: readonly Problem[];
  readonly warnings: readonly FileWarning[];
  readonly ignored: readonly IgnoredFile[];
  /** Absent unless the root has a `.keelsonignore`. */
  readonly exclusion?: Exclusion;
  /** The number of manifest files, including those that could not be read. */
  readonly files: number;
  /**
   * Files that disappeared, shrank or lost an object. Each value is the time of the file's last change, in monotonic
   * milliseconds. Every write resets that time and produces a new snapshot. Entries expire after ten minutes.
   *
   * Such a file may be half written without causing an error, because YAML that is cut off between two documents is still
   * valid. So its missing objects must not be pruned until the file has been unchanged for `PrunePolicy.settleMs`.
   */
  readonly reduced: ReadonlyMap<string, number>;
  /** Files that exist but are empty or contain only comments. Removed files are not listed. */
  readonly blank: ReadonlySet<string>;
  /** The folders that are mount points, as paths relative to the root. The root itself is "". */
  readonly mounts: ReadonlySet<string>;
  /**
   * The most recent addition, removal or content change of a manifest file. Changing only a file's timestamp does not
   * count. For a file that is still being written, this is its latest write. Undefined before the first read.
   */
  readonly lastChange: ContentChange | undefined;
  /** Files that are being written. For these files, the snapshot still has the objects from before the write began. */
  readonly unsettled: ReadonlySet<string>;
  /** The time at which the earliest change since the previous snapshot was detected, in monotonic milliseconds. */
  readonly oldestChange: number | undefined;
  /**
   * The manifest files in subfolders, keyed by path. Packages are built from them. Absent if the source is not a directory.
   */
  readonly nested?: ReadonlyMap<string, SourceFile>;
  /**
   * The snapshot of the first overrides directory (a directory of patches to the manifests), if any. Overrides are not
   * parsed into `objects`: their files are in that snapshot's `nested`, as bytes.
   *
   * Several overrides directories form a linked list: each snapshot's `overrides` field has the next directory. Later
   * directories take precedence.
   */
  readonly overrides?: ManifestSnapshot;
  /**
   * A digest of the source's manifests, packages and selected environments. It covers each file's path and its bytes before
   * decryption. Absent if the source could not be read.
   */
  readonly contentDigest?: string;
  /**
   * Like `contentDigest`, but split into parts. The key `.` has the digest of the add-ons, and each environment that has
   * files has its own key. Absent if no environment has files.
   */
  readonly partDigests?: Readonly<Record<string, string>>;
  /**
   * The ConfigMaps that are mounted as this directory, if any, as `NAMESPACE/NAME`. A volume does not show the names of its
   * ConfigMaps. So when Keelson generates the ConfigMaps, it records the names in an extra key of each one.
   */
  readonly configMaps?: readonly string[];
  /** Present if the source has the folder `_environments`, or if an environment is selected. */
  readonly environments?: Environments;
  /** Present if the files come from an OCI artifact. All nodes pull the same tag, so no node's files lag behind another's. */
  readonly artifact?: Artifact;
  /**
   * Present while the source is unavailable or fails verification. There are two cases:
   * - The snapshot has this node's last good copy of the files, which may be older than what the cluster runs. The
   *   failure's message is also in `problems`.
   * - The snapshot has no files. The failure's message is also in `state`.
   */
  readonly failure?: SourceFailure;
}
