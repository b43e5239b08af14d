import { posix } from "node:path";
import { formatPlace } from "../../base/appearance/index.ts";
import { linkedController, systemClock } from "../../base/async/index.ts";
import { isAborted, isKeelsonError, KeelsonError, messageOf } from "../../base/errors/index.ts";
import {
  byIdentity,
  describeArgoHook,
  Interner,
  identityOf,
  inPackage,
  isFromCrds,
  loadDocument,
  loadText,
  type ManifestObject,
  type PackageRef,
  readDocuments,
} from "../../kubernetes/manifest/index.ts";
import { maskText, mistypedMarks, parseApiVersion, parseJson } from "../../kubernetes/object/index.ts";
import type { PackageFiles, ValidPackage } from "../source/index.ts";
import {
  chartValues,
  confidentialValues,
  DESCRIPTOR_FILE,
  describeCiphertext,
  hasVariables,
  isExcludedKind,
  manifestPaths,
  manifestsBesideChart,
  mayHaveEncodedCiphertext,
  ownReleaseName,
  substitutes,
  withStandIns,
  withSubcharts,
} from "../source/index.ts";
import { ParsedOutput, parseHelmOutput } from "./chart-output.ts";
import { ChartText } from "./chart-text.ts";
import { ChildSlots, PROGRAMS_AT_ONCE } from "./child-slots.ts";
import { describeShadowed, differences, lastOfEach } from "./compare.ts";
import { inMemory } from "./decrypted.ts";
import {
  type ChartContext,
  type LoadedChart,
  loadChart,
  type RenderedChart,
  renderChart,
  requireHelm4,
} from "./helm.ts";
import { withHookEvents } from "./hook-events.ts";
import { unusedIntegers } from "./integers.ts";
import { loadKustomizedCharts, renderKustomization } from "./kustomize.ts";
import { type MaskingEvidence, withMaskedFields, withoutDifferingWords } from "./masking.ts";
import { allMaskedWarning, isAllMaskedWarning } from "./masking-failure.ts";
import { findNothing, hasLookupSecrets, withLookupStandIns, withoutLookupSecrets } from "./masking-lookups.ts";
import { asWritten, contentOf, isRunEvent } from "./output.ts";
import { fieldsOf, isSetting, searchedIn } from "./passwords/fields.ts";
import { BASE, CHART_FOLDER, hashingOf, probeOf } from "./passwords/probe.ts";
import { ProbeLookups } from "./passwords/probe-lookups.ts";
import { isFaithful, type Probe, type ProbeOptions } from "./passwords/probes.ts";
import { applyPatches, unmatchedEntries } from "./patches.ts";
import type { AssumedApis } from "./promised-crds.ts";
import { ifRejected, ifUnloadable, isOwnError, maskedError, withSources } from "./render-error.ts";
import type { RenderMemory } from "./render-memory.ts";
import { type VariablesContext, withVariables } from "./variables.ts";
import { type RenderSettings, type Workspace, withWorkspace } from "./workspace.ts";

/** The output of rendering a package. */
export interface Rendered extends Partial<RenderedChart> {
  /** The objects other than hooks. May be empty only if the package is a chart that has hooks. */
  readonly objects: readonly ManifestObject[];
  /**
   * A chart's install, upgrade and delete hooks. Kept even with `hooks: Skip`, because that setting can change without a
   * new render.
   */
  readonly hooks: readonly ManifestObject[];
  /** Describes the chart's rollback hooks, such as `pre-rollback Job undo`. Keelson never runs these hooks. */
  readonly rollbackHooks?: readonly string[];
  readonly warnings: readonly string[];
  /** The variables that stay as they are written, because `spec.substituteFrom` was not read. */
  readonly unresolved?: readonly string[];
  /** Another render of the same input, without masks, if one was needed to find the generated values. */
  readonly second?: Pick<Rendered, "objects" | "hooks">;
  /** The probe that was made in place of that render: see `RenderContext.probes`. */
  readonly probe?: Probe;
  /** Whether a `lookup` has found something. */
  readonly hasFound?: boolean;
}

