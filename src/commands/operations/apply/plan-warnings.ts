import {
  activeOf,
  blockedIn,
  changesNodes,
  type SetParts,
  stagedMembers,
  stagesOf,
  trialMsOf,
  withCommands,
} from "../../../addons/index.ts";
import { isAllMaskedWarning } from "../../../addons/render/index.ts";
import { formatDuration } from "../../../base/async/index.ts";
import { isFromCrds, treeOf } from "../../../kubernetes/manifest/index.ts";
import { describeRef, parseRefKey, pathOf, refKey } from "../../../kubernetes/object/index.ts";
import { describeIdleTag } from "../add/oci-tag.ts";
import type { PlanReport, StepReport } from "../reports.ts";

type Warnings = NonNullable<PlanReport["warnings"]>;

/**
 * Collects the warnings for a plan. They are about:
 * - trials on one node, and upgrades that automatic rollback would not protect;
 * - versions that were rolled back before, or wait for a reason such as a conflict with another add-on, and so are not applied;
 * - other managers of the objects, Helm releases and installers that have returned, and autoscalers that cannot be read;
 * - stuck StatefulSet Pods;
 * - objects that a paused kustomization drops, or that come from a paused add-on;
 * - hook objects of removed charts;
 * - add-ons whose changes are all masked;
 * - OCI tags that name another version than their digest;
 * - charts that may render more objects once this plan has added an API, such as a CRD.
 */
export async function planWarnings(
  parts: SetParts,
  steps: readonly StepReport[],
  { signal, isReview }: { readonly signal: AbortSignal; readonly isReview: boolean },
): Promise<Warnings> {
  const { health, keeper } = parts;
  const upgraded = new Set(
    steps.flatMap(({ action, addon, adopts }) => (action === "apply" && adopts !== true ? (addon ?? []) : [])),
  );
  const restarted = new Set(steps.filter(({ restarts }) => restarts).map(({ object }) => refKey(object)));
  const unprotected = await Promise.all(
    [...upgraded].map(async (addon) =>
      (await health.previewUpgrade(addon, keeper.stored)).map((message) => ({ addon, message })),
    ),
  );
  const stuck = await health.previewStuckPods(({ key }) => restarted.has(key));
  const managed = await parts.packages.managers.read(signal);
  const names = parts.packages.views.map(({ name }) => name);
  return [
    ...[...managed, ...parts.engine.warnings()].map(([addon, message]) => ({ addon, message })),
    ...ofTrials(parts, isReview),
    ...unprotected.flat(),
    ...ofWaitingVersions(parts),
    ...ofRejectedVersions(parts),
    ...stuck.map(([addon, message]) => ({ addon, message })),
    ...ofPausedDrops(parts, names),
    ...ofPausedOwners(parts, steps),
    ...ofRemovedCharts(parts),
    ...ofMaskedAddons(parts, steps),
    ...ofOtherTags(parts, names),
    // A review renders those charts.
    ...(isReview ? [] : await ofNewApis(parts, { names, steps }, signal)),
  ];
}

/** A review has no Pods, and assumes that the cluster has some. */
function ofTrials({ view, keeper }: SetParts, isReview: boolean): Warnings {
  const { situation } = view;
  const cluster = isReview
    ? { ...situation.cluster, trialOutlookOf: () => ({ kind: "possible" }) as const }
    : situation.cluster;
  return [...view.state.addons].flatMap(([name, addon]) => {
    if (addon.history.at(-1)?.restores !== undefined || keeper.stored.addons.get(name) === addon) return [];
    const claim = { name, addon, version: activeOf(addon), cause: "files" } as const;
    return [...stagedMembers({ ...situation, cluster, state: keeper.stored }, claim)].flatMap(([key, member]) => {
      const manifest = view.bodies.get(member);
      const time = manifest && formatDuration(trialMsOf(manifest, addon.settings));
      const message = `${describeRef(parseRefKey(key))} gets a trial: its new Pod must run on one node for ${time} before the other nodes get it. Until then, its strategy is OnDelete`;
      const limit = changesNodes(view.bodies.get(keeper.stored.inventory.get(key)?.member), manifest)
        ? ". A trial cannot hold back the change of its node selector, affinity or tolerations: each node that no longer matches loses its Pod at once"
        : "";
      const declared = view.bodies.get(claim.version.manifests.members.get(key));
      const maxSurge = pathOf(declared && treeOf(declared), "spec", "updateStrategy", "rollingUpdate", "maxSurge");
      const gap =
        Number.parseInt(String(maxSurge), 10) > 0
          ? ". Despite maxSurge, that node loses its Pod before the new one starts"
          : "";
      return { addon: name, message: message + gap + limit };
    });
  });
}

