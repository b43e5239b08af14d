// What the state says about a package in this node's files. Does no I/O.

import type { Problem } from "../../../kubernetes/manifest/index.ts";
import { groupVersionKindOf, type ObjectRef } from "../../../kubernetes/object/index.ts";
import {
  type Addon,
  type Attempt,
  activeOf,
  type HookPhase,
  isRefreshPending,
  isTakeOver,
  owesHooks,
  pinOf,
  renderOf,
  SLOW_HOOK_MS,
  type Render as Stored,
} from "../../decide/index.ts";
import type { PackageView } from "../../desired/package-view.ts";
import { contentsOf, type SourcePackage } from "../../desired/source-packages.ts";
import { explain } from "../../explain/index.ts";
import type { SetView } from "../../situation/view.ts";
import {
  chartOfPackage,
  keptValuesOf,
  ownReleaseName,
  packageProblem,
  releaseOf,
  unreadWarnings,
} from "../../source/index.ts";
import type { HookRun, Render } from "../../state/secret-storage/index.ts";
import { eventOf } from "../../state/store/rendered.ts";
import { describeHook, hooksOf, isDeleteHook, runOf } from "../hooks/hooks.ts";
import type { PackagesPorts } from "../steps/ports.ts";
import type { StepFailure } from "../steps/steps.ts";
import { activeRender, cachedRender, renderedIn, wantedVersion } from "../steps/stored-render.ts";
import { describeProblem, type ResolvedPackage } from "./package-files.ts";
import { namespaceUidOf } from "./recreated-namespace.ts";

const EXPIRY_WARNING_MS = 30 * 86_400_000;
const ORPHANING = {
  state: "progressing",
  message: "waiting until its objects are orphaned; a pause delays that",
} as const;

/** A package of the source, with its record. */
export interface PackageFacts {
  readonly ports: PackagesPorts;
  readonly name: string;
  readonly found: ResolvedPackage;
  readonly addon: Addon | undefined;
  readonly failure: Pick<StepFailure, "kind" | "message"> | undefined;
  readonly isBeingWritten: boolean;
  /** The stored render of this node's files. */
  readonly fitting: Stored | undefined;
}

type Progress = Pick<PackageView, "state" | "message">;

/** The view of a package. */
export function viewOf({ found: written, objects }: SourcePackage, given: Omit<PackageFacts, "fitting">): PackageView {
  const facts = { ...given, fitting: fittingRender(given) };
  const { found, addon, ports, fitting } = facts;
  const stored = activeRender(addon);
  const base = { name: facts.name, folder: found.folder, problems: [] };
  if (found.kind === "valid" && found.descriptor.spec.mode === "Unmanaged") {
    const isOrphaning = addon?.hookObjects !== undefined || ports.view.itemsOf(facts.name).length > 0;
    return { ...base, hasObjects: false, ...(isOrphaning ? ORPHANING : { state: "unmanaged" }) };
  }
  const active = stored?.details;
  const next = fitting === stored ? undefined : fitting?.details;
  const view = {
    ...base,
    hasObjects: (objects?.length ?? (fitting ?? stored)?.manifests.members.size ?? 0) > 0,
    hook: startedHook(facts),
    chart: (active ?? next)?.chart,
    nextChart: (active && next?.chart) ?? (stored?.input === found.input ? undefined : chartOfPackage(found)),
    release: written.kind === "valid" && ownReleaseName(written.descriptor) ? releaseOf(written.descriptor) : undefined,
    expiresAt: active?.expiry?.at,
    expiring: expiringOf(facts),
    warnings: warningsOf(facts),
  };
  // A daemon waits for the files to stop changing. A command has waited already.
  const problems = facts.isBeingWritten && !facts.ports.isSinglePass ? [] : problemsOf(facts);
  if (problems.length === 0) return { ...view, ...progressOf(facts) };
  return { ...view, state: "failed", problems, message: describeProblem(problems[0]), failedHook: failedHook(facts) };
}

/** For a package with a problem: the hook that has caused it, if any. */
function failedHook(facts: PackageFacts): string | undefined {
  const attempt = openAttempt(facts);
  const stored = facts.fitting;
  if (attempt?.failure === undefined || stored === undefined || errorOf(facts) !== undefined) return undefined;
  return describeHook(cachedRender(stored, facts.ports.view.bodies), runOf(attempt, stored));
}