/** The context of {@link Renderer.render}. */
interface RenderContext extends ChartContext, Pick<MaskingContext, "isSearchOnly"> {
  /** The caller discards a render that has the same objects as `previous`, so that one needs no masks. */
  readonly discardsSame?: boolean | undefined;
  /**
   * The render that finds the masks is a probe, so that it also shows the generated values. `settings` are the Secrets and
   * ConfigMaps of the previous render, with which it can start beside the first.
   */
  readonly probes?: { readonly settings: readonly ManifestObject[] } | undefined;
}

/** How the life cycle renders packages. */
export interface PackageRenderSettings extends RenderSettings {
  /** The APIs that a package is rendered with, unless the render's context names them. */
  readonly assumedApisOf?: ((found: ValidPackage, signal: AbortSignal) => Promise<AssumedApis>) | undefined;
  /** The APIs that `plan --offline` shows to charts besides those of its server. */
  readonly offlineApis?: readonly string[];
  /** Makes the renders of packages' own inputs, so that several simulated clusters can share them. */
  readonly shared?: Pick<Renderer, "render">;
}

/**
 * Options for finding the secret fields of a render. By default, they are found by rendering a second time with
 * placeholders for the secrets.
 */
interface MaskingContext extends ChartContext {
  /** Skip the second render, and only search the objects for the secret values. */
  readonly isSearchOnly?: boolean;
  /** The chart has read secret values with `lookup`. */
  readonly hasLookedUp?: boolean;
  /** The second render, if it was started beside the first. */
  readonly early?: Promise<Twin> | undefined;
  readonly signal: AbortSignal;
}

type AttemptContext = ChartContext & { readonly isTwin?: boolean };
type Twin = Pick<Rendered, "objects" | "hooks"> | string | undefined;
/** The second render, which is either a probe or has placeholders for the secrets. */
type Early = { readonly probe?: Probe | undefined; readonly twin?: Twin };
type Built = Pick<Rendered, "objects"> & Partial<RenderedChart>;
type TreePackage = ValidPackage & { readonly tree: PackageFiles };

/** Renders the packages that need Helm or kustomize. */
export class Renderer {
  readonly #settings: PackageRenderSettings;
  /** Allows one more render than programs, so that one package's output is parsed while they run for the next. */
  readonly #turns: ChildSlots = new ChildSlots(systemClock, PROGRAMS_AT_ONCE + 1);
  readonly #children: ChildSlots = new ChildSlots(systemClock, PROGRAMS_AT_ONCE);
  readonly #onRendered: ((name: string) => void) | undefined;
  readonly #memory: Pick<RenderMemory, "helm4"> = {};

  /** @param onRendered is called with a package's name after each of the renders that it needs */
  constructor(settings: PackageRenderSettings, onRendered?: (name: string) => void) {
    this.#settings = settings;
    this.#onRendered = onRendered;
  }

  /**
   * Renders a package and masks its secret fields. Generated values are masked only in a render for a cluster, because no
   * other render is applied.
   *
   * @throws KeelsonError with the program's message, on one line and without Secret values
   */
  async render(found: ValidPackage, given: RenderContext, signal: AbortSignal): Promise<Rendered> {
    const context = { ...given, parsed: new ParsedOutput() };
    const { controller, unlink } = linkedController(signal);
    const started = this.#startEarly(found, context, controller.signal).catch(() => undefined);
    try {
      return await this.#render(found, { ...context, signal }, started);
    } finally {
      unlink();
      controller.abort();
      await started;
    }
  }

