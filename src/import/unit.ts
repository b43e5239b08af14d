// Flux's Kustomizations and Argo CD's Applications in one form. `import` calls both a unit.

import type { ManifestObject } from "../manifest/index.ts";
import type { JsonObject, ObjectRef } from "../object/index.ts";
import type { AddedFile, ChartTools } from "../operations/index.ts";
import type { Term } from "../runtime/index.ts";
import type { Clone } from "./clone.ts";
import type { ClusterObjects } from "./declaration.ts";
import { idOf, type ReleaseName } from "./helm/releases.ts";

/** An object of Flux, Argo CD or k3s that manages other objects. */
export interface Manager extends ReleaseName {
  readonly kind: "Kustomization" | "Application" | "HelmRelease" | "HelmChart";
}

/** `KIND NAMESPACE/NAME`. */
export function keyOf(manager: Manager): string {
  return `${manager.kind} ${idOf(manager)}`;
}

/** A Kustomization or an Application. */
export interface Unit extends Manager {
  readonly kind: "Kustomization" | "Application";
  /** The managers that its source declares. It moves only if all of them do, because nothing would update them afterwards. */
  readonly children: readonly Manager[];
  /** The managers that it waits for. */
  readonly needs: readonly Manager[];
  /** The children that a dependency on this unit waits for too. */
  readonly covers: readonly Manager[];
  /** The managers whose controller it installs. It moves only if all of them do, because they need that. */
  readonly runs?: readonly Manager[];
  /** The objects that it runs and that its packages should have. */
  readonly inventory: readonly ObjectRef[];
  /** Reads what its packages need from the manager's namespace. Needs no clone. */
  inputs(): Promise<UnitInputs>;
  /**
   * For each of its sources, a warning if that reads the add-on directory. Each rejects if the source is not in the clone.
   *
   * @param addons the directory's real path
   */
  readsAddons(clone: Clone, addons: string): readonly Promise<string | undefined>[];
  /**
   * Builds its packages.
   *
   * @throws KeelsonError with the reason why it is not imported; an `Elsewhere` if its files are not in the clone
   */
  draft(tools: DraftTools): Promise<Drafted>;
}

/** What a unit's packages need besides their files. */
export interface UnitInputs {
  readonly copies: readonly Copy[];
  /** The variables with which sops decrypts its files, such as `SOPS_AGE_KEY`. They stay in memory. */
  readonly sops: Readonly<Record<string, string>>;
}

/** An object that `keelson import --secrets` creates in `keelson-system`. */
export interface Copy {
  readonly kind: "ConfigMap" | "Secret";
  readonly name: string;
  /** The original, as `NAMESPACE/NAME`. */
  readonly of: string;
  readonly data: ReadonlyMap<string, string>;
}

/** The packages of a unit. */
export interface Drafted {
  /** Empty if nothing is left once the manager's own objects are left out. */
  readonly packages: readonly Draft[];
  /** What the user should know, such as the fields that do not carry over. */
  readonly notes: readonly string[];
}

/** A package that has no name yet, and no dependencies. */
export interface Draft {
  /** Tells the packages of one unit apart. It is appended to their name. */
  readonly suffix?: string;
  readonly namespace: string;
  readonly annotations?: Readonly<Record<string, string | undefined>>;
  /** The descriptor's `spec`. Fields without a value are left out, and so is a `releaseName` that equals the package's name. */
  readonly spec: JsonObject;
  /** All files but the descriptor. */
  readonly files: readonly AddedFile[];
  /** Chart values that must not be in clear text. They are encrypted, or put behind a reference, and win over values files. */
  readonly secretValues?: JsonObject;
  /** The keys in `secretValues` that are secret themselves, and so are in no file and no message. */
  readonly hiddenKeys?: readonly string[];
}

/** What a unit needs to build its packages. */
export interface DraftTools extends ChartTools, Term {
  readonly clone: Clone;
  readonly cluster: ClusterObjects;
  /** Renders a draft for the cluster, with the unit's inputs. Writes nothing. */
  render(draft: Draft): Promise<Rendered>;
}

/** The output of a package. */
export interface Rendered {
  readonly objects: readonly ManifestObject[];
  readonly hooks: readonly ManifestObject[];
}

/** Whether a manager's objects are Keelson's once the printed steps have run. */
export type Moves = (manager: Manager) => boolean;