function ofOtherTags({ packages, view }: SetParts, names: readonly string[]): Warnings {
  return names.flatMap((addon) => {
    const found = packages.foundOf(addon);
    if (found?.kind !== "valid") return [];
    const render = view.state.addons.get(addon)?.renders.findLast(({ input }) => input === found.input);
    const message = describeIdleTag(found.descriptor.spec.chart, render?.details?.chart?.version);
    return message === undefined ? [] : { addon, message };
  });
}

/** A field is masked if either of its versions says so. The running version's render can therefore be the cause too. */
function ofMaskedAddons({ view, keeper }: SetParts, steps: readonly StepReport[]): Warnings {
  const changed = new Set(steps.flatMap(({ addon, diff }) => (diff.length > 0 ? (addon ?? []) : [])));
  return [...changed].flatMap((addon) => {
    const [planned, running] = [view.state, keeper.stored].map(({ addons }) => {
      const { renders = [], history = [], next } = addons.get(addon) ?? {};
      const ids = [next, history.at(-1)?.version.render];
      const render = renders.findLast(({ id }) => ids.includes(id));
      return render?.details?.warnings?.find(isAllMaskedWarning);
    });
    const message = planned ?? (running && `in its running version, ${running}`);
    return message === undefined ? [] : { addon, message };
  });
}

function ofWaitingVersions(parts: SetParts): Warnings {
  return blockedIn(stagesOf(parts)).map(([addon, { title, detail = title, next }]) => {
    // The plan lists the rejected objects as problems.
    const isRefused = parts.view.choiceOf(addon)?.reason.kind === "refused";
    const text = isRefused
      ? "its upgrade would be refused: none of it is applied, and no hook runs"
      : `it is not applied: ${detail}`;
    return {
      addon,
      message: withCommands(
        text,
        next.filter(({ args }) => args[0] !== "plan"),
      ),
    };
  });
}

function ofRejectedVersions({ view, keeper }: SetParts): Warnings {
  return [...view.state.addons].flatMap(([addon, { source }]) => {
    const isNew = keeper.stored.addons.get(addon)?.source?.digest !== source?.digest;
    const message = `this version was rolled back before, so it is not applied: run keelson resume ${addon} to allow it`;
    return isNew && view.choiceOf(addon)?.reason.kind === "rejected" ? { addon, message } : [];
  });
}

function ofPausedDrops({ packages }: SetParts, names: readonly string[]): Warnings {
  return names.flatMap((addon) =>
    packages.droppedBy(addon).map(({ kind, name }) => ({
      addon,
      message: `when its pause ends, it drops ${kind} ${name}, which then becomes subject to pruning`,
    })),
  );
}

/** The engine knows an object only by its new add-on, so it lists such a step as due. */
function ofPausedOwners({ view, keeper }: SetParts, steps: readonly StepReport[]): Warnings {
  const { pausedAddons } = view;
  const warnings = steps.flatMap(({ addon, object }) => {
    const owner = keeper.stored.inventory.get(refKey(object))?.addon;
    if (addon === undefined || owner === undefined || owner === addon || !pausedAddons.has(owner)) return [];
    const message = `the objects that it takes from ${owner} wait for the end of that add-on's pause: to end it now, run keelson unpause ${owner}`;
    return [[`${addon} ${owner}`, { addon, message }] as const];
  });
  return [...new Map(warnings).values()];
}

function ofRemovedCharts({ packages, view }: SetParts): Warnings {
  return [...view.state.addons.keys()].flatMap((addon) => {
    const hooks = packages.disposableHooks(addon);
    const message = `its removal also deletes these hook objects, if they exist and no rule keeps them: ${hooks.join(", ")}`;
    return hooks.length === 0 ? [] : { addon, message };
  });
}

/**
 * Warns if a chart may render more objects than the plan shows. A chart can test whether an API exists (`.Capabilities`).
 * During planning, the chart sees only the APIs that are served now and those in its own `crds/`. If the plan adds another
 * API, the result of that test may change.
 */
async function ofNewApis(
  { engine, packages }: SetParts,
  { names, steps }: { readonly names: readonly string[]; readonly steps: readonly StepReport[] },
  signal: AbortSignal,
): Promise<Warnings> {
  const added = steps.flatMap(({ action, object, addon }) => {
    if (action !== "create" || !["CustomResourceDefinition", "APIService"].includes(object.kind)) return [];
    const manifest = engine.desired.objects.get(refKey(object))?.manifest;
    const knownTo = manifest !== undefined && isFromCrds(manifest) ? addon : undefined;
    return [{ group: object.name.slice(object.name.indexOf(".") + 1), knownTo }];
  });
  const warnings: Warnings[number][] = [];
  for (const addon of names) {
    const groups = [...new Set(added.filter(({ knownTo }) => knownTo !== addon).map(({ group }) => group))];
    const message =
      "its chart may test for an API that this plan adds, and then gets objects that the plan does not list";
    if (groups.length > 0 && (await packages.mayAskFor(addon, groups, signal))) warnings.push({ addon, message });
  }
  return warnings;
}
