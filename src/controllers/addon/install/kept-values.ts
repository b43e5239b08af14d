// Gives a new render of a chart the generated values that are in use already.
import type { Render } from "../../../history/index.ts";
import { type ManifestObject, treeOf } from "../../../manifest/index.ts";
import { digestOf, fieldOf, isJsonObject, parseJson } from "../../../object/index.ts";
import { firstExpiry } from "../../../render/index.ts";
import type { Term } from "../../../runtime/index.ts";
import { byIdentity, identityOf } from "./object-identity.ts";
import { withLiveGenerated, withTree } from "./take-over-live-values.ts";
import { locate, locateHook, mapInParallel } from "./take-over-managers.ts";

type Replacement = readonly [fresh: string, kept: string];

/** The objects and hooks of a render that take their generated values from the cluster. */
interface Keeping extends Pick<Render, "objects" | "hooks"> {
  /** An earlier render of the same input. It has the values of those that do not exist. */
  readonly stored?: Render | undefined;
  /** Makes another render of the same input. A field is generated if it differs there. */
  readonly twin: () => Promise<Render>;
}

/** A shorter value may occur in another object by chance. */
const MIN_LENGTH = 8;

/** Copies generated values into a render. Its other objects and hooks get a value only if they contain the whole of it. */
export async function withKeptValues(render: Render, keeping: Keeping, term: Term): Promise<Render> {
  const isGenerated = (object: ManifestObject): boolean => render.generated?.has(identityOf(object)) === true;
  const located = [
    ...(await mapInParallel(keeping.objects.filter(isGenerated), (object) => locate(object, term))),
    ...(await mapInParallel(keeping.hooks.filter(isGenerated), (hook) => locateHook(hook, render, term))),
  ];
  const stored = byIdentity([...(keeping.stored?.hooks ?? []), ...(keeping.stored?.objects ?? [])]);
  const sources = located.flatMap(({ object, live }) => {
    const earlier = stored.get(identityOf(object));
    const source = live ?? (earlier && treeOf(earlier));
    return source === undefined ? [] : [{ object, source }];
  });
  if (sources.length === 0) return render;
  const twin = await keeping.twin();
  const twins = byIdentity([...twin.hooks, ...twin.objects]);
  const pairs = sources.map(({ object, source }) => {
    const { generated: _, ...kept } = withLiveGenerated(object, [object, twins.get(identityOf(object))], source);
    return [object, kept] as const;
  });
  const [copies, replacements] = [new Map(pairs), replacementsOf(pairs)];
  const [objects = [], hooks = []] = [render.objects, render.hooks].map((all) =>
    all.map((each) => replaced(copies.get(each) ?? each, isGenerated(each) ? replacements : [])),
  );
  const uids = located.flatMap(({ object, live }) =>
    live?.metadata.uid === undefined ? [] : [[identityOf(object), live.metadata.uid] as const],
  );
  return {
    ...render,
    objects,
    hooks,
    expiry: firstExpiry(objects),
    inherited: new Map([...(render.inherited ?? []), ...uids]),
  };
}

/** The longest come first, because a value such as a URL may contain another. */
function replacementsOf(pairs: readonly (readonly [ManifestObject, ManifestObject])[]): readonly Replacement[] {
  return pairs
    .flatMap(([fresh, kept]) => (fresh === kept ? [] : replacementsIn(decoded(fresh), decoded(kept))))
    .toSorted(([a], [b]) => b.length - a.length);
}

function replacementsIn(fresh: unknown, stored: unknown): readonly Replacement[] {
  if (typeof fresh === "string" && typeof stored === "string")
    return fresh !== stored && fresh.length >= MIN_LENGTH ? [[fresh, stored]] : [];
  if (Array.isArray(fresh) && Array.isArray(stored))
    return fresh.flatMap((each, at) => replacementsIn(each, stored[at]));
  return isJsonObject(fresh)
    ? Object.keys(fresh).flatMap((key) => replacementsIn(fresh[key], fieldOf(stored, key)))
    : [];
}

function replaced(object: ManifestObject, replacements: readonly Replacement[]): ManifestObject {
  if (replacements.length === 0) return object;
  const replace = (text: string): string =>
    replacements.reduce((each, [fresh, stored]) => each.replaceAll(fresh, () => stored), text);
  const before = decoded(object);
  // Leave the metadata alone, because it identifies the object.
  const { metadata, ...content } = before;
  const after = { metadata, ...mapStrings(content, replace) };
  if (digestOf(after) === digestOf(before)) return object;
  const tree = withSecretData(after, (text) => Buffer.from(text, "latin1").toString("base64"));
  return withTree(object, tree);
}

/** An object's content. A Secret's values are decoded. */
function decoded(object: ManifestObject): Record<string, unknown> {
  return withSecretData(parseJson(object.initial ?? object.body) as Record<string, unknown>, (text) =>
    Buffer.from(text, "base64").toString("latin1"),
  );
}

function withSecretData(tree: Record<string, unknown>, convert: (text: string) => string): Record<string, unknown> {
  return tree.kind === "Secret" && isJsonObject(tree.data) ? { ...tree, data: mapStrings(tree.data, convert) } : tree;
}

function mapStrings(fields: object, convert: (text: string) => string): Record<string, unknown> {
  const mapped = (value: unknown): unknown => {
    if (typeof value === "string") return convert(value);
    if (Array.isArray(value)) return value.map(mapped);
    return isJsonObject(value) ? mapStrings(value, convert) : value;
  };
  return Object.fromEntries(Object.entries(fields).map(([key, value]) => [key, mapped(value)]));
}
