import { readFile, realpath } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import type { Settings } from "../config/index.ts";
import { isAborted, messageOf } from "../errors/index.ts";
import { inPackage, type ManifestObject, type ManifestSnapshot } from "../manifest/index.ts";
import { type ChartVersion, Renderer, type RenderSettings } from "../render/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { commandSource, renderSettings } from "../setup/index.ts";
import type { FoundPackage, PackageContent } from "../source/index.ts";
import {
  DESCRIPTOR_FILE,
  DirectorySource,
  findPackages,
  nodeFileSystem,
  packageProblem,
  parseDescriptor,
  renderManifests,
  withPackages,
} from "../source/index.ts";

/** A package as it renders without a cluster: `lookup` finds nothing, and `.Capabilities` has Helm's defaults. */
export interface OfflinePackage extends PackageContent {
  readonly name: string | undefined;
  readonly hooks: readonly ManifestObject[];
  readonly chart?: ChartVersion | undefined;
}

/** Reads the directory and renders its packages without a cluster. The snapshot has their objects, but not their hooks. */
export async function loadOffline(
  settings: Settings,
  io: OperationIo,
): Promise<{ readonly snapshot: ManifestSnapshot; readonly packages: readonly OfflinePackage[] }> {
  const files = await commandSource(settings).load(io.signal);
  const packages = await renderOffline(files, renderSettings(settings, io), io.signal);
  if (packages.some(({ chart }) => chart !== undefined))
    io.log.warn("Charts were rendered without a cluster: lookup finds nothing, and .Capabilities has Helm's defaults");
  return { snapshot: withPackages(files, packages), packages };
}

/** Renders the packages of a snapshot. Errors and warnings are problems of their package. */
function renderOffline(
  snapshot: ManifestSnapshot,
  settings: RenderSettings,
  signal: AbortSignal,
): Promise<readonly OfflinePackage[]> {
  const renderer = new Renderer(settings);
  return Promise.all(findPackages(snapshot).map((found) => renderOne(found, renderer, signal)));
}

/** Renders the package that a folder or descriptor names. Undefined if the path is no package. */
export async function renderPackage(
  path: string,
  settings: RenderSettings,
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
  const source = new DirectorySource({ root, settleMs: 0, fileSystem: { ...nodeFileSystem, list } });
  return (await renderOffline(await source.load(signal), settings, signal))[0];
}

async function renderOne(found: FoundPackage, renderer: Renderer, signal: AbortSignal): Promise<OfflinePackage> {
  const { name, folder } = found;
  const nothing = { name, folder, objects: [], hooks: [], problems: [] };
  if (found.kind === "invalid") return { ...nothing, problems: found.problems };
  if (found.tree === undefined) return { ...nothing, objects: renderManifests(found) };
  try {
    const { objects, hooks, warnings, chart } = await renderer.render(found, {}, signal);
    const ref = { ...found.descriptor.metadata, mode: "Reconcile" } as const;
    const problems = warnings.map((message) => packageProblem(folder, { message }));
    return { name, folder, objects, hooks: hooks.map((hook) => inPackage(hook, ref)), problems, chart };
  } catch (error) {
    if (isAborted(error)) throw error;
    return { ...nothing, problems: [packageProblem(folder, { message: messageOf(error) })] };
  }
}
