// What a plan shows about a chart besides its objects. Does no I/O.

import { identityOf, type ManifestObject, missingFrom, treeOf } from "../../../kubernetes/manifest/index.ts";
import { type Digest, digestOf, equalJson, formatPath } from "../../../kubernetes/object/index.ts";
import {
  type Addon,
  type HookPhase,
  pinOf,
  renderOf,
  type Render as Stored,
  tasksOf,
  wantedOf,
} from "../../decide/index.ts";
import { type ChartVersion, pemsIn, type Renewal, renewalAmong, textsOf } from "../../render/index.ts";
import { type FoundPackage, inputPartsOf, type ValueChange, valueChanges, valueLeaves } from "../../source/index.ts";
import type { Render } from "../../state/secret-storage/index.ts";
import { eventOf } from "../../state/store/rendered.ts";
import { hookNames, hooksOf, jobOf } from "../hooks/hooks.ts";
import type { IdentifiedPackage } from "../steps/inputs.ts";
import type { PackagesPorts } from "../steps/ports.ts";
import { activeRender, cachedRender, lastRender, openRender } from "../steps/stored-render.ts";
import { type HookChange, hookChanges } from "./hook-changes.ts";
import type { ResolvedPackage } from "./package-files.ts";
import type { Preview } from "./render-steps.ts";
import { versionStep } from "./version-step.ts";

/** The steps that reconciling a chart would run, apart from applying its objects. */
export interface PackagePlan {
  readonly name: string;
  /** `migrate` takes over an installed chart: either its Helm release, or its objects if there is no release. */
  readonly action: "install" | "upgrade" | "migrate" | "uninstall";
  readonly chart: ChartVersion;
  /** The digest of the chart's files and values. */
  readonly input?: Digest;
  readonly from?: ChartVersion;
  /** Set if the chart's version goes down, or leaves out a minor version. */
  readonly versionStep?: "downgrade" | "skips-minor";
  /** The keys whose values change. Absent if no value changes, or if an older Keelson release stored the active render. */
  readonly values?: readonly ValueChange[];
  /** Set if the chart, patches and images are unchanged, so that only values can differ. */
  readonly isOnlyValues?: true;
  /** The hooks that would run, in order: `pre-upgrade Job migrate`. */
  readonly hooks: readonly string[];
  /** The hooks that differ, also those that run only later, such as delete hooks. Absent if there are none. */
  readonly hookChanges?: readonly HookChange[];
  /** The fields that get new generated values: `Secret db: data.password`. */
  readonly generated: readonly string[];
  /** The fields in `generated` whose current value is replaced. Absent if there are none. */
  readonly replaced?: readonly string[];
  /** The certificates among them that are renewed for a cause of their own. Their CAs and keys follow. Absent if there are none. */
  readonly renewed?: readonly { readonly object: string; readonly cause: Renewal }[];
  /**
   * The objects that are pruned after the upgrade, such as `Deployment web`. Omits those that already have a prune step in
   * the plan. An object has no such step if the package is paused, or if the object is not taken over yet.
   */
  readonly dropped?: readonly string[];
  /** Set if the render, the check or a hook has failed. The plan then lacks the changes that would follow. */
  readonly failed?: true;
  /** Set if the add-on is paused: the plan runs only after the pause ends. */
  readonly paused?: true;
}

/** A package during a plan. */
export interface Planned {
  readonly ports: PackagesPorts;
  readonly name: string;
  readonly found: ResolvedPackage | undefined;
  readonly preview: Preview | undefined;
  readonly hasFailed: boolean;
}

/** A render that has yet to be installed, with the hooks that have run. */
interface Pending {
  readonly render: Render;
  readonly isUpgrade: boolean;
  /** Undefined if no hook runs. */
  readonly done: Readonly<Partial<Record<HookPhase, number>>> | undefined;
  /** What another tool has installed, if the package takes that over. */
  readonly adopted: Render | undefined;
}

