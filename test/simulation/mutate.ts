// Derives new histories from those that once broke a law. A fix often covers its example only, so similar histories fail more
// often than fresh ones. They are also much shorter.
import { Random } from "../random.ts";
import { type Choice, drawStep, drawTraits, type History } from "./history.ts";
import { type Addon, KINDS } from "./source.ts";

interface Context {
  readonly random: Random;
  readonly stored: readonly History[];
  readonly choices: Readonly<Record<string, Choice>>;
  /** One of the add-ons that the history's steps act on. */
  readonly addon: Addon;
}

type Mutation = (history: History, context: Context) => Partial<History>;

const insertStep: Mutation = ({ steps }, { random, choices, addon }) => {
  const all = Object.entries(choices).flatMap((entry) => Array.from({ length: entry[1].weight }, () => entry));
  return { steps: steps.toSpliced(random.below(steps.length + 1), 0, ...drawStep(random, ...random.pick(all), addon)) };
};

/** Inserts the steps of another history's last add-on. */
const insertHistory: Mutation = ({ steps }, { random, stored, choices, addon }) => {
  const other = random.pick(stored).steps;
  const own = other.filter((step) => step.addon === other.at(-1)?.addon && step.do in choices).slice(-4);
  const at = random.below(steps.length + 1);
  return { steps: steps.toSpliced(at, 0, ...own.map((step) => ({ ...step, addon: addon.id }))) };
};

const changeArguments: Mutation = ({ steps }, { random, choices, addon }) => ({
  steps: steps.map((step) => {
    const choice = step.addon === addon.id && random.chance(0.4) ? choices[step.do] : undefined;
    return (choice && drawStep(random, step.do, choice, addon)[0]) ?? step;
  }),
});

/** Keeps the add-on's traits if its kind stays, and keeps the kind if there are dependencies, which need packages. */
const changeAddon: Mutation = ({ addons }, { random, addon }) => {
  const kind = addons.some(({ after }) => after !== undefined) || random.chance(0.5) ? addon.kind : random.pick(KINDS);
  const traits = [...new Set([...(kind === addon.kind ? addon.traits : []), ...drawTraits(random, kind)])];
  return { addons: addons.with(addons.indexOf(addon), { ...addon, kind, traits }) };
};

const MUTATIONS = [insertStep, insertStep, insertHistory, insertHistory, changeArguments, changeAddon];

/** Picks one of the `stored` histories, and changes it in two to four ways. */
export function mutate(seed: number, stored: readonly History[], choices: Context["choices"]): History {
  const random = new Random(seed);
  let history: History = { ...random.pick(stored.filter(({ steps }) => steps.length > 0)), seed };
  for (let left = 2 + random.below(3); left > 0; left -= 1) {
    const addon = random.pick(history.steps.flatMap((step) => history.addons.filter(({ id }) => id === step.addon)));
    history = { ...history, ...random.pick(MUTATIONS)(history, { random, stored, choices, addon }) };
  }
  return history;
}
