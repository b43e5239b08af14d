import { readFile, realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Settings } from "../config/index.ts";
import type { UpgradeRules } from "../controllers/addon/index.ts";
import { loadOverrides, upgradeRules } from "../controllers/addon/index.ts";
import { isAborted, isKeelsonError, messageOf } from "../errors/index.ts";
import { inPackage, type ManifestObject, type ManifestSnapshot } from "../manifest/index.ts";
import { type ChartVersion, Renderer, type RenderSettings } from "../render/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { commandSource, isSingleFile, renderSettings } from "../setup/index.ts";
import type { FoundPackage, PackageContent, SopsOptions, ValuesReference } from "../source/index.ts";
import {
  DESCRIPTOR_FILE,
  DirectorySource,
  findPackages,
  nodeFileSystem,
  packageProblem,
  parseDescriptor,
  referencesOf,
  renderManifests,
  unreadFiles,
  withOverrides,
  withPackages,
} from "../source/index.ts";

const WITHOUT_CLUSTER = "spec.valuesFrom is not read without a cluster: pass example values with --overrides";

/** A package as it renders without a cluster: `lookup` finds nothing, and `.Capabilities` has Helm's defaults. */
export interface OfflinePackage extends PackageContent {
  readonly name: string | undefined;
  readonly hooks: readonly ManifestObject[];
  readonly valuesFrom?: readonly ValuesReference[];
  readonly chart?: ChartVersion | undefined;
  /** What may surprise its user, but is no error. */
  readonly advice?: readonly string[];
}

/** A directory after rendering and overrides. The snapshot has the objects of its packages, but not their hooks. */
interface OfflineDirectory {
  readonly snapshot: ManifestSnapshot;
  readonly packages: readonly OfflinePackage[];
}

interface OfflineOptions extends RenderSettings {
  readonly isPartial: boolean;
  readonly defaultNamespace?: string | undefined;
}

/** Reads the directory, renders its packages and merges its overrides, without a cluster. */
export async function loadOffline(
  settings: Settings,
  io: OperationIo & Pick<SopsOptions, "onPlaceholders">,
): Promise<OfflineDirectory> {
  const files = await commandSource(settings, io).load(io.signal);
  const options = {
    ...renderSettings(settings, io),
    isPartial: isSingleFile(settings),
    defaultNamespace: settings.kubectl.namespace,
  };
  const loaded = await renderOffline(files, options, io.signal);
  if (loaded.packages.some(({ chart }) => chart !== undefined))
    io.log.warn("Charts were rendered without a cluster: lookup finds nothing, and .Capabilities has Helm's defaults");
  return loaded;
}

/** The errors and warnings of a render are problems of its package. */
async function renderOffline(
  files: ManifestSnapshot,
  options: OfflineOptions,
  signal: AbortSignal,
): Promise<OfflineDirectory> {
  const renderer = new Renderer(options);
  const render = async (snapshot: ManifestSnapshot, found: readonly FoundPackage[]): Promise<OfflineDirectory> => {
    const packages = await Promise.all(found.map((each) => renderOne(each, renderer, signal)));
    return { snapshot: withPackages(snapshot, packages), packages };
  };
  if (files.overrides === undefined) return render(files, findPackages(files));
  const { readOverrides, overrideAddons, overrideObjects } = await loadOverrides();
  const { isPartial, defaultNamespace } = options;
  const { overrides, problems } = readOverrides(files.overrides);
  const addons = overrideAddons(files, overrides, { isPartial });
  const { snapshot, packages } = await render(addons.files, addons.found);
  const merged = overrideObjects(snapshot, overrides, { isPartial, defaultNamespace, hidden: addons.hidden });
  return { snapshot: { ...merged, problems: [...merged.problems, ...problems] }, packages };
}

/** Renders the package that a folder or descriptor names. Undefined if the path is no package. */
export async function renderPackage(
  path: string,
  { overrides, ...settings }: RenderSettings & { readonly overrides?: string | undefined },
  signal: AbortSignal,
): Promise<OfflinePackage | undefined> {
  const written = basename(path) === DESCRIPTOR_FILE ? dirname(path) : path;
  if (parseDescriptor(await readFile(join(written, DESCRIPTOR_FILE)).catch(() => "")).kind === "other")
    return undefined;
  const folder = await realpath(written);
  const root = dirname(folder);
  // Only sub-folders are packages, so the parent is read, without its other entries.
  const list: typeof nodeFileSystem.list = (directory) =>
    directory === root ? [{ name: basename(folder), kind: "directory" }] : nodeFileSystem.list(directory);
  const { environment } = settings;
  const common = { settleMs: 0, sops: { program: environment.KEELSON_SOPS || undefined, environment } };
  const options = { root, ...common, fileSystem: { ...nodeFileSystem, list } };
  const source =
    overrides === undefined ? new DirectorySource(options) : withOverrides(options, { root: overrides, ...common });
  const {
    snapshot,
    packages: [rendered],
  } = await renderOffline(await source.load(signal), { ...settings, isPartial: true }, signal);
  // The snapshot also has the package's namespace, which is no part of the render.
  const hasNamespace = (name: string): boolean =>
    rendered?.objects.some((each) => each.kind === "Namespace" && each.name === name) === true;
  const objects = snapshot.objects.filter(({ kind, name }) => kind !== "Namespace" || hasNamespace(name));
  return { name: undefined, folder: basename(folder), hooks: [], ...rendered, objects, problems: snapshot.problems };
}

async function renderOne(found: FoundPackage, renderer: Renderer, signal: AbortSignal): Promise<OfflinePackage> {
  const { name, folder } = found;
  const annotations = found.kind === "valid" ? found.annotations : undefined;
  const valuesFrom = referencesOf(found);
  const nothing = { name, folder, annotations, valuesFrom, objects: [], hooks: [], problems: [] };
  if (found.kind === "invalid") return { ...nothing, problems: found.problems };
  if (found.tree === undefined) return { ...nothing, objects: renderManifests(found) };
  try {
    const { objects, hooks, warnings, chart, traits } = await renderer.render(found, {}, signal);
    const ref = { ...found.descriptor.metadata, mode: "Reconcile" } as const;
    const problems = warnings.map((message) => packageProblem(folder, { message }));
    const advice = [
      ...unreadFiles(found.descriptor, found.tree).map(
        (path) => `nothing reads ${folder}/${path}: name it in spec.valuesFiles or spec.chart, or remove it`,
      ),
      ...(valuesFrom.length > 0 ? [WITHOUT_CLUSTER] : []),
      ...(traits?.usesRevision
        ? ["the chart uses .Release.Revision, which is always 1: there is no Helm release"]
        : []),
    ];
    return {
      ...nothing,
      objects,
      hooks: found.descriptor.spec.hooks === "Skip" ? [] : hooks.map((hook) => inPackage(hook, ref)),
      problems,
      chart,
      advice,
    };
  } catch (error) {
    if (isAborted(error)) throw error;
    const mayLackValues = valuesFrom.length > 0 && isKeelsonError(error, "InvalidTemplate");
    const message = mayLackValues ? `${messageOf(error)} (${WITHOUT_CLUSTER})` : messageOf(error);
    return { ...nothing, problems: [packageProblem(folder, { message })] };
  }
}

/** The dependencies and rollback times of a directory. */
export function offlineRules({ snapshot, packages }: OfflineDirectory): UpgradeRules {
  return upgradeRules(
    snapshot,
    packages.map((each) => ({ ...each, name: each.name ?? `${each.folder}/` })),
  );
}
