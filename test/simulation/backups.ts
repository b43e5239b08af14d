// Backups of keelson-system, as Velero makes and restores them.
import type { Live } from "../integration/addon-fixture/admin.ts";
import { pathOf, SYSTEM } from "./cluster.ts";
import { MONITORING, NAMESPACE } from "./files.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import { has, stampOf } from "./source.ts";
import type { World } from "./world.ts";

const KINDS = ["ConfigMap", "Secret"] as const;
type Backup = readonly { readonly kind: (typeof KINDS)[number]; readonly object: Live }[];

const backups = new WeakMap<World, Backup>();

async function backupOf({ cluster }: World): Promise<Backup> {
  const lists = await Promise.all(KINDS.map((kind) => cluster.get(pathOf(kind, "", SYSTEM))));
  return KINDS.flatMap((kind, at) => lists[at]!.items.map((object: Live) => ({ kind, object })));
}

/**
 * Stops the daemons and restores keelson-system from `older`, or from a fresh backup. The restored objects have new uids and
 * no managedFields.
 */
export async function restoreState(world: World, older?: Backup): Promise<void> {
  const up = world.nodes.filter(({ isDown }) => !isDown);
  await Promise.all(up.map((node) => world.stop(node)));
  const current = await backupOf(world);
  for (const { kind, object } of current) await world.cluster.delete(pathOf(kind, object.metadata.name, SYSTEM));
  for (const { kind, object } of older ?? current) {
    const { name, labels, annotations } = object.metadata;
    const restored = { ...object, apiVersion: "v1", kind, metadata: { name, labels, annotations } };
    await world.cluster.create(pathOf(kind, "", SYSTEM), restored);
  }
  await world.restoreValues();
  for (const node of up) world.start(node);
}

/**
 * Whether every add-on runs the version in the source, and none is pinned or paused. Backups and restores are simulated
 * only in this state, because a restore would bring back old pins and pauses, and lose newer ones.
 */
export function isPlain(simulation: Simulation): boolean {
  const { addons, source, beliefs } = simulation;
  return addons.every((addon) => {
    const { release, isRemoved, hasTypo } = source.addons[addon.id]!;
    const isGood = !release.flaw && !isRemoved && !hasTypo && !beliefs.isHeld(addon.id);
    return isGood && simulation.running(addon) === stampOf(source, addon.id);
  });
}

/**
 * Whether a rollback has undone the render for a new API. Such a chart differs from a new render of its files, so Keelson asks
 * before it takes the chart over after a restore.
 */
async function lacksObjectForApi({ addons, calm: { cluster } }: Simulation): Promise<boolean> {
  const monitors = await cluster.get(`/apis/${MONITORING}/v1/namespaces/${NAMESPACE}/monitors`);
  return monitors !== undefined && monitors.items.length < addons.filter((each) => has(each, "capabilities")).length;
}

export const BACKUP_STEPS: Readonly<Record<string, StepKind>> = {
  // Makes a backup or, if one exists, restores it. A restore must not change any add-on. In particular, it must not revert
  // an add-on to its state at the time of the backup.
  "back-up-or-restore": {
    weight: 3,
    isToggle: true,
    play: async (simulation) => {
      if (!isPlain(simulation) || simulation.disturbed.isNodeDown || (await lacksObjectForApi(simulation))) return;
      await simulation.both(async (world) => {
        const older = backups.get(world);
        if (older === undefined) return void backups.set(world, await backupOf(world));
        backups.delete(world);
        simulation.beliefs.forgetHistory();
        await restoreState(world, older);
      });
    },
  },
};
