// Simulation steps that test the first moments of a leadership term.
import { ExtraAddon, mapFiles } from "./extra-addon.ts";
import { followers, LAG_ENDS_MS } from "./outdated-nodes.ts";
import { isIdle } from "./round-trips.ts";
import type { Simulation, StepKind } from "./simulation.ts";
import type { Node } from "./world.ts";

const CHECK = "Writer/rollback-target";
/** When each preview starts. They overlap, because one takes longer than a leader needs to correct what it has stored. */
const STARTS_MS: readonly number[] = [0, 40, 80, 120, 160, 200, 250, 300, 400, 600, 1_000, 2_500];
const MOUNT_DELAYS_MS: readonly number[] = [0, 20, 3_000, LAG_ENDS_MS];
/** How long before the end of a copy the node is elected, by `Step.n`. Files are read a moment after they were written. */
const BEFORE_COPIED_MS: readonly number[] = [1_000, 200, 0, -100, -400, -1_500];
const STOPS_MS: readonly number[] = [5, 15, 30, 50, 80, 150];
const KINDS: readonly string[] = ["folder", "kustomize", "chart"];
const COPY_MS = 1_200;
const LONG_GAP_MS = 8_000;
/** What has happened to the add-on's last version. */
const SITUATIONS = ["applied", "typo", "partial-typo", "paused", "pinned", "removed"] as const;

/** Installs two versions, and then delivers a third. Returns the function that ends its pause or pin. */
async function prepare(addon: ExtraAddon, situation: string): Promise<() => Promise<void>> {
  const filesOf = (version: number) => addon.filesOf({ version }, { isSplit: situation.endsWith("-typo") });
  for (const version of [1, 2]) await addon.publish(filesOf(version));
  const release = await addon.hold(situation === "paused" ? "pause" : undefined);
  const [right, wrong] = situation === "label-typo" ? ["Reconcile", "Reconcil"] : ["metadata:\n  name", "typo: [\n$&"];
  const withTypo = (text: string): string => (text.includes("kind: Deployment") ? text.replaceAll(right, wrong) : text);
  const last = situation.endsWith("typo") ? mapFiles(filesOf(3), withTypo) : filesOf(3);
  await addon.publish(situation === "removed" ? {} : last);
  if (situation !== "pinned") return release;
  await addon.run("rollback", addon.id, "--yes");
  return () => addon.run("resume", addon.id);
}

/** Starts a leadership term. `n` chooses between a failover, a restart, and a restart before the add-ons are mounted. */
async function beginTerm({ disturbed: world, machine }: Simulation, n: number): Promise<void> {
  if (n === 0) return world.elect(followers(world)[0] ?? world.leader);
  // If no other node has the newest files, a leader without files does not lag. A rollback then undoes their loss.
  if (n === 1 || followers(world).length === 0) return world.withoutDaemons(async () => {});
  await world.withoutDaemons(async () => world.unmountAddons());
  await machine.sleep(MOUNT_DELAYS_MS[n - 2]!);
  world.deliver();
}

/**
 * `keelson rollback ADDON` must make the same changes as under the last leader, however soon it runs. While the files are
 * unreadable because they are being copied, it may instead pin the version that runs.
 */
const previewUnderNewLeader: StepKind["play"] = async (simulation, _, { how = "", n = 0 }) => {
  const { disturbed: world, machine } = simulation;
  if (!isIdle(simulation) || (await world.hasPendingPrunes())) return;
  const [kind = "", situation = ""] = how.split("/");
  const addon = new ExtraAddon(simulation, CHECK, kind, kind === "chart" ? ["pre-hooks", "generated"] : []);
  const preview = async (): Promise<string> => {
    const { code, out, err } = await world.keelson(["rollback", addon.id, "--dry-run"]);
    simulation.require(code === 0, CHECK, `the preview exits with ${code}: ${err}`);
    // Only a complete plan shows a new object with the API server's defaults, so its stamp stands for its fields.
    const brief = out.replace(/^\+ added (\S+ \S+).*(?:\n .*)*/gm, (block, object) =>
      `+ ${object}/${/stamp: (\S+)/.exec(block)?.[1]}`.replace(/(?<=\w) /, "/"),
    );
    // A removed chart's generated Secret is a leftover. The stored state cannot show that nobody has deleted it.
    const isGuessed = (change: string): boolean =>
      situation === "removed" &&
      `${out}${err}`.includes("No complete plan") &&
      /^\+ Secret\/.*-generated\//.test(change);
    const changes = brief.match(/(?<=^ *)[-+] \S+$/gm)?.filter((change) => !isGuessed(change));
    return `the changes [${changes?.sort() ?? ""}]`;
  };
  const release = await prepare(addon, situation);
  const before = await preview();
  await beginTerm(simulation, n);
  for (const after of await Promise.all(STARTS_MS.map((ms) => machine.sleep(ms).then(preview))))
    simulation.require(
      after === before || (n > 1 && after === "the changes []"),
      CHECK,
      `a rollback had ${before}, and under the new leader has ${after}`,
    );
  await machine.sleep(LAG_ENDS_MS);
  await release();
  if (situation.endsWith("typo")) await addon.publish(addon.filesOf({ version: 4 }));
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
};

const without = (files: Node["files"], prefix: string): Node["files"] =>
  Object.fromEntries(Object.entries(files).filter(([path]) => !path.startsWith(prefix)));