function fittingRender({ ports, name, addon, found }: Omit<PackageFacts, "fitting">): Stored | undefined {
  if (addon === undefined || found.kind !== "valid" || addon.source?.input !== found.input) return undefined;
  const { situation } = ports.view;
  if (situation.isUnchanged?.(situation, { name, addon }) === true) return activeRender(addon);
  return renderOf(addon, wantedVersion(ports.view, { name, addon })?.render ?? addon.adopted);
}

/**
 * Finds an override file or directory that must be fixed before this package is upgraded. That is an invalid file that
 * newly targets the package or one of its objects, or a directory that has not got such a file back.
 */
export function invalidOverrideOf(view: SetView, name: string): string | undefined {
  return view.source?.overrides?.invalidFileFor(() => {
    const own = view.source?.packages.filter((each) => each.name === name) ?? [];
    return [{ kind: "Addon", name }, ...contentsOf(own, renderedIn(view)).flatMap(({ objects }) => objects)];
  });
}

function isPinned({ ports, name }: PackageFacts): boolean {
  return pinOf(ports.view.situation, name) !== undefined;
}

/** The error of a step. Nothing is rendered during a pin, so another leader would not know of a render's error. */
function errorOf(facts: PackageFacts): string | undefined {
  const { kind, message } = facts.failure ?? {};
  return kind === "apis" || (kind === "render" && isPinned(facts)) ? undefined : message;
}

/** The attempt of the hook that the files still need. */
function openAttempt(facts: PackageFacts): Attempt | undefined {
  const attempt = facts.addon?.attempt;
  const render = facts.fitting;
  const isOpen =
    attempt !== undefined && attempt.render === render?.id && render.hooksDone[attempt.phase] === attempt.index;
  return isOpen && !isDeleteHook(attempt) ? attempt : undefined;
}

function problemsOf(facts: PackageFacts): readonly Problem[] {
  const { found, name, addon } = facts;
  if (found.kind === "invalid") return found.problems;
  // A failed hook no longer matters if a user has pinned a version, which runs no hooks.
  const failed =
    isPinned(facts) || addon?.settings.skipsHooks === true ? undefined : openAttempt(facts)?.failure?.message;
  const message = errorOf(facts) ?? failed;
  if (message === undefined) return [];
  // The package's files are readable, so they cannot be hiding another add-on's objects. If a hook has failed, its own are known too.
  const isRendered = facts.fitting !== undefined;
  return [
    {
      ...packageProblem(found.folder, { message }),
      ...(isRendered && { holds: false }),
      named: { kind: "Addon", name },
    },
  ];
}

/** Says only what the package knows. The reasons of the life cycle are explained by the status. */
function progressOf(facts: PackageFacts): Progress {
  const { ports, name, addon, isBeingWritten, fitting } = facts;
  const reason = ports.view.choiceOf(name)?.reason ?? { kind: "current" };
  const { stage } = explain(reason, { name });
  const isActive = fitting !== undefined && fitting === activeRender(addon);
  if (stage === "rolled-back" || stage === "waiting" || reason.kind === "refused" || (stage === "paused" && !isActive))
    return { state: "progressing" };
  const override = fitting === undefined && !isPinned(facts) ? invalidOverrideOf(ports.view, name) : undefined;
  if (override !== undefined) return { state: "progressing", message: `waiting for a fix of ${override}` };
  const { run = addon && owedHook(addon, fitting), render = cachedRender(fitting, ports.view.bodies) } =
    runningHook(facts) ?? {};
  if (run !== undefined) {
    // The stored attempt is all that is known of a hook. While the state cannot be stored, its Job may have ended long ago.
    const isStale = ports.view.error !== undefined;
    const hook = describeHook(render, run);
    return {
      state: "progressing",
      message: isStale ? `waiting until the progress of ${hook} can be stored` : `waiting for ${hook}`,
    };
  }
  if (isActive) return { state: "current" };
  return { state: "rendering", ...(isBeingWritten && { message: "waiting until its files and values stop changing" }) };
}

