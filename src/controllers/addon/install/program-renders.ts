import { randomUUID } from "node:crypto";
import { setTimeout } from "node:timers/promises";
import { isKeelsonError } from "../../../errors/index.ts";
import type { PackageRecord, Render, Revision } from "../../../history/index.ts";
import type { ManifestObject } from "../../../manifest/index.ts";
import { digestOf, haveSameItems, MASKED_ANNOTATION } from "../../../object/index.ts";
import {
  differences,
  firstExpiry,
  type Rendered,
  Renderer,
  type RenderSettings,
  withAdditions,
  withGenerated,
} from "../../../render/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { inputPartsOf, type ValidPackage } from "../../../source/index.ts";
import { type CapabilityReader, hasLostApis, withApis } from "./capabilities.ts";
import { blankGeneratorFiles, rejectEmptiedFiles, rejectEmptiedGenerators } from "./emptied-files.ts";
import type { HelmRelease } from "./helm-release.ts";
import { chartObjectsIn } from "./kept-versions.ts";
import { identityOf } from "./object-identity.ts";
import { generatedSecrets, hasClaimTemplates, mayHavePasswords } from "./passwords.ts";
import { withLiveHookValues, withStoredValues } from "./rebuilt-render.ts";
import { type AliasedPackage, detailsOf } from "./record-sync.ts";
import { latestOf, withRender } from "./records.ts";
import { type Renders, returnToAdopted, type TakeOverContext, takeOver, upgradeReasons } from "./take-over.ts";
import type { DryRunContext } from "./take-over-dry-run.ts";
import { locateHook, mapInParallel } from "./take-over-managers.ts";

const NO_SECRETS = digestOf([]);

/** Options for rendering a package after a user has changed it. */
interface ChangeOptions extends Omit<TakeOverContext, "renders"> {
  /** True when rendering for `keelson plan`. The chart is then rendered twice, to find the fields with generated values. */
  readonly isPlan: boolean;
  /** True if a stored revision runs instead of the record's active render. */
  readonly isRolledBack?: boolean;
}

/** A leadership term, plus the objects of an earlier render, whose unchanged CRDs need not be parsed again. */
type RenderContext = Term & { readonly previous?: Render["objects"] | undefined };

/** A render, and whether the chart called `lookup` while rendering. */
interface Attempt {
  readonly render: Render;
  readonly looksUp: boolean;
  readonly second: Rendered["second"];
}

/** A render that was rebuilt from a revision. */
export interface Rebuilt {
  readonly render: Render;
  /** A hook has a generated value that none of the revision's objects provides, such as the hash of a password. */
  readonly hasNewHookValues: boolean;
}

/** Computes a package's new record by running Helm or kustomize. Writes nothing. */
export class ProgramRenders {
  readonly #renderer: Renderer;
  readonly #capabilities: CapabilityReader;

  constructor(settings: RenderSettings, capabilities: CapabilityReader) {
    this.#renderer = new Renderer(settings);
    this.#capabilities = capabilities;
  }

  /**
   * Returns the updated package record after the package's files have changed, or a user has run `keelson refresh`.
   */
  async change(record: PackageRecord, found: ValidPackage, options: ChangeOptions): Promise<PackageRecord> {
    const { metadata, spec } = found.descriptor;
    const latest = latestOf(record);
    const renders = this.#rendersOf(found, { ...options, previous: latest?.objects });
    if (spec.chart !== undefined && (latest?.chart === undefined || latest.namespace !== metadata.namespace)) {
      const taken = await takeOver(record, found, { ...options, renders });
      if (taken !== undefined) return taken;
    }
    if (record.active !== undefined) rejectEmptiedFiles(record.active, found);
    // Skip this check during a rollback. It compares the files with `active`, but the cluster runs another version. The user
    // may have reverted the files to that version, and an empty generator file may be correct there.
    if (record.active !== undefined && options.isRolledBack !== true) rejectEmptiedGenerators(record.active, found);
    const fresh = await renders.first(record.isInstalled);
    const render = record.isInstalled ? fresh : await withLeftoverHooks(fresh, renders, options);
    const { active, owesHooks, isInstalled } = record;
    const isSame =
      isInstalled &&
      active !== undefined &&
      differences([...active.objects, ...active.hooks], [...render.objects, ...render.hooks]).length === 0;
    if (!isSame || owesHooks === true || active.owesUpgrade === true) return withRender(record, render, randomUUID());
    // The objects are unchanged, so keep the active render's id: a new id would run the package's Jobs again. The computed
    // id could differ, because masking more values as secret changes it.
    return { ...record, active: { ...render, id: active.id } };
  }

  /** Lists why the take-over of a Helm release by this package would be an upgrade. Overrides are not applied. */
  upgradeReasons(release: HelmRelease, found: ValidPackage, term: Term): Promise<readonly string[]> {
    const renders = this.#rendersOf(found, { ...term, isPlan: false });
    return upgradeReasons(release, found, { ...term, renders, accepted: undefined, overridden: (objects) => objects });
  }

