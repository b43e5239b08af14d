import type { HookEvent } from "../../history/index.ts";
import { addonOf } from "../../manifest/index.ts";
import { digestOf, groupVersionKindOf } from "../../object/index.ts";
import { pendingChanges, valuesOfAddon } from "./addon-preview.ts";
import type { PackageState } from "./install/package-view.ts";
import { hooksOf, isSkipped, latestOf } from "./install/records.ts";
import type { SetParts } from "./parts.ts";
import type { AddonDetails, HookReport } from "./status/addon-details.ts";

const EVENTS: readonly HookEvent[] = [
  "pre-install",
  "post-install",
  "pre-upgrade",
  "post-upgrade",
  "pre-delete",
  "post-delete",
];

/** Returns the details of one add-on from in-memory state. */
export function addonDetails(parts: SetParts, addon: string): AddonDetails {
  const { packages, pipeline } = parts;
  const state = packages.states.find(({ record }) => record.name === addon);
  const found = state?.situation.found;
  return {
    descriptor: found?.kind === "valid" ? found.descriptor : undefined,
    hooks: state === undefined ? [] : EVENTS.flatMap((event) => hookReports(state, event)),
    overrides: pipeline.overridesOf(addon),
    values: () => valuesOfAddon(parts, addon),
    pending: () => pendingChanges(parts, addon),
    dependencies: pipeline.current?.rules.dependencies ?? [],
  };
}

/** See `AddonView.sourceDigest`. */
export function digestOfSource({ pipeline }: SetParts, addon: string | undefined): string {
  const { packages = [], addons } = pipeline.current ?? {};
  const isMeant = (name: string): boolean => addon === undefined || name === addon;
  return digestOf([
    packages.flatMap(({ name, input }) => (isMeant(name) ? input : [])),
    addons?.input.declared.flatMap(({ manifest }) => (isMeant(addonOf(manifest)) ? manifest.digest : [])) ?? [],
  ]);
}

function hookReports({ record, error }: PackageState, event: HookEvent): readonly HookReport[] {
  const [render, run] = [latestOf(record), record.run];
  if (isSkipped(render, event)) return [];
  return hooksOf(render, event).map((hook, at) => {
    const { group, kind } = groupVersionKindOf(hook);
    const object = { group, kind, namespace: hook.namespace ?? render?.namespace ?? "", name: hook.name };
    if (run?.event !== event) return { object, event, state: "idle" };
    if (at !== run.done) return { object, event, state: at < run.done ? "succeeded" : "pending" };
    const failure = error ?? run.failure?.message;
    return { object, event, state: failure ? "failed" : "running", failure, retryAt: run.failure?.retryAt };
  });
}