  /**
   * Renders a package with markers in place of its random functions.
   *
   * @throws KeelsonError as {@link render} does
   */
  async probe(found: ValidPackage, options: ProbeOptions, signal: AbortSignal): Promise<Probe> {
    const { client, markers, masks, isUpgrade = false, previous, parsed, definitions, keepsLiveResults } = options;
    const hasValues = masks && confidentialValues(found).length > 0;
    const input = hasValues ? withStandIns(found) : found;
    const loaded = await this.load(input, signal);
    const lookups = new ProbeLookups(client, { ...options, namespace: found.descriptor.metadata.namespace });
    const context = {
      client: lookups.client,
      isUpgrade,
      previous,
      parsed,
      definitions,
      keepsLiveResults,
      isTwin: masks,
    };
    const { objects, hooks } = await this.#unmasked(probeOf(input, loaded, markers), context, signal).catch(
      (error: unknown) => {
        if (!masks || !isKeelsonError(error) || isAborted(error) || isOwnError(error)) throw error;
        throw new KeelsonError(error.code, withoutDifferingWords(error.message, ""));
      },
    );
    const [from = "", to = ""] = [CHART_FOLDER, loaded.base].map((base) => posix.join(found.folder, base));
    const placed = (object: ManifestObject): ManifestObject => ({
      ...object,
      origin: { ...object.origin, file: object.origin.file.replace(from, () => to) },
    });
    return {
      objects: objects.map(placed),
      hooks: hooks.map(placed),
      lookups,
      isMasked: hasValues || lookups.hasMasked,
    };
  }

  /** Lets Helm compute the bcrypt hashes of some of a package's generated values. */
  async hashes(found: ValidPackage, values: readonly string[], signal: AbortSignal): Promise<readonly string[]> {
    const { objects } = await this.#run(hashingOf(found, values), signal, (own, workspace) =>
      this.#build(own, {}, workspace),
    );
    const texts = new Map(
      objects.flatMap((object) => fieldsOf(object, "")).map(({ path, text }) => [String(path[1]), text]),
    );
    return values.map((_, at) => texts.get(String(at)) ?? "");
  }

  /**
   * Like {@link render}, but starts from text that Helm rendered earlier, such as a Helm release's manifest. The `patches`
   * and `images` in keelson.yaml are still applied.
   */
  async fromManifest(found: ValidPackage, manifest: string, context: MaskingContext): Promise<Rendered> {
    const rendered = await this.#run(found, context.signal, async (own, workspace) =>
      finish({ objects: await parseHelmOutput(manifest, `${own.folder}/${DESCRIPTOR_FILE}`, own) }, own, {
        ...context,
        workspace,
      }),
    );
    return this.masked(rendered, found, context);
  }

  /**
   * Masks the rendered fields that depend on the package's secret inputs. If the package has no secret inputs, returns
   * `rendered` unchanged.
   */
  async masked<T extends Pick<Rendered, "objects" | "hooks"> & { readonly warnings?: readonly string[] | undefined }>(
    rendered: T,
    found: ValidPackage,
    context: MaskingContext,
  ): Promise<T> {
    const values = confidentialValues(found);
    if (values.length === 0 && context.hasLookedUp !== true) return rendered;
    let twin = context.isSearchOnly === true ? undefined : await this.#twin(found, context);
    // A chart may reject the placeholder of a looked-up value, such as a certificate. Then let `lookup` find no secret, or as a
    // last resort nothing, as in a first installation. The chart still sees the cluster's version and APIs.
    const mayLookUp = context.client !== undefined && context.hasLookedUp !== false;
    if (typeof twin === "string" && mayLookUp) twin = await this.#twin(found, context, withoutLookupSecrets);
    if (typeof twin === "string" && mayLookUp)
      twin = await this.#twin(found, { ...context, isUpgrade: false }, findNothing);
    const twins = typeof twin === "string" ? [] : twin && [...twin.objects, ...twin.hooks];
    const warnings = (rendered.warnings ?? []).map((text) =>
      isAllMaskedWarning(text) ? text : maskText(text, values),
    );
    return {
      ...withMaskedObjects(rendered, { values, twins }),
      warnings: typeof twin === "string" ? [...new Set([...warnings, allMaskedWarning(twin)])] : warnings,
    };
  }

  /** A package's chart as Helm loads it. */
  load(found: ValidPackage, signal: AbortSignal): Promise<LoadedChart> {
    const { chart = "", kustomize } = found.descriptor.spec;
    return this.#run(found, signal, async (own, workspace) =>
      kustomize === undefined ? loadChart({ ...own, chart }, workspace) : loadKustomizedCharts({ ...own, kustomize }),
    );
  }

  /** Whether a chart may render differently after new resource kinds are added to these API groups. Executes no templates. */
  async mayAskFor(found: ValidPackage, groups: readonly string[], signal: AbortSignal): Promise<boolean> {
    const text = await this.textOf(found, signal);
    return groups.some((group) => text.mayAskFor(group));
  }

  /** See `ChartText.askedApis`. Empty if the package has no chart, or if its chart cannot be loaded, which a render reports. */
  async askedApis(found: ValidPackage, signal: AbortSignal): Promise<ChartText["askedApis"]> {
    const { chart, kustomize } = found.descriptor.spec;
    const hasCharts = (): boolean => [...(found.tree?.keys() ?? [])].some((path) => /Chart\.yaml$|\.tgz$/.test(path));
    if (chart === undefined && (kustomize === undefined || !hasCharts())) return new Map();
    return (await this.textOf(found, signal).catch(ifUnloadable))?.askedApis ?? new Map();
  }

  /** The text that Helm may execute for a package. */
  async textOf(found: ValidPackage, signal: AbortSignal): Promise<ChartText> {
    const { files } = await this.load(found, signal);
    return new ChartText(withSubcharts(files), chartValues({ tree: new Map(), ...found }));
  }

  async #render(
    found: ValidPackage,
    context: RenderContext & MaskingContext,
    started: Promise<Early | undefined>,
  ): Promise<Rendered> {
    const { client, previous = [], discardsSame, signal } = context;
    const early = started.then((each) => each?.twin);
    let hasLookedUp = false;
    let hasFound = false;
    const mapLookup = (body: string): string => {
      hasFound = true;
      hasLookedUp ||= hasLookupSecrets(body);
      return body;
    };
    const first = await this.#unmasked(found, { ...context, mapLookup }, signal).catch(async (error: unknown) => {
      if (!isKeelsonError(error) || !isOwnError(error)) throw error;
      const twin = await this.#twin(found, { ...context, early, hasLookedUp });
      if (twin === undefined) throw error;
      const other = typeof twin === "string" ? twin : "";
      throw new KeelsonError(error.code, withoutDifferingWords(error.message, other, confidentialValues(found)));
    });
    if (discardsSame === true && differences(previous, first.objects).length === 0) return { ...first, hasFound };
    const again = { ...context, previous: first.objects };
    const mayGenerate = first.traits?.mayGenerate === true;
    const settings = searchedIn(first).filter(isSetting);
    const { probe } =
      (await started) ?? (mayGenerate || hasLookedUp ? await this.#maskingProbe(found, again, settings) : {});
    const rendered = { ...first, hasFound, ...(probe && { probe }) };
    const { namespace } = found.descriptor.metadata;
    const stand = probe !== undefined && isFaithful({ ...first, namespace }, probe) ? probe : undefined;
    const twin = stand === undefined ? early : Promise.resolve(stand);
    if (hasLookedUp || confidentialValues(found).length > 0)
      return this.masked(rendered, found, { ...again, early: twin, hasLookedUp });
    if (client === undefined || context.isSearchOnly || !mayGenerate) return rendered;
    const made = await twin;
    const second = typeof made === "object" ? made : await this.#unmasked(found, again, signal);
    const masked = withMaskedObjects(rendered, { values: [], twins: [...second.objects, ...second.hooks] });
    return stand?.lookups.hasServed === true ? masked : { ...masked, second };
  }

  /** Has no probe if the context asks for none, or if the chart rejects it. */
  async #maskingProbe(
    found: ValidPackage,
    context: RenderContext & MaskingContext,
    settings: readonly ManifestObject[],
  ): Promise<Early> {
    const { client, probes, isSearchOnly, signal } = context;
    if (client === undefined || probes === undefined || isSearchOnly) return {};
    const options = { ...context, client, settings, markers: BASE, letter: "q", masks: true } as const;
    return { probe: await this.probe(found, options, signal).catch(ifRejected) };
  }

  /**
   * Starts the second render of an upgrade at once, if it is certain to be needed and a core is spare. Without `previous`,
   * both renders would parse the CRDs.
   */
  async #startEarly(found: ValidPackage, context: RenderContext, signal: AbortSignal): Promise<Early | undefined> {
    const { client, previous, discardsSame, isSearchOnly, probes } = context;
    const isSpare = PROGRAMS_AT_ONCE > 1 && this.#turns.isIdle;
    if (!isSpare || client === undefined || previous === undefined || discardsSame || isSearchOnly) return undefined;
    const hasSecrets = confidentialValues(found).length > 0;
    const mayGenerate = found.descriptor.spec.chart !== undefined && (await this.textOf(found, signal)).mayGenerate;
    if (mayGenerate && probes !== undefined) return this.#maskingProbe(found, { ...context, signal }, probes.settings);
    if (!hasSecrets && !mayGenerate) return undefined;
    return { twin: await this.#twin(found, { ...context, hasLookedUp: true, signal }) };
  }

  /** Repeats a render once if it was interrupted, because a single pass such as `keelson apply` does not try again later. */
  #unmasked(found: ValidPackage, context: AttemptContext, signal: AbortSignal): Promise<Rendered> {
    return this.#attempt(found, context, signal).catch((error: unknown) => {
      if (!isKeelsonError(error) || error.disposition !== "transient") throw error;
      return this.#attempt(found, context, signal);
    });
  }

  async #attempt(found: ValidPackage, context: AttemptContext, signal: AbortSignal): Promise<Rendered> {
    const assumed = context.assumed ?? (await this.#settings.assumedApisOf?.(found, signal));
    return this.#run(found, signal, async (own, workspace) => {
      const built = await this.#build(own, { ...context, assumed }, workspace);
      this.#onRendered?.(found.name);
      const rendered = {
        ...built,
        ...(await finish(built, own, { ...context, signal, workspace })),
      };
      if (rendered.objects.length > 0 || built.objects.some(({ hooks }) => built.chart && hooks?.some(isRunEvent)))
        return withOwnManifests(rendered, own, { ...context, signal, workspace });
      throw new KeelsonError(
        "InvalidManifest",
        "the package renders no objects: check its values, or remove its folder to uninstall it",
      );
    });
  }

  /**
   * Renders the package with placeholders for its secret inputs, and returns the result or the error message. Never store
   * or display the return value: the placeholders are derived from the secrets. Returns undefined if no input is secret.
   * Also returns undefined if the package has no chart, kustomization or variables: patches only copy values verbatim, so
   * searching for the values is enough.
   */
  async #twin(
    found: ValidPackage,
    context: MaskingContext,
    mapLookup: (body: string) => string = withLookupStandIns,
  ): Promise<Twin> {
    const { chart, kustomize } = found.descriptor.spec;
    const { hasLookedUp = false, signal } = context;
    const isVerbatim = (chart ?? kustomize) === undefined && !substitutes(found.descriptor);
    if (isVerbatim || (!hasLookedUp && confidentialValues(found).length === 0)) return undefined;
    const early = mapLookup === withLookupStandIns ? await context.early : undefined;
    if (early !== undefined) return early;
    const cluster = { ...context, mapLookup, isTwin: true };
    return this.#unmasked(withStandIns(found), cluster, signal).catch((error: unknown) => {
      if (isOwnError(error)) return messageOf(error);
      if (!isKeelsonError(error) || isAborted(error)) throw error;
      throw new KeelsonError(error.code, withoutDifferingWords(error.message, ""));
    });
  }

  #run<T>(
    found: ValidPackage,
    signal: AbortSignal,
    work: (found: TreePackage, workspace: Workspace) => Promise<T>,
  ): Promise<T> {
    const values = confidentialValues(found);
    const masking = (workspace: Workspace): Promise<T> =>
      work({ tree: new Map(), ...found }, workspace).catch((error: unknown) => {
        workspace.secrets.addValues(values, true);
        throw isAborted(error) ? error : withSources(maskedError(error, workspace, values), messageOf(error), found);
      });
    const settings = (): RenderSettings => (values.length === 0 ? this.#settings : inMemory(this.#settings));
    return this.#turns.run(
      async () => withWorkspace({ ...settings(), children: this.#children }, signal, masking),
      signal,
    );
  }

  async #build(found: TreePackage, context: ChartContext, workspace: Workspace): Promise<Built> {
    const { chart, kustomize } = found.descriptor.spec;
    const input = { ...found, isRaw: substitutes(found.descriptor) };
    if (kustomize !== undefined) return renderKustomization({ ...input, kustomize }, context, workspace);
    if (chart === undefined) return listedObjects(found, substitutes(found.descriptor));
    const memory = this.#settings.memory ?? this.#memory;
    memory.helm4 = memory.helm4?.catch(() => requireHelm4(workspace)) ?? requireHelm4(workspace);
    await memory.helm4;
    return renderChart({ ...found, chart }, context, workspace);
  }
}

