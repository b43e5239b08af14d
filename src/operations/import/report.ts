// The result of `keelson import`, which is also its JSON output.

import type { ArgoRemains } from "./applications/remains.ts";
import type { ClusterObjects, Controller } from "./declaration.ts";
import type { FluxRemains } from "./kustomizations/remains.ts";
import type { OrderedPackage } from "./order.ts";
import type { Moves, Unit } from "./unit.ts";

/** What is reported of a release, a Kustomization and an Application alike. */
export interface Imported {
  readonly name: string;
  readonly namespace: string;
  /** It has a package if the outcome is `takes-over` or `differs`. One that only declares other managers `needs-no-package`. */
  readonly outcome: "takes-over" | "needs-no-package" | "differs" | "not-imported";
  /** How it differs, or why it was not imported. */
  readonly message?: string;
  /** The names of its packages. */
  readonly packages?: readonly string[];
  /** Its packages were in the directory already, and were compared as they are. */
  readonly existed?: boolean;
  /** The paths of the values that were found to be secret, and the file or Secret that has them. */
  readonly secretValues?: { readonly paths: readonly string[]; readonly file?: string; readonly secret?: string };
  /**
   * The objects that the packages read: the name in `keelson-system`, and the `NAMESPACE/NAME` that it is a copy of. They are
   * Secrets unless `kind` says otherwise.
   */
  readonly copies?: readonly { readonly name: string; readonly of: string; readonly kind?: "ConfigMap" }[];
  readonly warnings?: readonly string[];
}

/** The result for one Helm release. */
export interface ImportedRelease extends Imported {
  /** The chart's name and version. */
  readonly chart?: string;
  readonly controller?: Controller;
  /** The release whose chart renders this one's HelmRelease, as `NAMESPACE/NAME`. */
  readonly parent?: string;
  /** For a release that needs no package: the namespace of its Secrets, which no take-over moves. */
  readonly storage?: string;
  /** The take-over waits for `keelson adopt` even if nothing differs. */
  readonly needsAdopt?: boolean;
}

/** The result for one Kustomization or Application. */
export interface ImportedUnit extends Imported {
  readonly kind: Unit["kind"];
  /** It was not imported because its files are in another repository, or its objects in another cluster. */
  readonly isElsewhere?: boolean;
}

/** The result of `keelson import`. */
export interface ImportReport {
  readonly clusterName: string;
  readonly path: string;
  readonly releases: readonly ImportedRelease[];
  /** Flux's Kustomizations and Argo CD's Applications, parents first. */
  readonly units?: readonly ImportedUnit[];
  /** The folder in which the files of `units` were looked for. */
  readonly clone?: string;
  /** The directory has environments or overrides, which the comparison with the cluster has not applied. */
  readonly hasOverrides: boolean;
  readonly flux?: FluxRemains;
  readonly argo?: ArgoRemains;
  /** About the objects of Flux and Argo CD that stay, such as those that depend on what moves. */
  readonly warnings?: readonly string[];
}

/** What an import has found, for the steps that remove the old manager. */
export interface Outcome extends Pick<ImportReport, "releases"> {
  readonly units: readonly ImportedUnit[];
  /** The packages of `releases` and `units`. */
  readonly packages: readonly OrderedPackage[];
  /** Also true of a suspended HelmRelease whose release Keelson has taken over already. */
  readonly moves: Moves;
  readonly cluster: ClusterObjects;
}

/** Whether the printed steps hand it over to Keelson. */
export function moves({ outcome }: Pick<Imported, "outcome">): boolean {
  return outcome === "takes-over" || outcome === "needs-no-package";
}