  /**
   * Rebuilds the render of the running revision, by rendering the chart again and copying the generated values from the
   * revision. This is needed if the files match the revision, but the record no longer has its render.
   *
   * `same-files` means that only the files are known to match, and the chart's values may have changed. The result is then
   * undefined unless the rebuilt objects equal the revision's.
   *
   * `isInstalling` means that the render's install hooks will run.
   */
  async fromRevision(
    revision: Revision,
    found: AliasedPackage,
    context: DryRunContext & { readonly isInstalling?: boolean },
    input: "same" | "same-files",
  ): Promise<Rebuilt | undefined> {
    const stored = chartObjectsIn(revision, found.name);
    const renders = this.#rendersOf(found, { ...context, isPlan: false });
    const isInstalling = context.isInstalling === true;
    const rebuilt = async (isUpgrade: boolean): Promise<Rebuilt> => {
      const [render, twin] = [await renders.first(isUpgrade), await this.#again(found, isUpgrade, context)];
      const { objects, hooks } = withStoredValues(render, twin, stored);
      // Keep the revision's render id even if the new objects differ, so that the record recognizes the running version.
      const id = revision.renders?.[found.name];
      return {
        render: {
          ...render,
          id,
          objects,
          hooks,
          expiry: firstExpiry(objects),
          secrets: found.secrets === undefined ? render.secrets : undefined,
        },
        hasNewHookValues: differences(hooks, withStoredValues(twin, render, stored).hooks).length > 0,
      };
    };
    // Try both an upgrade and an installation, and keep the closer render: the revision does not record which one it was.
    const distance = ({ render }: Rebuilt): number => differences(stored, context.overridden(render.objects)).length;
    const first = await rebuilt(!isInstalling);
    const second = distance(first) === 0 ? first : await rebuilt(isInstalling);
    const closer = distance(second) < distance(first) ? second : first;
    return input === "same" || distance(closer) === 0 ? closer : undefined;
  }

  /**
   * For a plan: marks the fields with generated values in an upgrade that is stored but not finished. Finds them by
   * comparing the stored render with a new one. The objects keep their stored values and digests, because those will be
   * applied. Marks nothing if the new render fails.
   */
  async withGeneratedFields(record: PackageRecord, found: ValidPackage, term: Term): Promise<PackageRecord> {
    const stored = latestOf(record);
    const attempt =
      stored &&
      (await this.#render(found, stored.isUpgrade === true, { ...term, previous: stored.objects }).catch(
        ignoreFailedRender,
      ));
    if (stored === undefined || attempt === undefined) return record;
    const marked = (own: Render["objects"], twins: Render["objects"]): Render["objects"] =>
      withGenerated(own, twins).map((each) =>
        each.generated ? { ...each, generated: { ...each.generated, digest: each.digest } } : each,
      );
    const hooks = marked(stored.hooks, attempt.render.hooks);
    return record.next === undefined
      ? { ...record, active: { ...stored, hooks } }
      : { ...record, next: { ...stored, hooks, objects: marked(stored.objects, attempt.render.objects) } };
  }

  /** See {@link returnToAdopted}. */
  asAdopted(ran: Render, found: ValidPackage, context: DryRunContext): Promise<Render | undefined> {
    const renders = this.#rendersOf(found, { ...context, isPlan: false, previous: ran.objects });
    return returnToAdopted(ran, found, { ...context, renders });
  }

  /** Masks each field of the render that depends on the package's secret values. Nothing else changes. */
  async masked(render: Render, found: AliasedPackage, { client, signal }: Term): Promise<Render> {
    const { secrets, objects, hooks, isUpgrade = false } = render;
    // A render with masked objects but no `secrets` digest is from an earlier Keelson release. Upgrading Keelson must not
    // run Helm or kustomize. So do not render it again, and only search its objects for the secret values.
    const isSearchOnly = secrets === undefined && [...objects, ...hooks].some(isMasked);
    const masked = await this.#renderer.masked(render, found, { client, isUpgrade, isSearchOnly, signal });
    return { ...masked, secrets: found.secrets };
  }

  /** Whether a chart may check `.Capabilities` for APIs of these groups. */
  mayAskFor(found: ValidPackage, groups: readonly string[], signal: AbortSignal): Promise<boolean> {
    return this.#renderer.mayAskFor(found, groups, signal);
  }

