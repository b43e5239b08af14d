// Remembers the add-ons for which `choose` has found nothing to do, so that the edit of one does not decide about all again.
import {
  type Addon,
  activeOf,
  type Choice,
  type Item,
  type Named,
  type Requests,
  renderOf,
  type Situation,
  type State,
  wantedOf,
} from "../decide/index.ts";

/** What `choose` has read besides the add-on's record. All of it is immutable, and is compared by identity. */
interface Inputs {
  readonly requests: Requests;
  readonly rejected: State["rejected"];
  /** Undefined unless the version follows the cluster's APIs. */
  readonly apis: string | undefined;
  readonly items: readonly (readonly [key: string, item: Item])[];
  /** A stored inventory that has these items, which spares comparing them. */
  inventory: State["inventory"];
}

/** A cache of one result of `choose`. It decides nothing itself: `test/life-cycle/steady.test.ts` compares the two. */
export class SteadyAddons {
  readonly #inputs: WeakMap<Addon, Inputs> = new WeakMap();

  /** See `Situation.isSteady`. */
  readonly has = ({ state, requests, cluster }: Situation, { addon }: Named): boolean => {
    const inputs = this.#inputs.get(addon);
    if (inputs?.requests !== requests || inputs.rejected !== state.rejected) return false;
    if (inputs.apis !== undefined && inputs.apis !== cluster.apis) return false;
    const { inventory } = state;
    return inputs.inventory === inventory || inputs.items.every(([key, item]) => inventory.get(key) === item);
  };

  /** Called with a result of `choose`. The state must not be a draft's, whose inventory changes in place. */
  note(situation: Situation, subject: Named, { reason, activation, render }: Choice): void {
    if (reason.kind !== "current" || (activation ?? render) !== undefined) return;
    const known = this.has(situation, subject) ? this.#inputs.get(subject.addon) : undefined;
    if (known !== undefined) known.inventory = situation.state.inventory;
    else {
      const inputs = inputsOf(situation, subject);
      if (inputs !== undefined) this.#inputs.set(subject.addon, inputs);
    }
  }
}

/** Undefined if the choice depends on more: on a hook's Job, another add-on, the leader's files or a live object. */
function inputsOf(situation: Situation, subject: Named): Inputs | undefined {
  const { state, requests, cluster } = situation;
  const { name, addon } = subject;
  const version = wantedOf(situation, subject);
  const apis = renderOf(addon, activeOf(addon).render)?.apis;
  if (version === undefined || (addon.next ?? addon.adopted) !== undefined) return undefined;
  if (apis !== undefined && apis !== cluster.apis) return undefined;
  const items = [...version.manifests.members].flatMap(([key, { digest, isGenerated }]) => {
    const item = state.inventory.get(key);
    const isOwn = item?.addon === name && item.member?.digest === digest && item.member.isGenerated === isGenerated;
    return isOwn ? [[key, item] as const] : [];
  });
  return items.length < version.manifests.members.size
    ? undefined
    : { requests, rejected: state.rejected, apis, items, inventory: state.inventory };
}