function owedHook(addon: Addon, render: Stored | undefined): Pick<HookRun, "event" | "done"> | undefined {
  if (render === undefined || addon.adopted !== undefined || addon.settings.skipsHooks) return undefined;
  const isDeferred = addon.settings.mode === "EnsureExists" && render.isUpgrade;
  const version = { ...activeOf(addon), render: render.id, isDeferred };
  const phase = (["pre", "post"] satisfies HookPhase[]).find((each) => owesHooks(addon, version, each));
  return phase && { event: eventOf(phase, render.isUpgrade), done: render.hooksDone[phase] };
}

function runningHook({
  addon,
  ports,
}: PackageFacts): { run: HookRun; render: Render | undefined; attempt: Attempt } | undefined {
  const attempt = addon?.attempt;
  if (addon === undefined || attempt?.status !== "running" || isTakeOver(addon, attempt)) return undefined;
  const stored = renderOf(addon, attempt.render);
  return stored && { run: runOf(attempt, stored), render: cachedRender(stored, ports.view.bodies), attempt };
}

function startedHook(facts: PackageFacts): ObjectRef | undefined {
  const { run, render } = runningHook(facts) ?? {};
  const hook = run && hooksOf(render, run.event)[run.done];
  if (hook === undefined || facts.ports.view.error !== undefined) return undefined;
  const { group, kind } = groupVersionKindOf(hook);
  return { group, kind, namespace: hook.namespace ?? render?.namespace ?? "", name: hook.name };
}

function warningsOf(facts: PackageFacts): readonly string[] {
  const { found, name, addon, failure, ports } = facts;
  const active = activeRender(addon)?.details;
  const running = runningHook(facts);
  const now = ports.clock.now();
  const warnings = [...(active?.warnings ?? []), ...unreadWarnings(found)];
  for (const object of keptValuesOf(found))
    warnings.push(
      `the optional ${object} is gone, and its last values stay: restore it, or run keelson refresh ${name}`,
    );
  const isRequested = ports.view.control.packages?.get(name)?.newPasswords === true;
  if (isRequested && addon !== undefined && isRefreshPending(ports.view.situation, { name, addon }))
    warnings.push(
      `a refresh with --new-passwords has yet to replace its generated values: to cancel that, run keelson refresh ${name} --undo`,
    );
  if (found.kind === "valid" && found.hasDueValues === true)
    warnings.push(
      `${found.formerInput === undefined ? "$patch, or a variable's quotes or CRLF, is now read as it is written" : "a targetPath of spec.valuesFrom is now applied last"}, which changes the chart's values at its next upgrade: check them, and run keelson refresh ${name}`,
    );
  if (running !== undefined && ports.view.error === undefined && now >= running.attempt.startedAt + SLOW_HOOK_MS)
    warnings.push(
      `${describeHook(running.render, running.run)} has not ended after 10 minutes: check its Pod, or get past it with hooks: Skip`,
    );
  warnings.push(...namespaceWarnings(facts));
  if (failure?.kind === "apis")
    warnings.push(`the chart could not be rendered for the cluster's new version or APIs: ${failure.message}`);
  if (active?.needsRefresh === true)
    warnings.push(`the chart renders differently for the cluster's new version or APIs: run keelson refresh ${name}`);
  const expiring = expiringOf(facts);
  if (expiring !== undefined)
    warnings.push(
      `the certificate in ${expiring.object} is valid until ${expiring.day}: replace it, or run keelson refresh ${name} if the chart generates it`,
    );
  return warnings;
}

function expiringOf({ addon, ports }: PackageFacts): PackageView["expiring"] {
  const expiry = activeRender(addon)?.details?.expiry;
  if (expiry === undefined || expiry.at - ports.clock.now() >= EXPIRY_WARNING_MS) return undefined;
  return { object: expiry.object, day: new Date(expiry.at).toISOString().slice(0, 10) };
}

function namespaceWarnings({ addon, name, ports }: PackageFacts): readonly string[] {
  const lost = addon?.lostNamespace;
  const active = activeRender(addon)?.details;
  if (addon === undefined || lost === undefined || addon.next !== undefined || active?.resetsNamespace === true)
    return [];
  if (lost.uid !== namespaceUidOf(ports, addon)) return [];
  return [
    lost.doubt === undefined
      ? `the Namespace ${active?.namespace} was recreated after the hooks had run: run keelson refresh ${name} to run the install hooks again`
      : `${lost.doubt}: restore the rest, or the next upgrade needs a confirmation`,
  ];
}
