// Decides cheaply whether an earlier release may have stored anything.
import type { KubeClient } from "../../../kube/index.ts";
import type { Digest } from "../../../object/index.ts";
import type { Files, NodeEntry, Situation, State } from "../core/index.ts";
import type { FormerState } from "../state/former-home.ts";
import type { OwnConfigMap } from "../state/own-config-map.ts";
import { STATE_KEY, STATUS_KEY } from "../state/saved-state.ts";
import type { Bodies } from "../stored/bodies.ts";

/** The annotations of the status ConfigMap that only earlier releases write. */
export const STATUS_MARKS = {
  packages: "keelson.dev/packages",
  activeRevisions: "keelson.dev/active-revisions",
  unrecorded: "keelson.dev/unrecorded",
} as const;

/** The input of {@link importState}. */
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

/** Reads the stores of an earlier release. Undefined if there are none. Call it only if no state is stored. */
export async function importState(options: ImportOptions, signal: AbortSignal): Promise<Imported | undefined> {
  const { status, former, files } = options;
  const hasRun =
    [status?.data[STATE_KEY], status?.data[STATUS_KEY], former?.saved].some((each) => each !== undefined) ||
    Object.values(STATUS_MARKS).some((mark) => status?.annotations[mark] !== undefined);
  // Renders outlast the status ConfigMap, and have generated values.
  const hasPackages = [...(files?.addons.values() ?? [])].some(({ source }) => source.plain === undefined);
  if (!hasRun && !hasPackages) return undefined;
  const { readStores } = await import("./old-stores.ts");
  const stores = await readStores(options, signal);
  if (stores === undefined) return undefined;
  const { stateOf } = await import("./imported-state.ts");
  return stateOf(stores, options);
}
