import type { DesiredSet } from "../../../engine/index.ts";
import type { ManifestObject, ManifestSnapshot } from "../../../manifest/index.ts";
import { DESCRIPTOR_FILE, describedFolders, isInFolder } from "../../../source/index.ts";
import type { DesiredAddons } from "./labels.ts";
import type { PackageView } from "./package-view.ts";

/** A YAML document that is not applied, for example because it is invalid. The object that it names is not pruned. */
export interface Unresolved {
  readonly file: string;
  readonly line: number;
  /** Undefined if the document has no readable kind. */
  readonly kind: string | undefined;
  /** The document's namespace, or the default namespace if it has none. Undefined if the namespace is unknown. */
  readonly namespace: string | undefined;
  readonly name: string;
  /** Why the document yields no object, as a phrase such as `no label selects it`. */
  readonly why: string;
}

/** The facts of a snapshot that may explain why an object is missing from it. */
export interface SourceFacts {
  /** The source's name. */
  readonly source: string;
  /** The digest of the source's files. Undefined if it is unknown. */
  readonly files?: string | undefined;
  /** The problems that could make any object look removed. Maps each problem's key to its file. */
  readonly unreadable: ReadonlyMap<string, string>;
  /** True if the whole directory is unreadable. Every problem then has that one cause. Default: false. */
  readonly isMissing?: boolean;
  /** Files that exist but declare nothing. */
  readonly blank: ReadonlySet<string>;
  /** The chart archives and kustomizations in sub-folders that are not packages. Default: none. */
  readonly strays?: readonly string[];
  /** See `SourceParts.lost`. */
  readonly lost?: ReadonlySet<string> | undefined;
  /** Folders that are mount points. */
  readonly mounts: ReadonlySet<string>;
  readonly unresolved: readonly Unresolved[];
  /** The descriptor file of each package, by package name. Default: no packages. */
  readonly packages?: ReadonlyMap<string, string>;
  /** The input digest of each package, by its descriptor file. Default: no packages. */
  readonly inputs?: ReadonlyMap<string, string>;
  /** The packages whose objects were rendered from an older version of their files. Default: none. */
  readonly outdated?: readonly string[];
  /**
   * Identifies the change that this snapshot belongs to. All snapshots taken during one change, such as copying several
   * files, have the same number. If omitted, the snapshot is a separate change.
   */
  readonly change?: number | undefined;
}

/** Identifies a source by its name and its default namespace. */
export interface SourceIdentity {
  readonly source: string;
  readonly defaultNamespace: string;
}

/** The pipeline's results for a snapshot. */
export interface SourceParts extends Pick<DesiredAddons, "omitted"> {
  readonly packages?: readonly PackageView[];
  /** The objects of all files before rendering and overrides, including the files inside packages. */
  readonly written?: readonly ManifestObject[];
  /** The installed charts and kustomizations that are missing from the source, and their objects, as `KIND NAME`. */
  readonly lost?: ReadonlySet<string>;
}

/** A chart archive or a kustomization in a sub-folder. */
const RENDERED = /\/(?:[^/]+\.tgz|kustomization\.ya?ml|Kustomization)$/;

/** Collects the errors and other details of a snapshot that may explain why an object is missing from it. Pure. */
export function factsOf(
  snapshot: ManifestSnapshot,
  { omitted, packages = [], written = [], lost }: SourceParts,
  { source, defaultNamespace }: SourceIdentity,
): SourceFacts {
  const unreadable = new Map<string, string>();
  const unresolved: Unresolved[] = omitted.map(
    ({ manifest: { origin, kind, namespace = defaultNamespace, name } }) => ({
      ...origin,
      kind,
      namespace,
      name,
      why: "no label selects it",
    }),
  );
  for (const { key, file, line = 0, named, identity, message: why } of snapshot.problems) {
    if (named === undefined) unreadable.set(key, file);
    else unresolved.push({ file, line, ...named, namespace: identity?.namespace ?? defaultNamespace, why });
  }
  unresolved.push(...packages.flatMap((view) => (view.state === "failed" ? waitingIn(view, written) : [])));
  const descriptors = new Map(packages.map(({ name, folder }) => [name, `${folder}/${DESCRIPTOR_FILE}`]));
  const { blank, mounts, state, contentDigest: files } = snapshot;
  // A render that was restored from a backup is hidden until it is verified, and may be outdated too.
  const outdated = packages.flatMap(({ name, input, rendered = input, isTakingOver }) =>
    rendered === input && isTakingOver !== true ? [] : name,
  );
  const isMissing = state.kind === "missing";
  const inputs = new Map(packages.map(({ folder, input }) => [`${folder}/${DESCRIPTOR_FILE}`, input]));
  const ofPackages = { packages: descriptors, inputs, outdated, strays: straysIn(snapshot), lost };
  return { source, files, unreadable, isMissing, blank, mounts, unresolved, ...ofPackages };
}

/** See `SourceFacts.strays`. */
function straysIn(snapshot: ManifestSnapshot): readonly string[] {
  const files = snapshot.ignored.flatMap(({ file }) => (RENDERED.test(file) ? file : []));
  const folders = files.length === 0 ? [] : describedFolders(snapshot);
  return files.filter((file) => !folders.some((folder) => isInFolder(file, folder)));
}

/**
 * For a failed package, returns the manifests that are in its folder but not in its last successful render. A user may have
 * moved such a manifest here from another add-on after the package failed. Its object is then in neither add-on and looks
 * removed, but must not be pruned.
 */
function waitingIn({ name: addon, folder, objects }: PackageView, written: readonly ManifestObject[]): Unresolved[] {
  const rendered = new Set(objects.map(({ kind, name }) => `${kind} ${name}`));
  return written
    .filter(({ origin, kind, name }) => isInFolder(origin.file, folder) && !rendered.has(`${kind} ${name}`))
    .map(({ origin, kind, name, namespace }) => ({
      ...origin,
      kind,
      name,
      namespace,
      why: `package ${addon} has failed, and has no render with this object`,
    }));
}

/** Declared objects that the API server does not serve, because of a typo in the kind or a removed version. Pure. */
export function unservedIn({ objects }: DesiredSet): readonly Unresolved[] {
  return [...objects.values()]
    .filter(({ resource, mode }) => resource === undefined && mode !== "Absent")
    .map(({ origin, apiVersion, ref: { kind, namespace, name } }) => {
      return { ...origin, kind, namespace, name, why: `the API server does not serve ${apiVersion} ${kind}` };
    });
}

/**
 * Builds the name under which a source is saved in the state. The name includes the default namespace, so changing that
 * namespace counts as switching to another source.
 */
export function sourceNameOf(source: string, defaultNamespace: string): string {
  return `${source} (${defaultNamespace})`;
}

/** The inverse of {@link sourceNameOf}. Returns an empty object if the saved state has no source name. */
export function parseSourceName(name = ""): { readonly source?: string; readonly namespace?: string } {
  const [, source, namespace] = /^(.*) \(([^()]*)\)$/s.exec(name) ?? [];
  return source === undefined || namespace === undefined ? {} : { source, namespace };
}
