// The chart values of each add-on's active version. The state has only what a chart has rendered, so the values are kept from
// the time when they were in the files.
import { isKeelsonError } from "../../base/errors/index.ts";
import { equalJson } from "../../kubernetes/object/index.ts";
import { activeOf, renderOf } from "../decide/index.ts";
import { type ReadValues, readValues, shownValues } from "../source/index.ts";
import { ownSecrets } from "../state/store/index.ts";
import type { AddonValue, AddonValues } from "../status/addon-details.ts";
import { cachedRender } from "../tasks/steps/stored-render.ts";
import type { SetParts } from "./parts.ts";

/** Remembers the values of the stored renders whose files this process has read. */
export class ActiveValues {
  /** By add-on, and by the input of the render. Undefined for values that cannot be read. */
  #known: ReadonlyMap<string, ReadonlyMap<string, ReadValues | undefined>> = new Map();

  /** Reads the values of each chart whose files have changed, and forgets those of expired renders. */
  remember({ packages, view }: SetParts): void {
    const known = [...view.state.addons].flatMap(([name, { renders }]) => {
      const found = packages.foundOf(name);
      const input = packages.offers.get(name)?.source.input;
      const isKept = (each: string): boolean => each === input || renders.some((render) => render.input === each);
      const own = new Map([...(this.#known.get(name) ?? [])].filter(([each]) => isKept(each)));
      if (
        input !== undefined &&
        !own.has(input) &&
        found?.kind === "valid" &&
        found.descriptor.spec.chart !== undefined
      )
        own.set(
          input,
          orUnreadable(() => readValues(found)),
        );
      return own.size === 0 ? [] : [[name, own] as const];
    });
    this.#known = new Map(known);
  }

  /** The values for a reader without access to the files. Undefined if the add-on has no chart. */
  of({ packages, view, engine }: SetParts, name: string): AddonValues | undefined {
    const found = packages.foundOf(name);
    const record = view.state.addons.get(name);
    const hasChart = found?.kind === "valid" && found.descriptor.spec.chart !== undefined;
    const files = hasChart ? orUnreadable(() => readValues(found)) : undefined;
    const input = packages.offers.get(name)?.source.input;
    const running = record && renderOf(record, activeOf(record).render);
    const active = running && (running.input === input ? files : this.#known.get(name)?.get(running.input));
    const fitting = record?.renders.findLast((each) => each.input === input);
    const render = cachedRender(active === undefined ? (fitting ?? running) : running, view.bodies);
    const own = [...(render?.objects ?? []), ...(render?.hooks ?? [])];
    const stored = render && ownSecrets(view, name);
    const shown = (values: ReadValues): readonly AddonValue[] =>
      shownValues(values, stored && [...own, ...stored], { mask: engine.mask, publicIn: own });
    if (active === undefined) return files && { values: shown(files), isActive: false };
    return { values: files === undefined ? shown(active) : withChanges(active, files, shown), isActive: true };
  }
}

/** Marks the active values that the files change, and adds the keys that only the files have. */
function withChanges(
  active: ReadValues,
  files: ReadValues,
  shown: (values: ReadValues) => readonly AddonValue[],
): readonly AddonValue[] {
  const byPath = ({ sourced }: ReadValues) => new Map(sourced.map((each) => [JSON.stringify(each.keys), each]));
  const before = byPath(active);
  const after = byPath(files);
  const changes = [...before].map(([path, { value }]) => {
    const next = after.get(path);
    return next === undefined ? "removed" : equalJson(next.value, value) ? undefined : "changed";
  });
  const added = [...after].flatMap(([path, each]) => (before.has(path) ? [] : { ...each, value: null }));
  // The files may have begun to encrypt a value that the active version has in clear text.
  const confidential = [...active.confidential, ...files.confidential];
  return shown({ sourced: [...active.sourced, ...added], confidential }).map((value, at) => {
    const change = at < changes.length ? changes[at] : "added";
    return change === undefined ? value : { ...value, change };
  });
}

/** The render of such files fails with the same error, and reports it. */
function orUnreadable(read: () => ReadValues): ReadValues | undefined {
  try {
    return read();
  } catch (error) {
    if (isKeelsonError(error)) return undefined;
    throw error;
  }
}