function withMaskedObjects<T extends Pick<Rendered, "objects" | "hooks">>(rendered: T, evidence: MaskingEvidence): T {
  const all = withMaskedFields([...rendered.objects, ...rendered.hooks], evidence);
  return { ...rendered, objects: all.slice(0, rendered.objects.length), hooks: all.slice(rendered.objects.length) };
}

/** Applies patches and then variables, as Flux does, and separates a chart's hooks from its objects. */
async function finish(
  built: Built,
  found: TreePackage,
  { workspace, ...context }: VariablesContext & { readonly workspace: Workspace },
): Promise<Rendered> {
  const { metadata, spec } = found.descriptor;
  const isOfHelm = spec.chart !== undefined || built.chart !== undefined;
  const { objects: patched, warnings } = await applyPatches(
    isOfHelm ? withHookEvents(built.objects, found.descriptor) : built.objects,
    found,
    workspace,
  );
  const kept = patched.filter(
    ({ apiVersion, kind }) => !isExcludedKind(spec, { ...parseApiVersion(apiVersion), kind }),
  );
  const { objects: all, ...rest } = substitutes(found.descriptor)
    ? await withVariables(kept, found, context)
    : { objects: kept, ...unresolvedInValues(found) };
  for (const object of all) requirePlaintext(object);
  const mode = spec.mode === "EnsureExists" ? spec.mode : "Reconcile";
  const ref: PackageRef = { name: metadata.name, namespace: metadata.namespace, mode };
  if (!isOfHelm) {
    // A manifest that no patch has touched still has its own warning.
    const unwarned = all.filter((object) => object.warnings.length === 0).flatMap(describeArgoHook);
    return {
      objects: all.map((object) => inPackage(object, ref)),
      hooks: [],
      warnings: [...warnings, ...unwarned],
      ...rest,
    };
  }
  const isHook = (object: ManifestObject): boolean =>
    object.hooks !== undefined && (spec.chart === undefined || !isFromCrds(object));
  const releaseName = ownReleaseName(found.descriptor);
  // The objects of a kustomization's `helmCharts` belong to no release, so they get none of Helm's labels.
  const ofChart: PackageRef =
    spec.chart === undefined ? ref : { ...ref, isChart: true, ...(releaseName !== undefined && { releaseName }) };
  const hooks = all.filter(isHook);
  const rollbackHooks = hooks.flatMap(({ hooks: events = [], kind, name }) =>
    events.filter((event) => event.endsWith("-rollback")).map((event) => `${event} ${kind} ${name}`),
  );
  const objects = all.filter((object) => !isHook(object)).map((object) => inPackage(object, ofChart));
  return {
    ...rest,
    objects: lastOfEach(objects),
    hooks: hooks.filter((hook) => hook.hooks?.some(isRunEvent)),
    ...(rollbackHooks.length > 0 && { rollbackHooks }),
    warnings: [
      ...warnings,
      ...unusedIntegers(found),
      ...all.flatMap(describeMistypedMarks),
      ...objects.flatMap(describeArgoHook),
      ...describeShadowed(objects),
    ],
  };
}

