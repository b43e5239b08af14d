// Simulation steps in which the object of a hook must outlast its chart.
import { ExtraAddon, mapFiles } from "./extra-addon.ts";
import { tinyAddon } from "./files.ts";
import { LAG_ENDS_MS } from "./outdated-nodes.ts";
import { PROTECTIONS, withPruneDisabled } from "./protections.ts";
import { isIdle } from "./round-trips.ts";
import type { StepKind } from "./simulation.ts";

/**
 * Protects the Secret of a chart's install hook in an upgrade, which does not run that hook. The uninstall must keep it, even if
 * a further upgrade has dropped the hook (`n` ≥ 3).
 */
const protectHook: StepKind["play"] = async (simulation, _, { how, n = 0 }) => {
  if (!isIdle(simulation)) return;
  const addon = new ExtraAddon(simulation, "Truth/protection", "chart", ["hook-secret", "pre-hooks"]);
  await addon.publish(addon.filesOf());
  const files = addon.filesOf({ flaw: n % 2 === 0 ? undefined : "pre-fails" });
  await addon.publish(
    mapFiles(files, (text, path) => (path.endsWith("/token.yaml") ? withPruneDisabled(text, 0, how) : text)),
  );
  const others = Object.entries(addon.filesOf({ version: 2 })).filter(([path]) => !path.endsWith("/token.yaml"));
  if (n >= 3) await addon.publish(Object.fromEntries(others));
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
  const isKept = (await addon.get("Secret", "-token")) !== undefined;
  simulation.require(isKept, "Truth/protection", `the Secret hook of ${addon.id} was deleted`);
};

/**
 * Removes a chart, and in the same change declares the Secret of its install hook in another add-on. The obstacle in `how` keeps
 * that manifest from being applied, but the Secret must stay.
 */
const moveHookObject: StepKind["play"] = async (simulation, _, { how, n = 0 }) => {
  const { disturbed: world } = simulation;
  if (!isIdle(simulation) || world.isNodeDown) return;
  const addon = new ExtraAddon(simulation, "Layout/hook-object", "chart", ["hook-secret"]);
  const host = `${addon.id}-host`;
  const files = { [`addons/${host}/a.yaml`]: tinyAddon(host, "1") };
  await addon.publish({ ...addon.filesOf(), ...files });
  const before = (await addon.get("Secret", "-token"))?.metadata.uid;
  const release = await addon.hold(how, host);
  const secret = tinyAddon(`${addon.id}-token`, "eHh4")
    .replace("ConfigMap", "Secret")
    .replace("Reconcile", { label: "reconcile", mode: "EnsureExists" }[String(how)] ?? "$&")
    .replace("annotations:", how === "waiting" ? "$&\n    keelson.dev/after: nothing" : "$&");
  await addon.publish({ ...files, [`addons/${host}/b.yaml`]: secret }, n);
  const after = (await addon.get("Secret", "-token"))?.metadata.uid;
  simulation.require(
    after !== undefined && after === before,
    "Layout/hook-object",
    `the Secret hook of ${addon.id} was deleted`,
  );
  await release();
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
};

export const HOOK_OBJECT_STEPS: Readonly<Record<string, StepKind>> = {
  "protect-hook": { weight: 1, hasNumber: true, variants: Object.keys(PROTECTIONS), play: protectHook },
  "move-hook-object": {
    weight: 1,
    hasNumber: true,
    variants: ["label", "mode", "waiting", "pause", "pin"],
    play: moveHookObject,
  },
};
