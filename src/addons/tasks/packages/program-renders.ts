import { setTimeout } from "node:timers/promises";
import {
  byIdentity,
  type Identity,
  identityOf,
  type ManifestObject,
  missingFrom,
} from "../../../kubernetes/manifest/index.ts";
import { haveSameItems, isSecret, MASKED_ANNOTATION } from "../../../kubernetes/object/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import {
  type ChartContext,
  completing,
  differences,
  type Findings,
  findGenerated,
  firstExpiry,
  hiding,
  ifRejected,
  isOwnError,
  isSetting,
  isUntouched,
  keepsTimes,
  lookupPathOf,
  NO_FINDINGS,
  type PackageRenderSettings,
  type Probe,
  placeOf,
  placeOfField,
  type RenderClient,
  type Rendered,
  Renderer,
  searchedIn,
  withAdditions,
  withGenerated,
} from "../../render/index.ts";
import { inputPartsOf, type ValidPackage } from "../../source/index.ts";
import { hasUnknownSecrets } from "../../state/migration/index.ts";
import type { Render } from "../../state/secret-storage/index.ts";
import { detailsOf, type IdentifiedPackage, NO_SECRETS } from "../steps/inputs.ts";
import type { Renders } from "../take-over/candidate.ts";
import { type CapabilityReader, hasLostApis, withApis } from "./capabilities.ts";
import type { ComingApis } from "./coming-apis.ts";
import { blankGeneratorFiles } from "./emptied-files.ts";
import { usesHelm } from "./uses-helm.ts";

/** A leadership term, plus the objects of an earlier render, whose unchanged CRDs need not be parsed again. */
type RenderContext = Term &
  Pick<ChartContext, "previous" | "definitions" | "keepsLiveResults"> & {
    readonly discardsSame?: boolean;
    /** Collects the paths that the chart reads. */
    readonly asked?: Set<string>;
    /** The render that ran before. */
    readonly earlier?: Render | undefined;
    /** A user may have deleted a looked-up value, so that the chart generates it again. */
    readonly regenerates?: boolean;
    /** Changes what `lookup` finds. */
    readonly view?: ((client: RenderClient) => RenderClient) | undefined;
    readonly probes?: boolean;
  };

/** A render, and whether the chart called `lookup` while rendering. */
interface Attempt {
  readonly render: Render;
  readonly looksUp: boolean;
  readonly mayGenerate: boolean;
  readonly second: Rendered["second"];
  readonly probe: Probe | undefined;
  readonly hasFound: Rendered["hasFound"];
}

type Output = Pick<Render, "objects" | "hooks">;

interface ProgramOptions {
  readonly coming?: ComingApis | undefined;
  readonly onRendered?: (name: string) => void;
}

/** Renders packages with Helm or kustomize. Writes nothing. */
export class ProgramRenders {
  readonly #renderer: Renderer;
  readonly #inputs: Pick<Renderer, "render">;
  readonly #capabilities: CapabilityReader;
  readonly #coming: ComingApis | undefined;

  constructor(
    settings: PackageRenderSettings,
    capabilities: CapabilityReader,
    { coming, onRendered }: ProgramOptions = {},
  ) {
    const assumedApisOf = coming === undefined ? settings.assumedApisOf : coming.of.bind(coming);
    this.#coming = coming;
    this.#renderer = new Renderer({ ...settings, assumedApisOf }, onRendered);
    this.#inputs = settings.shared ?? this.#renderer;
    this.#capabilities = capabilities;
  }

