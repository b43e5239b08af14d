// Writes the difference between two states as lines of JSON, and reads a state from such lines. Pure.
//
// Each line is `[PART, NAME, VALUE]`. A later line replaces an earlier one with the same part and name, and `null` removes it.
import * as v from "valibot";
import { KeelsonError } from "../../../errors/index.ts";
import { sha256 } from "../../../object/index.ts";
import { type Addon, EMPTY_STATE, type Manifests, type State } from "../core/index.ts";
import { addonSchema, COUNTERS, ITEM, MANIFESTS } from "./schema.ts";

const PARTS = ["counters", "rejected", "manifests", "addon", "item"] as const;
type Part = (typeof PARTS)[number];

const LINE = v.pipe(v.string(), v.parseJson(), v.tuple([v.picklist(PARTS), v.string(), v.unknown()]));

/** The id of each set of manifests that the stored lines have. */
export type ManifestIds = Map<Manifests, string>;

/**
 * The lines that turn `before` into `after`. Records and items are compared by identity, as the core keeps those that it
 * does not change. Adds the manifests that it writes to `ids`.
 */
export function changesBetween(before: State, after: State, ids: ManifestIds): readonly string[] {
  const { format: _, addons, inventory, rejected, ...counters } = after;
  const lines = [line("counters", "", counters)];
  const idOf = (manifests: Manifests): string => {
    const known = ids.get(manifests);
    if (known !== undefined) return known;
    const value = { digest: manifests.digest, members: [...manifests.members] };
    const id = sha256(JSON.stringify(value)).slice(0, 20);
    ids.set(manifests, id);
    lines.push(line("manifests", id, value));
    return id;
  };
  if (rejected !== before.rejected) lines.push(line("rejected", "", rejected));
  for (const [name, addon] of changedIn(before.addons, addons)) {
    const record = addon && recordOf(addon, idOf);
    lines.push(line("addon", name, record));
  }
  for (const [key, item] of changedIn(before.inventory, inventory)) lines.push(line("item", key, item));
  return lines;
}

function line(part: Part, name: string, value: unknown): string {
  return JSON.stringify([part, name, value ?? null]);
}

function* changedIn<T>(
  before: ReadonlyMap<string, T>,
  after: ReadonlyMap<string, T>,
): Iterable<[string, T | undefined]> {
  if (before === after) return;
  for (const name of before.keys()) if (!after.has(name)) yield [name, undefined];
  for (const [name, value] of after) if (before.get(name) !== value) yield [name, value];
}

function recordOf({ source, renders, history, ...rest }: Addon, idOf: (manifests: Manifests) => string): unknown {
  const { plain, mentions = [], protects = [] } = source ?? {};
  return {
    ...rest,
    source: source && { ...source, plain: plain && idOf(plain), mentions: [...mentions], protects: [...protects] },
    renders: renders.map((render) => ({ ...render, manifests: idOf(render.manifests) })),
    history: history.map(({ version, ...entry }) => ({
      ...entry,
      version: { ...version, manifests: idOf(version.manifests) },
    })),
  };
}

/**
 * The state after these lines. Adds the manifests that it has to `ids`.
 *
 * @throws KeelsonError Unreadable
 */
export function stateAfter(lines: Iterable<string>, ids: ManifestIds): State {
  const values = new Map(PARTS.map((part) => [part, new Map<string, unknown>()]));
  for (const text of lines) {
    const [part, name, value] = parse(LINE, text, "a line");
    if (value === null) values.get(part)?.delete(name);
    else values.get(part)?.set(name, value);
  }
  const read = <T>(part: Part, schema: v.GenericSchema<unknown, T>): Map<string, T> =>
    new Map([...(values.get(part) ?? [])].map(([name, value]) => [name, parse(schema, value, `${part} ${name}`)]));
  const manifests = read("manifests", MANIFESTS);
  const addons = read(
    "addon",
    addonSchema((id) => manifests.get(id)),
  );
  for (const [id, each] of manifests) ids.set(each, id);
  const counters = parse(COUNTERS, values.get("counters")?.get(""), "counters");
  const rejected = read("rejected", v.array(v.string())).get("") ?? EMPTY_STATE.rejected;
  return { format: 2, ...counters, digest: counters.digest, addons, inventory: read("item", ITEM), rejected };
}

function parse<T>(schema: v.GenericSchema<unknown, T>, value: unknown, what: string): T {
  const result = v.safeParse(schema, value, { abortEarly: true });
  if (result.success) return result.output;
  throw new KeelsonError("Unreadable", `${what} is damaged at "${v.getDotPath(result.issues[0]) ?? ""}"`);
}