/** Adds the objects of `spec.manifests` to a chart's render. They are patched and substituted as in a package without a chart. */
async function withOwnManifests(
  chart: Rendered,
  found: TreePackage,
  context: VariablesContext & { readonly workspace: Workspace },
): Promise<Rendered> {
  const descriptor = manifestsBesideChart(found.descriptor);
  if (descriptor === undefined) return chart;
  const own = await finish(listedObjects(found, substitutes(descriptor)), { ...found, descriptor }, context);
  const { name, namespace } = descriptor.metadata;
  const hooks = chart.hooks.map((hook) => inPackage(hook, { name, namespace, mode: "Reconcile" }));
  const rendered = byIdentity([...hooks, ...chart.objects]);
  for (const object of own.objects) {
    const other = rendered.get(identityOf(object));
    if (other !== undefined)
      throw new KeelsonError(
        "InvalidManifest",
        `${formatPlace(object.origin)}: ${object.kind} ${object.name} is also in the chart (${other.origin.file}): remove the manifest, or turn it off in the chart's values`,
      );
  }
  // A patch or an image has to match in only one of the two parts.
  const holds = (warning: string): boolean =>
    unmatchedEntries([warning]).length === 0 || [chart, own].every(({ warnings }) => warnings.includes(warning));
  const unresolved = [...new Set([chart, own].flatMap((each) => each.unresolved ?? []))].sort();
  return {
    ...chart,
    objects: [...chart.objects, ...own.objects],
    warnings: [...new Set([...chart.warnings, ...own.warnings])].filter(holds),
    ...(unresolved.length > 0 && { unresolved }),
  };
}