/** Upgrades an extra add-on while a follower gets no files. That node must not downgrade it when `lead` elects it. */
async function withOutdatedNode(
  simulation: Simulation,
  { kind, isRunning }: { readonly kind: string; readonly isRunning: boolean },
  lead: (node: Node, addon: ExtraAddon) => Promise<void>,
): Promise<void> {
  const { disturbed: world } = simulation;
  if (!isIdle(simulation) || world.isNodeDown || (await world.hasPendingPrunes())) return;
  const { leader } = world;
  const node = followers(world)[0]!;
  const addon = new ExtraAddon(simulation, "Writer/lagging", kind);
  await addon.publish(addon.filesOf({ version: 1 }));
  node.isDown = true;
  if (!isRunning) await world.stop(node);
  await addon.publish(addon.filesOf({ version: 2 }));
  const before = await addon.get("Deployment");
  await lead(node, addon);
  await simulation.settle(LAG_ENDS_MS);
  const after = await addon.get("Deployment");
  const isUnchanged = before !== undefined && after?.metadata.generation === before.metadata.generation;
  const message = `the outdated leader has applied ${after?.spec.template.spec.containers[0].image}`;
  simulation.require(isUnchanged, "Writer/lagging", message);
  await world.elect(leader);
  node.isDown = false;
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
}

/**
 * Elects an outdated node while its old files are being copied again. The upgraded add-on arrives last. The node's daemon has
 * started with `empty` or `old` files, was `running` all the time, or is `starting` when it is elected.
 */
const electDuringCopy: StepKind["play"] = (simulation, _, { how = "", n = 0 }) => {
  const { disturbed: world, machine } = simulation;
  const [kind = "", start] = how.split("/");
  return withOutdatedNode(simulation, { kind, isRunning: start === "running" }, async (node, { id }) => {
    const { files } = node;
    const copyAllBut = (prefix: string): void => world.copy(node, without(files, prefix));
    if (start === "empty" || start === "starting") copyAllBut("addons/");
    if (start !== "starting") world.start(node);
    await machine.sleep(3_000);
    copyAllBut(`addons/${id}/`);
    const copied = machine.sleep(COPY_MS).then(() => world.copy(node, files));
    await machine.sleep(COPY_MS - BEFORE_COPIED_MS[n]!);
    await world.elect(node);
    world.start(node);
    await copied;
  });
};

/** Starts an outdated node as the leader during a long gap in the copy of its old files. The first part matches no revision. */
const startDuringCopy: StepKind["play"] = (simulation, _, { how = "", n = 0 }) =>
  withOutdatedNode(simulation, { kind: how, isRunning: false }, async (node) => {
    const { disturbed: world, machine } = simulation;
    const { files } = node;
    const first = Object.entries(files).filter(([path]) => path.startsWith("addons/base"));
    world.copy(node, without(files, "addons/"));
    world.copy(node, { ...node.files, ...Object.fromEntries(first) });
    const copied = machine.sleep(LONG_GAP_MS).then(() => world.copy(node, files));
    await machine.sleep(1_000 * n);
    await world.elect(node);
    world.start(node);
    await copied;
  });

/** Elects a running node that has missed an upgrade, and restarts its daemon before or just after the term has begun. */
const stopAfterElection: StepKind["play"] = (simulation, _, { how = "", n = 0 }) =>
  withOutdatedNode(simulation, { kind: how, isRunning: true }, async (node) => {
    const { disturbed: world, machine } = simulation;
    await world.elect(node);
    await machine.sleep(STOPS_MS[n]!);
    await world.stop(node);
    world.start(node);
  });

/** Elects a follower just after it has got an upgrade first. The upgrade must run as soon as `keelson wait` returns. */
const electAfterUpgrade: StepKind["play"] = async (simulation, _, { how = "", n = 0 }) => {
  const { disturbed: world, machine } = simulation;
  if (!isIdle(simulation) || world.isNodeDown || (await world.hasPendingPrunes())) return;
  const addon = new ExtraAddon(simulation, "Truth/wait", how);
  const node = followers(world)[0]!;
  await addon.publish(addon.filesOf({ version: 1 }));
  // An add-on that is not ready, such as a neighbour without an image, rightly fails a wait for the whole set.
  const isForAll = n % 2 === 1 && (await world.keelson(["wait", "--timeout=4s"])).code === 0;
  const files = addon.filesOf({ version: 2 });
  world.copy(node, { ...node.files, ...files });
  await machine.sleep(300 * n);
  await world.elect(node);
  const { code } = await world.keelson(["wait", ...(isForAll ? [] : [addon.id]), "--timeout=30s"]);
  const { image } = (await addon.get("Deployment"))?.spec.template.spec.containers[0] ?? {};
  simulation.require(
    code === 0 && image.endsWith(":2"),
    "Truth/wait",
    `keelson wait exits with ${code}, and ${image} runs`,
  );
  await addon.publish(files);
  await addon.remove();
  await simulation.settle(LAG_ENDS_MS);
};

const withKinds = (variants: readonly string[]): string[] =>
  KINDS.flatMap((kind) => variants.map((each) => `${kind}/${each}`));

export const NEW_LEADER_STEPS: Readonly<Record<string, StepKind>> = {
  "preview-under-new-leader": {
    law: "Writer",
    weight: 1,
    hasNumber: true,
    // Only plain manifests have a mode label.
    variants: [...withKinds(SITUATIONS), "folder/label-typo"],
    play: previewUnderNewLeader,
  },
  "elect-during-copy": {
    law: "Writer",
    weight: 1,
    hasNumber: true,
    variants: withKinds(["empty", "old", "running", "starting"]),
    play: electDuringCopy,
  },
  "start-during-copy": { law: "Writer", weight: 1, hasNumber: true, variants: KINDS, play: startDuringCopy },
  "stop-after-election": { law: "Writer", weight: 1, hasNumber: true, variants: KINDS, play: stopAfterElection },
  "elect-after-upgrade": { law: "Writer", weight: 1, hasNumber: true, variants: KINDS, play: electAfterUpgrade },
};
