// What the leader does to the cluster. All of it follows from the stored state, and is safe in any order.
import { advance, isUsable } from "./advance.ts";
import { choose } from "./choose.ts";
import { Draft } from "./draft.ts";
import { isJobObsolete } from "./hooks.ts";
import { mustAccept } from "./lag.ts";
import { type Verdict, verdictOn } from "./removal.ts";
import type { RenderRequest } from "./renders.ts";
import { named, type Situation } from "./situation.ts";
import type { Hook } from "./state.ts";
import { type AddonName, activeOf, type Member, memberOf, type ObjectKey, type State } from "./state.ts";
import { deleteHookOf, uninstallVerdict } from "./uninstall.ts";

/** Work on a package. Writes and deletions of objects are the engine's: see {@link pruneOf}. */
export type Task =
  | { readonly kind: "render"; readonly addon: AddonName; readonly request: RenderRequest }
  | { readonly kind: "start-hook"; readonly addon: AddonName; readonly hook: Hook }
  | { readonly kind: "delete-job"; readonly addon: AddonName };

/** The tasks that are due, at most one for each add-on. */
export function tasksOf(
  situation: Situation,
  names: Iterable<AddonName> = new Set([...situation.state.addons.keys(), ...situation.cluster.jobs.keys()]),
): readonly Task[] {
  if (!isUsable(situation)) return [];
  const draft = new Draft(situation);
  return [...names].flatMap((name): Task | [] => {
    if (isJobObsolete(situation, name)) return { kind: "delete-job", addon: name };
    const subject = named(situation.state, name);
    if (subject === undefined) return [];
    const { render, hook = deleteHookOf(draft, subject) } = choose(situation, subject);
    if (hook !== undefined) return { kind: "start-hook", addon: name, hook };
    return render === undefined ? [] : { kind: "render", addon: name, request: render };
  });
}

/** Why a live object of the set is not deleted now. Undefined if only the prune rules about the cluster can still keep it. */
export function pruneOf(situation: Situation, key: ObjectKey): Verdict | undefined {
  const item = situation.state.inventory.get(key);
  if (item !== undefined && item.removal === undefined) return { effect: "keep", rule: "delayed", addon: item.addon };
  if (!isUsable(situation) || isAheadOfState(situation, key)) return { effect: "keep", rule: "doubtful-source" };
  return verdictOn(situation, key) ?? uninstallVerdict(situation, key);
}

/** Identifies the accepted source that an unsaved write has overtaken, and the node whose files did. */
export function stampOf({ state, leader }: Situation): string {
  return `${state.generation} ${state.digest} ${leader.node ?? ""}`;
}

/** Whether another node has written newer content than the state has. That stays until the next generation. */
export function isAheadOfState(situation: Situation, key: ObjectKey): boolean {
  const { state, cluster } = situation;
  const stamp = cluster.stampOn(key);
  return stamp?.startsWith(`${state.generation} ${state.digest} `) === true && stamp !== stampOf(situation);
}

/**
 * The manifests to apply while the state cannot be written, so that plain files or a rollback can fix a webhook which rejects
 * it. The objects of new files must get the {@link stampOf} this leader. Packages and deletions wait.
 */
export function unsavedMembers(situation: Situation): ReadonlyMap<ObjectKey, Member> {
  if (!mustAccept(situation) && !isUsable(situation)) return new Map();
  // The node's entry may be as unwritable as the state.
  const leader = mustAccept(situation) ? { ...situation.leader, node: undefined } : situation.leader;
  const unsaved = advance({ ...situation, leader });
  const isPlain = (state: State, key: ObjectKey): boolean => {
    const owner = named(state, state.inventory.get(key)?.addon);
    return (
      owner === undefined ||
      (activeOf(owner.addon).render === undefined && memberOf(state.inventory.get(key))?.isGenerated !== true)
    );
  };
  return new Map(
    [...unsaved.inventory].flatMap(([key, item]) => {
      const [member, stored] = [memberOf(item), memberOf(situation.state.inventory.get(key))];
      const isNew = member !== undefined && member.isUnread !== true && member.digest !== stored?.digest;
      return isNew && isPlain(situation.state, key) && isPlain(unsaved, key) ? [[key, member] as const] : [];
    }),
  );
}
