import { posix } from "node:path";
import { Limiter } from "../async/index.ts";
import { isAborted, isKeelsonError, KeelsonError, messageOf } from "../errors/index.ts";
import { inPackage, loadText, type ManifestObject } from "../manifest/index.ts";
import type { PackageFiles, ValidPackage } from "../source/index.ts";
import { isFromCrds } from "../source/index.ts";
import { type ChartContext, type ChartVersion, renderChart, requireHelm4 } from "./helm.ts";
import { buildKustomization } from "./kustomize.ts";
import { contentOf } from "./output.ts";
import { applyPatches } from "./patches.ts";
import { type RenderSettings, type Workspace, withWorkspace } from "./workspace.ts";

const MAX_MESSAGE = 1500;

/** What a package renders to. */
export interface Rendered {
  /** Never empty. */
  readonly objects: readonly ManifestObject[];
  /** The install, upgrade and delete hooks of a chart; none with `hooks: Skip`. */
  readonly hooks: readonly ManifestObject[];
  readonly warnings: readonly string[];
  readonly chart?: ChartVersion;
  /** The origins of a chart's zero-length files. */
  readonly blank?: readonly string[];
  /** A chart may render differently for another cluster. */
  readonly readsCluster?: boolean;
}

type Built = Pick<Rendered, "objects" | "chart" | "blank" | "readsCluster">;
type TreePackage = ValidPackage & { readonly tree: PackageFiles };

/** Renders the packages that need Helm or kustomize, with one child process at a time. */
export class Renderer {
  readonly #settings: RenderSettings;
  readonly #turns: Limiter = new Limiter(1);
  #hasHelm4 = false;

  constructor(settings: RenderSettings) {
    this.#settings = settings;
  }

  /** @throws KeelsonError with the program's message, on one line and without Secret values */
  render(found: ValidPackage, context: ChartContext, signal: AbortSignal): Promise<Rendered> {
    const work = (workspace: Workspace): Promise<Rendered> =>
      this.#render({ tree: new Map(), ...found }, context, workspace).catch((error: unknown) => {
        throw isAborted(error) ? error : masked(error, workspace);
      });
    return this.#turns.run(() => withWorkspace(this.#settings, signal, work), signal);
  }

  async #render(found: TreePackage, context: ChartContext, workspace: Workspace): Promise<Rendered> {
    const {
      metadata: { name, namespace },
      spec,
    } = found.descriptor;
    const built = await this.#build(found, context, workspace);
    const { objects: all, warnings } = await applyPatches(built.objects, found, workspace);
    const ref = { name, namespace, mode: spec.mode === "EnsureExists" ? spec.mode : "Reconcile" } as const;
    const isHook = (object: ManifestObject): boolean =>
      built.chart !== undefined && object.hooks !== undefined && !isFromCrds(object);
    const objects = all.filter((object) => !isHook(object)).map((object) => inPackage(object, ref));
    if (objects.length === 0)
      throw new KeelsonError(
        "InvalidManifest",
        "the package renders no objects: check its values, or remove its folder to uninstall it",
      );
    const hooks = all.filter(
      (object) =>
        isHook(object) && object.hooks?.some((event) => /^(?:pre|post)-(?:install|upgrade|delete)$/.test(event)),
    );
    return { ...built, objects, hooks: spec.hooks === "Skip" ? [] : hooks, warnings };
  }

  async #build(found: TreePackage, context: ChartContext, workspace: Workspace): Promise<Built> {
    const { chart, kustomize, manifests = [] } = found.descriptor.spec;
    if (kustomize !== undefined) return { objects: await buildKustomization({ ...found, kustomize }, workspace) };
    if (chart === undefined) return { objects: [...new Set(manifests)].flatMap((path) => loadManifests(found, path)) };
    if (!this.#hasHelm4) await requireHelm4(workspace);
    this.#hasHelm4 = true;
    return renderChart({ ...found, chart }, context, workspace);
  }
}

function loadManifests({ folder, tree }: TreePackage, path: string): readonly ManifestObject[] {
  const {
    objects,
    problems: [problem],
  } = loadText(contentOf(tree, path), posix.join(folder, path));
  if (problem !== undefined)
    throw new KeelsonError(problem.code, `${problem.file}:${problem.line ?? 1}: ${problem.message}`);
  if (objects.length === 0)
    throw new KeelsonError("InvalidManifest", `${path} has no objects: restore it, or remove it from the list`);
  return objects;
}

/** The new error has no cause, which would contain the values. The folder's random name would make each retry a new message. */
function masked(error: unknown, { root, secrets }: Workspace): KeelsonError {
  const text = secrets
    .mask(messageOf(error).replaceAll(`${root}/package/`, "").replaceAll(root, "."))
    .replace(/\s+/g, " ");
  // The place is at the start of a long message, and the cause at its end.
  const message =
    text.length > MAX_MESSAGE ? `${text.slice(0, MAX_MESSAGE / 2)} ... ${text.slice(-MAX_MESSAGE / 2)}` : text;
  return new KeelsonError(isKeelsonError(error) ? error.code : "Unreadable", message);
}
