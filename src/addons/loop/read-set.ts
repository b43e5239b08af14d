// Reads a set's state for a command that runs no loop.
import { systemClock } from "../../base/async/index.ts";
import type { KubeClient } from "../../kubernetes/client/index.ts";
import { asRestored, type ClusterView, memberOf, type Situation, type State } from "../decide/index.ts";
import { withRestarts } from "../situation/config-restarts.ts";
import { Needed } from "../situation/needed.ts";
import { requestsOf } from "../situation/requests.ts";
import { type Control, parseControl } from "../state/config-maps/control.ts";
import { namesOf, SYSTEM_NAMESPACE } from "../state/config-maps/identity.ts";
import { readOwn } from "../state/config-maps/own-config-map.ts";
import { limitsOf } from "../state/revisions/index.ts";
import { type Bodies, type Damage, StateStore } from "../state/store/index.ts";
import { hasOtherValuesInInventory } from "../tasks/packages/live-values.ts";
import { openState } from "./open-state.ts";

/** What the cluster stores about a set. */
export interface StoredSet {
  readonly state: State;
  readonly bodies: Bodies;
  readonly control: Control;
  /** This view assumes that the cluster matches the inventory, and has no files. */
  readonly situation: Situation;
  /** The state was converted in memory from the stores of an earlier release. */
  readonly isImported: boolean;
}

/** Names a set, and the namespace of its revisions. */
export interface SetPlace {
  readonly set: string;
  readonly revisions?: { readonly namespace: string; readonly limit?: number } | undefined;
}

const NO_LEADER: Situation["leader"] = {
  files: undefined,
  node: undefined,
  nodes: new Map(),
  isSettled: true,
  isComplete: () => false,
  isRevisionOpen: false,
};

/**
 * Reads a set. It writes and converts nothing.
 *
 * @throws KeelsonError Unreadable, or Forbidden without a permission for Secrets
 */
export async function readSet(
  client: KubeClient,
  { set, revisions }: SetPlace,
  signal: AbortSignal,
): Promise<StoredSet> {
  const names = namesOf(set);
  const namespace = revisions?.namespace ?? SYSTEM_NAMESPACE;
  const [status, own] = await Promise.all(
    [names.statusConfigMap, names.controlConfigMap].map((name) => readOwn(client, name, signal)),
  );
  const control = parseControl(own);
  const situationOf = (state: State): Situation => ({
    state,
    requests: requestsOf(control, systemClock.now()),
    cluster: asStored(state),
    leader: NO_LEADER,
    merge: merger.merge,
    overridesOf: merger.overridesOf,
    withPasswords: merger.withPasswords,
    withRestarts: (addon, version, isRollback) =>
      withRestarts(version, {
        bodies: store.bodies,
        addon,
        isRollback,
        liveMarkerOf: () => undefined,
        livePodsOf: () => undefined,
        isInSet: (key) => state.inventory.has(key),
      }),
    limits: limitsOf(state, revisions?.limit ?? state.notes.get(state.revision)?.limit ?? 0),
  });
  const prepare = (state: State): Promise<void> => {
    const packages = new Map([...state.addons].filter(([, { renders }]) => renders.length > 0));
    const wanted = situationOf({ ...state, addons: packages, inventory: new Map() });
    return new Needed(store.bodies, merger).load(wanted, undefined, signal);
  };
  const { store, keeper, merger } = openState({ client, clock: systemClock, set, namespace, instance: "", prepare });
  await keeper.read(status, signal);
  const { state, isImported } = keeper;
  return { state, bodies: store.bodies, control, situation: situationOf(state), isImported };
}

/**
 * Replaces a damaged state by what is left of it. Returns what was lost, or undefined if the state is whole.
 *
 * @throws KeelsonError Unreadable, Forbidden or Conflict
 */
export async function acceptLoss(
  client: KubeClient,
  { set }: SetPlace,
  signal: AbortSignal,
): Promise<Damage | undefined> {
  const store = new StateStore(client, set);
  const left = await store.salvage(await readOwn(client, namesOf(set).statusConfigMap, signal), signal);
  if (left === undefined || left.damage.causes.length === 0) return undefined;
  // The leader compares a restored state with the cluster, and takes over each add-on that differs.
  await store.save(left.damage.hasGap ? asRestored(left.state) : { ...left.state }, signal);
  return left.damage;
}

function asStored(state: State): ClusterView {
  return {
    uidOf: (key) => (state.inventory.get(key)?.member === undefined ? undefined : key),
    isManaged: (key) => state.inventory.has(key),
    matches: (key, { digest }) => memberOf(state.inventory.get(key))?.digest === digest,
    hasOtherValues: (key, member) => hasOtherValuesInInventory(state, key, member),
    isReady: () => true,
    isProven: () => true,
    isProtected: () => false,
    blockedBy: () => [],
    outcomeOf: () => "due",
    stampOn: () => undefined,
    labelledAs: () => [],
    jobs: new Map(),
    checkResultOf: () => ({ rejections: [], unanswered: [] }),
    rulingOn: () => ({ health: "unknown" }),
    apis: "",
  };
}