function unresolvedInValues(found: TreePackage): Pick<Rendered, "unresolved"> {
  const names = new Set<string>();
  if (hasVariables(found.descriptor)) chartValues(found, (name) => names.add(name));
  return names.size === 0 ? {} : { unresolved: [...names].sort() };
}

/** Rejects an object that still contains ciphertext. Keelson does not decrypt the files in a chart archive. */
function requirePlaintext({ initial, body, origin }: ManifestObject): void {
  const text = initial ?? body;
  const why = text.includes("ENC[") || mayHaveEncodedCiphertext(text) ? describeCiphertext(parseJson(text)) : undefined;
  if (why !== undefined) throw new KeelsonError("Refused", `${origin.file}: ${why}`);
}

function describeMistypedMarks({ kind, name, annotations }: ManifestObject): readonly string[] {
  return mistypedMarks({ annotations }).map(({ message }) => `${kind} ${name}: ${message}`);
}

function listedObjects(found: TreePackage, isRaw: boolean): Built {
  const paths = new Set(manifestPaths(found.descriptor.spec, found.tree));
  return { objects: [...paths].flatMap((path) => loadManifests({ ...found, isRaw }, path)) };
}

function loadManifests(
  { folder, tree, isRaw }: TreePackage & { readonly isRaw: boolean },
  path: string,
): readonly ManifestObject[] {
  const file = posix.join(folder, path);
  const {
    objects,
    problems: [problem],
  } = loadText(contentOf(tree, path), file);
  if (problem !== undefined)
    throw new KeelsonError(problem.code, `${problem.file}:${problem.line ?? 1}: ${problem.message}`);
  if (objects.length === 0)
    throw new KeelsonError("InvalidManifest", `${path} has no objects: restore it, or remove it from the list`);
  if (!isRaw) return objects;
  const interner = new Interner();
  return [...readDocuments(contentOf(tree, path))].flatMap((each) =>
    asWritten(loadDocument(each, file, interner).objects, each),
  );
}