/** The plan for one package. Undefined if the package is not a chart, or has nothing to do. */
export function planOf(planned: Planned): PackagePlan | undefined {
  const { ports, name, found } = planned;
  const { situation, control } = ports.view;
  const before = ports.stored().addons.get(name);
  const addon = situation.state.addons.get(name);
  // No hook runs while the package is pinned.
  if (addon === undefined || pinOf(situation, name) !== undefined || found?.kind === "invalid") return undefined;
  const pending =
    found === undefined ? pendingUninstall(planned, before, addon) : pendingChange(planned, before, addon);
  if (pending?.render.chart === undefined) return undefined;
  const { render, isUpgrade, done } = pending;
  const isRefused = ["refused", "override-lost"].includes(ports.view.choiceOf(name)?.reason.kind ?? "");
  const isSkipped =
    isRefused ||
    addon.settings.skipsHooks ||
    (found !== undefined && isUpgrade && addon.settings.mode === "EnsureExists");
  const phases: readonly HookPhase[] = found === undefined ? ["pre-delete", "post-delete"] : ["pre", "post"];
  const owed =
    isSkipped || done === undefined
      ? []
      : phases.map((phase) => [eventOf(phase, isUpgrade), done[phase] ?? 0] as const);
  const job = before?.attempt && jobOf(before.attempt, ports.clock.now(), control.packages?.get(name)?.retry);
  const isBackingOff = job?.status === "failed" && planned.preview === undefined && !isSkipped;
  const hooks = owed.flatMap(([event, count]) => hooksOf(render, event).slice(count));
  return {
    name,
    chart: pending.render.chart,
    ...(found === undefined ? { action: "uninstall", generated: [] } : changeOf(pending, hooks, { ...planned, found })),
    ...((planned.hasFailed || isBackingOff || isRefused) && { failed: true }),
    ...(ports.engine.isAddonPaused(name) && { paused: true }),
    hooks: owed.flatMap(([event, count]) => hookNames(render, [event]).slice(count)),
  };
}

/** The objects that a previewed upgrade drops once the package's pause has ended. */
export function droppedAfterPause({ ports, name, preview }: Planned): readonly ManifestObject[] {
  const render = preview?.outcomes.at(-1)?.render;
  const { view } = ports;
  if (render === undefined || !ports.engine.isAddonPaused(name)) return [];
  return missingFrom(render.objects, cachedRender(activeRender(ports.stored().addons.get(name)), view.bodies)?.objects);
}

function owes({ hooks, hooksDone }: Stored, phases: readonly HookPhase[]): boolean {
  return phases.some((phase) => hooksDone[phase] < hooks[phase]);
}

/** An uninstall is pending once a user has confirmed it. */
function pendingUninstall({ ports, name }: Planned, before: Addon | undefined, addon: Addon): Pending | undefined {
  const stored = lastRender(before);
  const render = cachedRender(stored, ports.view.bodies);
  if (
    stored === undefined ||
    render === undefined ||
    addon.settings.skipsHooks ||
    !owes(stored, ["pre-delete", "post-delete"])
  )
    return undefined;
  const hasBegun =
    addon.isUninstalled === true ||
    addon.attempt?.phase === "pre-delete" ||
    lastRender(addon)?.hooksDone["pre-delete"] !== 0 ||
    tasksOf(ports.view.situation, [name]).length > 0;
  return hasBegun ? { render, isUpgrade: false, done: stored.hooksDone, adopted: undefined } : undefined;
}

function pendingChange(
  { ports: { view }, name, preview }: Planned,
  before: Addon | undefined,
  addon: Addon,
): Pending | undefined {
  const first = preview?.outcomes[0];
  const last = preview?.outcomes.at(-1);
  if (last !== undefined) {
    const done = last.hasRun === true || last.isAdopted === true ? undefined : {};
    return {
      render: last.render,
      isUpgrade: last.isUpgrade,
      done,
      adopted: first?.isAdopted === true ? first.render : undefined,
    };
  }
  if (before === undefined || view.choiceOf(name)?.reason.kind === "rejected") return undefined;
  const wanted = wantedOf(view.situation, { name, addon });
  const stored = renderOf(before, wanted?.render ?? before.adopted);
  const adopted = renderOf(before, before.adopted);
  const render = openRender(stored, view.bodies);
  if (stored === undefined || render === undefined) return undefined;
  if (stored.id !== before.next && (wanted?.isDeferred === true || !owes(stored, ["pre", "post"]))) return undefined;
  return {
    render,
    isUpgrade: stored.isUpgrade,
    done: stored === adopted ? undefined : stored.hooksDone,
    adopted: openRender(adopted, view.bodies),
  };
}

