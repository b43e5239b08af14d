// Upgrades of which the API server rejects one object.
import { ExtraAddon } from "./extra-addon.ts";
import { followers, LAG_ENDS_MS } from "./outdated-nodes.ts";
import { isIdle } from "./round-trips.ts";
import type { StepKind } from "./simulation.ts";

/**
 * Publishes an upgrade with an invalid Deployment and a new ConfigMap, and then a good one. With `n` above 0, another node is
 * elected while the leader checks each of them. Nothing of the first may be applied, and all of the second.
 */
const refuseUpgrade: StepKind["play"] = async (simulation, _, { how = "", n = 0 }) => {
  const { disturbed: world, machine } = simulation;
  if (!isIdle(simulation) || world.isNodeDown) return;
  const addon = new ExtraAddon(simulation, "Writer/refusal", how, how === "chart" ? ["pre-hooks"] : []);
  const upgrade = async (release: Parameters<ExtraAddon["filesOf"]>[0]): Promise<string> => {
    const files = addon.filesOf(release);
    const [next] = followers(world);
    if (n > 0 && next !== undefined) {
      for (const node of world.nodes) world.copy(node, { ...node.files, ...files });
      await machine.sleep(40 * n * n);
      await world.elect(next);
    }
    await addon.publish(files);
    const { image } = (await addon.get("Deployment"))?.spec.template.spec.containers[0] ?? {};
    return `v${image?.at(-1)}, extra ${(await addon.get("ConfigMap", "-extra")) !== undefined}`;
  };
  await addon.publish(addon.filesOf({ version: 1, extra: false }));

  const refused = await upgrade({ version: 2, extra: true, flaw: "invalid" });
  const { stage } = (await world.status())?.addons?.find(({ name }) => name === addon.id) ?? {};
  simulation.require(
    `${refused}, ${stage}` === "v1, extra false, failed",
    "Writer/refusal",
    `it has ${refused}, and is ${stage}`,
  );
  const effects = world.cluster.effects.all.filter(
    ({ key, stamp }) => key.includes(addon.id) && stamp?.includes("invalid"),
  );
  simulation.require(effects.length === 0, "Writer/refusal", `it has reached ${effects.map(({ key }) => key)}`);

  const fixed = await upgrade({ version: 3, extra: true });
  simulation.require(fixed === "v3, extra true", "Writer/refusal", `after the fix it has ${fixed}`);
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
};

export const REFUSED_UPGRADE_STEPS: Readonly<Record<string, StepKind>> = {
  "refuse-upgrade": {
    law: "Writer",
    weight: 1,
    hasNumber: true,
    variants: ["chart", "manifests", "kustomize"],
    play: refuseUpgrade,
  },
};