  /**
   * For a plan: marks the fields with generated values in a stored render, by comparing it with a new one. The objects keep
   * their values and digests, because those will be applied. Marks nothing if the chart rejects the new render.
   */
  async withGeneratedFields(stored: Render, found: ValidPackage, term: Term): Promise<Render> {
    const attempt = await this.#render(found, stored.isUpgrade === true, { ...term, previous: stored.objects }).catch(
      ifRejected,
    );
    if (attempt === undefined) return stored;
    const marked = (own: Render["objects"], twins: Render["objects"]): Render["objects"] =>
      withGenerated(own, twins).map((each) =>
        each.generated ? { ...each, generated: { ...each.generated, digest: each.digest } } : each,
      );
    return {
      ...stored,
      hooks: marked(stored.hooks, attempt.render.hooks),
      objects: marked(stored.objects, attempt.render.objects),
    };
  }

  /** Masks each field of the render that depends on the package's secret values. Nothing else changes. */
  async masked(render: Render, found: IdentifiedPackage, { client, signal }: Term): Promise<Render> {
    const { isUpgrade = false } = render;
    // No value has become secret, and an upgrade of Keelson must not run Helm or kustomize.
    const isSearchOnly = hasUnknownSecrets(render);
    const masked = await this.#renderer.masked(render, found, { client, isUpgrade, isSearchOnly, signal });
    return { ...masked, secrets: found.secrets };
  }

  /** Whether a chart may check `.Capabilities` for APIs of these groups that its render has not seen. */
  mayAskFor(found: ValidPackage, groups: readonly string[], signal: AbortSignal): Promise<boolean> {
    const unseen = groups.filter((group) => this.#coming?.hasShown(found.name, group) !== true);
    return this.#renderer.mayAskFor(found, unseen, signal);
  }

  /** Updates the active render after the cluster's version or APIs have changed. Keeps all generated values. */
  async automatic(active: Render, found: IdentifiedPackage, term: Term): Promise<Render> {
    const before = active.capabilities;
    const capabilities = await this.#capabilities.read(term);
    if (before?.version === capabilities.version && !hasLostApis(before, capabilities)) {
      const groups = this.#capabilities.groupsAddedSince(before);
      const unavailable = before.unavailable.filter((group) => capabilities.unavailable.includes(group));
      // Also check the API groups that were unavailable and have recovered. `groups` lists only groups with new kinds, and
      // may miss them: during the outage, discovery may have reported their kinds from its cache.
      const recovered = before.unavailable
        .filter((group) => !unavailable.includes(group))
        .map((each) => each.replace(/\/.*/, ""));
      if (!(await this.#renderer.mayAskFor(found, [...groups, ...recovered], term.signal)))
        return { ...active, capabilities: { ...capabilities, unavailable } };
    }
    const isUpgrade = active.isUpgrade === true;
    const context = { ...term, previous: active.objects, keepsLiveResults: true };
    const { render, looksUp } = await this.#render(found, isUpgrade, { ...context, discardsSame: true });
    const changed = differences(active.objects, render.objects);
    const rendered = new Set(render.objects.map(identityOf));
    // Drop the objects whose API was removed: the API server has already deleted them.
    const isGone = (object: Render["objects"][number]): boolean =>
      !rendered.has(identityOf(object)) && this.#capabilities.lacks(object);
    const remaining = active.objects.filter((object) => !isGone(object));
    const { kept, added } = withAdditions(remaining, render.objects);
    const needsTwin = looksUp ? added.length > 0 : changed.length > 0;
    const twin = needsTwin ? await this.#again(found, isUpgrade, context) : render;
    const generated = differences(render.objects, twin.objects);
    // If the files now give other values than the active render has, those must wait for the package's next upgrade.
    const hasOtherValues =
      (found.input !== found.merged && found.descriptor.unsetValues !== undefined) || found.hasDueValues === true;
    // Two renders can have the same time or order by chance, so they do not show every generated value.
    const places = new Set(Object.keys({ ...active.passwords, ...active.computed }).map(placeOfField));
    const hasKept = active.objects.some((object) => places.has(placeOf(object, active.namespace)));
    if (changed.length > 0 && !looksUp && generated.length === 0 && !hasKept && !hasOtherValues) {
      const omits = remaining.some((each) => !rendered.has(identityOf(each)));
      const { id, hooks, succeededJobs, passwords, replacedPasswords, hasData } = active;
      return {
        ...render,
        id,
        hooks,
        succeededJobs,
        ...{ passwords, replacedPasswords, hasData },
        generated: new Set(),
        holdsRemovals: active.holdsRemovals === true || omits,
      };
    }
    const isAddable = added.every((each) => twin.objects.some(({ digest }) => digest === each.digest));
    const objects = isAddable ? [...kept, ...added] : kept;
    // Collect the changes in the new render that are not applied, to report that the chart needs `keelson refresh`. Skip
    // this if the chart calls `lookup`: its output may differ only because `lookup` finds the chart's installed objects.
    const ignored = looksUp ? [] : differences(objects, render.objects).filter((field) => !generated.includes(field));
    return {
      ...active,
      objects: haveSameItems(objects, active.objects) ? active.objects : objects,
      capabilities: render.capabilities,
      needsRefresh: !isAddable || ignored.length > 0,
      // Also hold the package's prunes if the active render may be missing objects because discovery was incomplete.
      holdsRemovals: active.holdsRemovals === true || (!isAddable && before?.unavailable.length !== 0),
    };
  }

  /** The renders of a package's current input. For a plan, their objects list the fields that have generated values. */
  rendersOf(found: IdentifiedPackage, context: RenderContext & { readonly isPlan: boolean }): Renders {
    let options: RenderContext = { ...context, asked: new Set<string>() };
    const firsts = new Map<boolean, Promise<Render>>();
    const probes = new Map<boolean, Probe | undefined>();
    const renderFirst = async (isUpgrade: boolean): Promise<Render> => {
      const run = (): Promise<Attempt> => this.#render(found, isUpgrade, { ...options, probes: true });
      const attempt = await run().catch(async (error: unknown) => {
        const view = isUpgrade && isOwnError(error) ? await this.#withNewSecrets(found, options) : undefined;
        if (view === undefined) throw error;
        options = { ...options, view };
        return run();
      });
      probes.set(isUpgrade, attempt.probe);
      return this.#withMarks(found, attempt, { ...options, isPlan: context.isPlan });
    };
    const first = (isUpgrade: boolean): Promise<Render> => {
      const render = firsts.get(isUpgrade) ?? renderFirst(isUpgrade);
      firsts.set(isUpgrade, render);
      return render;
    };
    return {
      renderer: this.#renderer,
      first,
      again: (isUpgrade) => this.#again(found, isUpgrade, options),
      // It is not known what the chart has read for a stored render.
      findings: (render) =>
        this.#findings(found, render, {
          ...(firsts.size === 0 ? context : options),
          twin: probes.get(render.isUpgrade === true),
        }),
      omitted: (render, secrets) => this.#omitted(found, { render, secrets }, options),
    };
  }

  /** Marks the objects that have generated or looked-up values, and for a plan their generated fields. */
  async #withMarks(
    found: IdentifiedPackage,
    { render, looksUp, mayGenerate, second, probe, hasFound }: Attempt,
    context: RenderContext & { readonly isPlan: boolean },
  ): Promise<Render> {
    const { isPlan, earlier } = context;
    const { isUpgrade = false } = render;
    const options = { ...context, previous: render.objects };
    const all = [...render.objects, ...render.hooks];
    // The placeholders of secret values would make their fields look generated.
    const isSame = found.secrets !== undefined && isUntouched(render, { twin: probe, earlier, secrets: found.secrets });
    const known = isSame ? [...(earlier?.generated ?? []), ...differing(render.hooks, probe ?? render)] : undefined;
    const shown = known ?? (probe && found.secrets === undefined ? differing(searchedIn(render), probe) : undefined);
    const isComparing = mayGenerate && (second !== undefined || !looksUp) && shown === undefined;
    const needsTwin = isPlan ? render.chart !== undefined : isComparing;
    const twin = needsTwin ? (second ?? (await this.#render(found, isUpgrade, options)).render) : render;
    const secrets = all.filter(isSecret);
    // With `lookup`, the chart reuses the live values, so two renders differ only if one of them has no cluster.
    const isSecondFresh = second !== undefined && hasFound === false && !isUpgrade;
    const fresh =
      looksUp && secrets.length > 0 && !isSecondFresh && shown === undefined
        ? ((await this.#withoutCluster(found, options)) ?? { objects: [], hooks: [] })
        : render;
    // The renderer has masked what depends on a looked-up Secret or on chance, so no twin is needed to find that.
    const masked = looksUp ? all.filter(isMasked).map(identityOf) : [];
    const generated = new Set([...(shown ?? []), ...differing(all, twin), ...differing(secrets, fresh), ...masked]);
    if (!isPlan) return { ...render, generated };
    return {
      ...render,
      generated,
      objects: withGenerated(render.objects, twin.objects),
      hooks: withGenerated(render.hooks, twin.hooks),
    };
  }

  /**
   * Some charts fail in an upgrade if `lookup` finds no password. For a refresh, returns a view in which it finds the values
   * of an installation in place of those that a user has deleted.
   */
  async #withNewSecrets(found: IdentifiedPackage, context: RenderContext): Promise<RenderContext["view"]> {
    const { earlier, regenerates, asked, client, previous, signal } = context;
    if (regenerates !== true || earlier === undefined) return undefined;
    const { namespace } = earlier;
    const secrets = searchedIn(earlier).filter((each) => isSecret(each) && asked?.has(lookupPathOf(each, namespace)));
    if (secrets.length === 0) return undefined;
    const options = {
      client: hiding(searchedIn(earlier).filter(isSecret), namespace, client),
      previous,
      isSearchOnly: true,
    };
    const installed = await this.#renderer.render(found, options, signal).catch(ifRejected);
    return installed && ((cluster) => completing(searchedIn(installed).filter(isSecret), namespace, cluster));
  }

  async #findings(
    found: IdentifiedPackage,
    render: Render,
    context: RenderContext & { readonly twin: Probe | undefined },
  ): Promise<Findings> {
    const { twin, asked, signal } = context;
    const { objects: previous, generated, namespace, isUpgrade = false } = render;
    const all = render.chart === undefined ? [] : searchedIn(render);
    const textOf = once(() => this.#renderer.textOf(found, signal));
    const isGenerated = (object: ManifestObject): boolean => generated?.has(identityOf(object)) === true;
    const isLookedUp = (object: ManifestObject): boolean =>
      isSetting(object) && (asked?.has(lookupPathOf(object, namespace)) ?? isGenerated(object));
    const hasTimes = async (): Promise<boolean> => {
      const files = all.filter(keepsTimes).map(({ origin }) => origin.file);
      return files.length > 0 && files.some((await textOf()).clockReaders());
    };
    const isNeeded =
      twin !== undefined ||
      all.some(isLookedUp) ||
      (all.some(isGenerated) && (await textOf()).mayGenerate) ||
      (await hasTimes()) ||
      (all.length > 0 && (await textOf()).hasRandomOrder);
    if (!isNeeded) return NO_FINDINGS;
    return findGenerated(found, render, {
      ...context,
      renderer: this.#renderer,
      isUpgrade,
      secrets: found.secrets,
      textOf,
      again: once(() => this.#again(found, isUpgrade, { ...context, previous })),
    });
  }

  async #omitted(
    found: ValidPackage,
    { render, secrets }: { readonly render: Render; readonly secrets: readonly ManifestObject[] },
    { client, signal, asked = new Set() }: RenderContext,
  ): Promise<readonly ManifestObject[]> {
    const dropped = missingFrom(render.objects, secrets);
    if (dropped.length === 0 || ![...asked].some((path) => path.includes("/secrets"))) return [];
    const { objects: previous, namespace, isUpgrade = false } = render;
    const without = (hidden: readonly ManifestObject[]): Promise<Output | undefined> => {
      const context = { client: hiding(hidden, namespace, client), isUpgrade, previous, isSearchOnly: true };
      return this.#renderer.render(found, context, signal).catch(ifRejected);
    };
    // One Secret can stand for others, but a chart may also demand one for an upgrade. A chart that fails without them needs them.
    const other = (await without(secrets)) ?? (await without(dropped));
    const rendered = new Set((other?.objects ?? dropped).map(identityOf));
    return dropped.filter((secret) => rendered.has(identityOf(secret)));
  }

  /** Renders an installation in which `lookup` finds nothing. Undefined if the chart rejects that. */
  #withoutCluster(found: ValidPackage, { signal, previous }: RenderContext): Promise<Output | undefined> {
    return this.#renderer.render(found, { previous }, signal).catch(ifRejected);
  }

  async #again(found: ValidPackage, isUpgrade: boolean, term: RenderContext): Promise<Render> {
    if (usesHelm(found) && (await this.#renderer.textOf(found, term.signal)).readsClock)
      await setTimeout(1_000 - (Date.now() % 1_000));
    return (await this.#render(found, isUpgrade, term)).render;
  }

  async #render(found: IdentifiedPackage, isUpgrade: boolean, term: RenderContext): Promise<Attempt> {
    const { signal, previous, definitions, keepsLiveResults, discardsSame, asked, earlier, view } = term;
    const raw: Term["client"]["raw"] = (method, url, options) => {
      asked?.add(url.replace(/\?.*/, ""));
      return term.client.raw(method, url, options);
    };
    const cluster = { raw, discovery: term.client.discovery };
    const client = view?.(cluster) ?? cluster;
    const settings = earlier === undefined ? [] : searchedIn(earlier).filter(isSetting);
    const probes = term.probes === true ? { settings } : undefined;
    const context = { client, isUpgrade, previous, definitions, keepsLiveResults, discardsSame, probes };
    // Read the capabilities before rendering, so that an API that appears during the render later counts as new.
    const before = usesHelm(found) ? await this.#capabilities.read(term) : undefined;
    const attempt = (): Promise<Rendered> => this.#inputs.render(found, context, signal);
    const { traits, second, probe, hasFound, ...rendered } = await attempt().catch(async (error: unknown) => {
      if (!isOwnError(error) || (await this.#coming?.showAfterFailure(found, signal)) !== true) throw error;
      return attempt();
    });
    const after = traits?.readsCluster === true ? await this.#capabilities.read(term) : undefined;
    const capabilities = before &&
      after && {
        ...withApis(before, traits?.promised ?? []),
        unavailable: [...new Set([...before.unavailable, ...after.unavailable])],
      };
    // Masked objects without a digest would count as unknown: see `hasUnknownSecrets`.
    const none = [...rendered.objects, ...rendered.hooks].some(isMasked) ? NO_SECRETS : undefined;
    const { secrets = none } = found;
    const details = {
      ...detailsOf(found),
      secrets,
      isUpgrade,
      capabilities,
      parts: inputPartsOf(found),
      ...(found.descriptor.spec.kustomize !== undefined && { blank: blankGeneratorFiles(found) }),
    };
    return {
      render: { ...rendered, ...details, expiry: firstExpiry(rendered.objects) },
      looksUp: traits?.looksUp === true,
      mayGenerate: traits?.mayGenerate === true,
      second,
      probe,
      hasFound,
    };
  }
}

function once<T>(make: () => Promise<T>): () => Promise<T> {
  let result: Promise<T> | undefined;
  return () => {
    result ??= make();
    return result;
  };
}

/** The identities of the objects that have other content in another render. */
function differing(objects: readonly ManifestObject[], twin: Output): readonly Identity[] {
  const others = [...twin.objects, ...twin.hooks];
  const bodies = new Set(others.map(({ body }) => body));
  const byName = byIdentity(others);
  // The bodies also differ if only one of the two renders has masks.
  const isEqual = (object: ManifestObject): boolean => {
    const other = byName.get(identityOf(object));
    return bodies.has(object.body) || (other !== undefined && differences([object], [other]).length === 0);
  };
  return objects.filter((object) => !isEqual(object)).map(identityOf);
}

function isMasked({ annotations }: ManifestObject): boolean {
  return MASKED_ANNOTATION in annotations;
}