/** What an installation, an upgrade or a take-over changes. `hooks` are those that will run. */
function changeOf(
  { render, isUpgrade, adopted }: Pending,
  hooks: readonly ManifestObject[],
  { ports, name, found }: Planned & { readonly found: IdentifiedPackage },
): Omit<PackagePlan, "name" | "chart" | "hooks"> {
  const { view } = ports;
  const stored = ports.stored().addons.get(name);
  const before =
    adopted ?? (stored?.isUninstalled === true ? undefined : cachedRender(lastRender(stored), view.bodies));
  // Running a hook replaces its object.
  const written = [...render.objects, ...new Set(hooks.filter(({ kind }) => kind === "Secret"))];
  const isWritten = found.descriptor.spec.mode !== "EnsureExists";
  // A stored render does not say which of its generated fields it has kept.
  const isNew = (object: ManifestObject, field: string): boolean => {
    const earlier = valuesAt(counterpartIn(before, object), field);
    return earlier.length === 0 || !equalJson(earlier, valuesAt(object, field));
  };
  const replaced = generatedIn(
    written,
    (object, field) => isWritten && valuesAt(counterpartIn(before, object), field).length > 0 && isNew(object, field),
  );
  const renewed = isWritten ? written.flatMap((object) => renewalIn(object, before)) : [];
  const dropped =
    adopted !== undefined || ports.engine.isAddonPaused(name) ? missingFrom(render.objects, before?.objects) : [];
  const step = render.chart && versionStep(before?.chart, render.chart);
  const ran = stored?.settings.skipsHooks === true ? before && { ...before, hooks: [] } : before;
  const others =
    render.hooks.length === 0 ? [] : Array.from(ports.engine.desired.objects.values(), ({ manifest }) => manifest);
  const changes = found.descriptor.spec.hooks === "Skip" ? [] : hookChanges(ran, render, others);
  const action = isUpgrade ? "upgrade" : "install";
  return {
    action: adopted === undefined ? action : "migrate",
    input: digestOf(["input", found.merged ?? found.input]),
    ...(before?.chart && { from: before.chart }),
    ...(step !== undefined && { versionStep: step }),
    ...(changes.length > 0 && { hookChanges: changes }),
    ...changesOfValues(before, found),
    generated: generatedIn(written, isNew),
    ...(replaced.length > 0 && { replaced }),
    ...(renewed.length > 0 && { renewed }),
    ...(dropped.length > 0 && { dropped: dropped.map(({ kind, name }) => `${kind} ${name}`) }),
  };
}

function renewalIn(object: ManifestObject, before: Render | undefined): NonNullable<PackagePlan["renewed"]> {
  const earlier = object.generated && counterpartIn(before, object);
  if (earlier === undefined) return [];
  const texts = textsOf([earlier], "");
  const [cause] = [...textsOf([object], "")].flatMap(
    ([id, text]) => renewalAmong(pemsIn(texts.get(id) ?? ""), pemsIn(text)) ?? [],
  );
  return cause === undefined ? [] : [{ object: `${object.kind} ${object.name}`, cause }];
}

function generatedIn(
  objects: Render["objects"],
  isMeant: (object: ManifestObject, field: string) => boolean,
): string[] {
  return objects.flatMap((object) =>
    (object.generated?.fields ?? []).flatMap((field) =>
      isMeant(object, field) ? `${object.kind} ${object.name}: ${field}` : [],
    ),
  );
}

function counterpartIn(render: Render | undefined, object: ManifestObject): ManifestObject | undefined {
  return [...(render?.objects ?? []), ...(render?.hooks ?? [])].find((each) => identityOf(each) === identityOf(object));
}

/** The values in a field of an object; none if it lacks that field. A list counts as one field. */
function valuesAt(object: ManifestObject | undefined, field: string): readonly unknown[] {
  return (object === undefined ? [] : valueLeaves(treeOf(object))).flatMap(({ keys, value }) => {
    const path = formatPath(keys);
    return field === path || field.startsWith(`${path}[`) ? [value] : [];
  });
}

function changesOfValues(
  before: Render | undefined,
  found: FoundPackage,
): Pick<PackagePlan, "values" | "isOnlyValues"> {
  const parts = before?.parts && found.kind === "valid" ? inputPartsOf(found) : undefined;
  if (before?.parts === undefined || parts === undefined) return {};
  const values = valueChanges(before.parts, parts);
  return values.length === 0 ? {} : { values, ...(parts.rest === before.parts.rest && { isOnlyValues: true }) };
}
