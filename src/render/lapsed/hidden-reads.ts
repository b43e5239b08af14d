// A render does not show every use of a value. It misses one that depends on the result of a `lookup`, and one that ends up
// in a generated field, such as a certificate's host name. This file finds such uses in the templates' text. If in doubt, it
// counts a value as used. Pure.

import { type Keys, startsWith } from "./chart-keys.ts";
import { type Action, isOutputFile, TPL } from "./template-actions.ts";

const ASSIGNMENT = /^\s*(?:(?:else\s+)?(?:if|with|range)\s+)?(\$\w+(?:\s*,\s*\$\w+)?)\s*:?=/;
/** Matches a call that changes a map in place, and captures the variable that has the map. */
const CHANGE = /\b(?:set|unset|merge|mergeOverwrite|mustMerge|mustMergeOverwrite)[\s(]+(?:(?:index|get)\s+)?(\$\w+)/g;
/** Matches a `set` on the context, which all templates share, and captures the field. */
const SHARED_FIELD = /\bset\s+(?:\$\w*)?(?:\.[\w.]*|(?<=\$))\s+"(\w+)"/g;
const ALL_VALUES =
  /\b(?:to[A-Z]\w+|range(?:\s+\$\w+(?:\s*,\s*\$\w+)?\s*:=)?)[\s(]+\$?\w*\.Values(?![.\w])|\.Values\s*\|\s*to[A-Z]/;

/**
 * Returns a test for whether a value may be read together with a source: in the same expression, under a condition on it,
 * or on the same line of the output.
 *
 * @param sources matches the code of the actions whose result is not known
 * @param scopes the paths under which the chart and its subcharts get their values
 */
export function hiddenReads(
  actions: readonly Action[],
  { sources, scopes }: { readonly sources: RegExp; readonly scopes: readonly Keys[] },
): (keys: Keys) => boolean {
  const flow = new Flow(actions);
  const seeds = actions.filter(({ code }) => sources.test(code));
  const dependent = closure(seeds, (action) => flow.dependentsOf(action));
  const neighbours = [...new Set([...dependent].map(({ line }) => line))].flat();
  const text = [...closure(neighbours, (action) => flow.inputsOf(action))].map((each) => each.text).join("\n");
  if (ALL_VALUES.test(text)) return () => true;
  const written = new Set([...text.matchAll(/\bValues\b(?:\.AsMap)?((?:\.\w+)*)/g)].map(([, path = ""]) => path));
  const paths = [...written].map((path) => path.split(".").slice(1));
  // `.Values` alone is passed on or indexed, so a key may be named anywhere.
  const isRead = (keys: Keys, path: Keys): boolean =>
    path.length === 0 ? hasWord(text, keys[0] ?? "") : startsWith(keys, path) || startsWith(path, keys);
  return (keys) =>
    scopes.some((scope) => startsWith(keys, scope) && paths.some((path) => isRead(keys.slice(scope.length), path)));
}

/** Whether a text has this key, other than as a part of a longer name. */
export function hasWord(text: string, key: string): boolean {
  return new RegExp(`(?<!\\w)${key.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&")}(?!\\w)`).test(text);
}

function closure(start: readonly Action[], next: (action: Action) => readonly Action[]): ReadonlySet<Action> {
  const all = new Set(start);
  for (const action of all) for (const each of next(action)) all.add(each);
  return all;
}

/** How results pass between actions: through variables, shared fields, named templates and conditions. */
class Flow {
  readonly #templates: ReadonlySet<string>;
  readonly #files: readonly string[];
  readonly #readers: Map<string, Action[]> = new Map();
  readonly #writers: Map<string, Action[]> = new Map();
  readonly #guarded: Map<Action, Action[]> = new Map();

  constructor(actions: readonly Action[]) {
    this.#templates = new Set(actions.map(({ template }) => template));
    this.#files = [...this.#templates].filter((name) => name.includes("templates/"));
    for (const action of actions) {
      for (const name of this.#readBy(action)) append(this.#readers, name, action);
      for (const name of writtenBy(action)) append(this.#writers, name, action);
      for (const guard of action.guards) append(this.#guarded, guard, action);
    }
  }

  /** The actions whose result may depend on this one. Each reader of a name is returned only once. */
  dependentsOf(action: Action): readonly Action[] {
    // An output file that is included elsewhere, as for a checksum, also shows on its own.
    const names = writtenBy(action).filter((name) => name !== action.template || !isOutputFile(name));
    return [...names.flatMap((name) => take(this.#readers, name)), ...(this.#guarded.get(action) ?? [])];
  }

  /** The actions on which this one's result may depend. Each writer of a name is returned only once. */
  inputsOf(action: Action): readonly Action[] {
    return [...this.#readBy(action).flatMap((name) => take(this.#writers, name)), ...action.guards];
  }

  #readBy({ code, literals, template }: Action): readonly string[] {
    const variables = code.replace(ASSIGNMENT, "").match(/\$\w+/g) ?? [];
    const called = /\b(?:include|template|block)\b/.test(code) ? literals : [];
    return [
      ...variables.map((name) => `${template} ${name}`),
      ...(code.match(/\.\w+/g) ?? []),
      ...called.filter((name) => this.#templates.has(name)),
      ...called.flatMap((end) => (end.includes(".") ? this.#files.filter((file) => file.endsWith(end)) : [])),
      ...(/\btpl\b/.test(code) ? [TPL] : []),
    ];
  }
}

function writtenBy({ text, code, template }: Action): readonly string[] {
  const assigned = ASSIGNMENT.exec(code)?.[1]?.match(/\$\w+/g) ?? [];
  const changed = [...code.matchAll(CHANGE)].map(([, name]) => name);
  return [
    template,
    ...[...assigned, ...changed].map((name) => `${template} ${name}`),
    ...[...text.matchAll(SHARED_FIELD)].map(([, field]) => `.${field}`),
  ];
}

function append<K>(map: Map<K, Action[]>, key: K, action: Action): void {
  const actions = map.get(key) ?? [];
  actions.push(action);
  map.set(key, actions);
}

function take(map: Map<string, Action[]>, name: string): readonly Action[] {
  const actions = map.get(name) ?? [];
  map.delete(name);
  return actions;
}