  /** Updates the active render after the cluster's version or APIs have changed. Keeps all generated values. */
  async automatic(active: Render, found: AliasedPackage, term: Term): Promise<Render> {
    const [before, capabilities] = [active.capabilities, await this.#capabilities.read(term)];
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
    const context = { ...term, previous: active.objects };
    const { render, looksUp } = await this.#render(found, isUpgrade, context);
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
    // Earlier Keelson releases computed some values differently: they dropped nulls in overrides, and applied `targetPath`
    // in list order. If that affects this package, do not switch to the new render. The corrected values must wait for the
    // package's next upgrade.
    const hasOtherValues =
      (found.aliasOf !== undefined && found.descriptor.unsetValues !== undefined) || found.dueMerged !== undefined;
    if (changed.length > 0 && !looksUp && generated.length === 0 && !hasOtherValues) {
      const omits = remaining.some((each) => !rendered.has(identityOf(each)));
      const { id, hooks, owesUpgrade } = active;
      return { ...render, id, hooks, owesUpgrade, holdsRemovals: active.holdsRemovals === true || omits };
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

  #rendersOf(found: ValidPackage, options: Pick<ChangeOptions, "isPlan"> & RenderContext): Renders {
    const firsts = new Map<boolean, Promise<Render>>();
    const renderFirst = async (isUpgrade: boolean): Promise<Render> => {
      const { render, looksUp, second } = await this.#render(found, isUpgrade, options);
      const hasPasswords = mayHavePasswords(render);
      const needsTwin = options.isPlan ? render.chart !== undefined : hasPasswords && !looksUp;
      const twin = needsTwin
        ? (second ?? (await this.#render(found, isUpgrade, { ...options, previous: render.objects })).render)
        : undefined;
      // Find the generated Secrets by comparing with a second render. If the chart calls `lookup`, run the second render
      // without cluster access. Otherwise the chart would reuse the live values, and the two renders would not differ.
      const fresh = hasPasswords ? (looksUp ? await this.#withoutCluster(found, options) : twin) : undefined;
      return {
        ...render,
        ...(fresh && { generatedSecrets: generatedSecrets(render, fresh) }),
        ...(options.isPlan &&
          twin && {
            objects: withGenerated(render.objects, twin.objects),
            hooks: withGenerated(render.hooks, twin.hooks),
          }),
      };
    };
    const first = (isUpgrade: boolean): Promise<Render> => {
      const render = firsts.get(isUpgrade) ?? renderFirst(isUpgrade);
      firsts.set(isUpgrade, render);
      return render;
    };
    return { renderer: this.#renderer, first, again: (isUpgrade) => this.#again(found, isUpgrade, options) };
  }

  /** Renders an installation in which `lookup` finds nothing. Undefined if that render fails. */
  #withoutCluster(found: ValidPackage, { signal }: Term): Promise<Pick<Render, "objects" | "hooks"> | undefined> {
    return this.#renderer.render(found, {}, signal).catch(ignoreFailedRender);
  }

  async #again(found: ValidPackage, isUpgrade: boolean, term: RenderContext): Promise<Render> {
    await setTimeout(1_000 - (Date.now() % 1_000));
    return (await this.#render(found, isUpgrade, term)).render;
  }

  async #render(found: AliasedPackage, isUpgrade: boolean, term: RenderContext): Promise<Attempt> {
    const { client, signal, previous } = term;
    // Read the capabilities before rendering, so that an API that appears during the render later counts as new.
    const before = found.descriptor.spec.chart === undefined ? undefined : await this.#capabilities.read(term);
    const { traits, second, ...rendered } = await this.#renderer.render(found, { client, isUpgrade, previous }, signal);
    const after = traits?.readsCluster === true ? await this.#capabilities.read(term) : undefined;
    const capabilities = before &&
      after && {
        ...withApis(before, traits?.promised ?? []),
        unavailable: [...new Set([...before.unavailable, ...after.unavailable])],
      };
    // Masked objects without a digest would look like an earlier release's render: see `masked`.
    const none = [...rendered.objects, ...rendered.hooks].some(isMasked) ? NO_SECRETS : undefined;
    const { secrets = none, dueMerged: merged = found.merged } = found;
    const details = {
      ...detailsOf({ ...found, merged }),
      secrets,
      isUpgrade,
      capabilities,
      parts: inputPartsOf(found),
      ...(found.descriptor.spec.kustomize !== undefined && { blank: blankGeneratorFiles(found) }),
    };
    return {
      render: { ...rendered, ...details, expiry: firstExpiry(rendered.objects) },
      looksUp: traits?.looksUp === true,
      second,
    };
  }
}

/**
 * Keeps the generated values of the Secret hooks that an earlier installation has left. An uninstall leaves those of a chart
 * with claim templates, because Keelson does not see its volumes. A hook that every upgrade replaces has no lasting password.
 */
async function withLeftoverHooks(render: Render, renders: Renders, term: Term): Promise<Render> {
  const secrets = (hasClaimTemplates(render) ? render.hooks : []).filter(
    ({ kind, hooks = [] }) => kind === "Secret" && !hooks.some((event) => event.endsWith("-upgrade")),
  );
  const located = await mapInParallel(secrets, (hook) => locateHook(hook, render, term));
  const left = new Map(located.flatMap(({ object, live }) => (live === undefined ? [] : [[object, live] as const])));
  return left.size === 0 ? render : { ...render, hooks: withLiveHookValues(render, await renders.again(false), left) };
}

/** A `catch` handler for a render that may fail. Rethrows an abort, and any error that indicates a bug. */
function ignoreFailedRender(error: unknown): undefined {
  if (!isKeelsonError(error) || error.code === "Aborted") throw error;
}

function isMasked({ annotations }: ManifestObject): boolean {
  return MASKED_ANNOTATION in annotations;
}
