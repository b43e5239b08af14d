// What the reading and the conversion of earlier stores share.
import { isKeelsonError } from "../../errors/index.ts";
import type { KubeClient } from "../../kube/index.ts";
import type { Digest } from "../../object/index.ts";
import type { OwnConfigMap } from "../config-maps/own-config-map.ts";
import type { Files, NodeEntry, Situation, State } from "../decide/index.ts";
import type { Bodies } from "../store/bodies.ts";
import type { FormerState } from "./former-home.ts";

/** The annotations of the status ConfigMap that only earlier releases write. */
export const STATUS_MARKS = {
  packages: "keelson.dev/packages",
  activeRevisions: "keelson.dev/active-revisions",
  unrecorded: "keelson.dev/unrecorded",
} as const;

/** The label of the Secret with a package's record. */
export const RENDER_LABEL = "keelson.dev/render";

/** The input of an import. */
export interface ImportOptions {
  /** It is only used to read. */
  readonly client: KubeClient;
  readonly set: string;
  readonly revisionNamespace: string;
  readonly status: OwnConfigMap | undefined;
  /** As it is stored, with the fence. */
  readonly control: OwnConfigMap | undefined;
  /** What is in kube-system, and has not been copied yet. */
  readonly former?: FormerState | undefined;
  /** Gets the manifests of the state. */
  readonly bodies: Bodies;
  readonly merge: Situation["merge"];
  /** Makes the last good overrides of objects known to `merge`, and returns their digest. */
  readonly storedOverrides: (signal: AbortSignal) => Promise<Digest>;
  /** This host's files, if it has any. */
  readonly files?: Files | undefined;
  /** The key of this host's entry among the nodes. */
  readonly node?: string | undefined;
  /** For the revision of changes that were applied, but not recorded. In milliseconds since the epoch. */
  readonly now: number;
  readonly instance: string;
}

/** What an earlier release has stored. */
export interface Imported {
  /** No files have its digest, so the first leader that does not lag accepts its own. */
  readonly state: State;
  /** The entries of the nodes that do not lag. */
  readonly nodes: ReadonlyMap<string, NodeEntry>;
}

/** A `catch` handler for a store that the set may not read, and so cannot have written. */
export function unlessForbidden(error: unknown): undefined {
  if (!isKeelsonError(error, "Forbidden")) throw error;
}
