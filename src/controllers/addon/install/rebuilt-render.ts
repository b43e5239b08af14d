// Gives a new render of a chart the generated values of an earlier one, from a revision or from the cluster. Pure.
import type { Render } from "../../../history/index.ts";
import { type ManifestObject, treeOf } from "../../../manifest/index.ts";
import { digestOf, fieldOf, isJsonObject, type KubeObject, stringifyJson } from "../../../object/index.ts";
import { byIdentity, identityOf } from "./object-identity.ts";
import { withLiveGenerated } from "./take-over-live-values.ts";

type Manifests = Pick<Render, "objects" | "hooks">;
type Replacement = readonly [fresh: string, stored: string];

/** A shorter value may occur in a hook by chance. */
const MIN_LENGTH = 8;

/**
 * Copies the generated values from the `stored` objects. A field is generated if it differs in `twin`, another render of the
 * same input. Revisions store no hooks, so a hook gets a stored value only if it contains the whole value of such a field.
 */
export function withStoredValues(render: Manifests, twin: Manifests, stored: Render["objects"]): Manifests {
  const [twins, ran] = [byIdentity(twin.objects), byIdentity(stored)];
  const pairs = render.objects.map((each) => {
    const old = ran.get(identityOf(each));
    return [each, withLiveGenerated(each, [each, twins.get(identityOf(each))], old && treeOf(old))] as const;
  });
  const replacements = replacementsOf(pairs);
  return { objects: pairs.map(([, kept]) => kept), hooks: render.hooks.map((hook) => replaced(hook, replacements)) };
}

/** Like {@link withStoredValues}, but copies from the `live` objects of some hooks. Returns all hooks. */
export function withLiveHookValues(
  { hooks }: Manifests,
  twin: Manifests,
  live: ReadonlyMap<ManifestObject, KubeObject>,
): Render["hooks"] {
  const twins = byIdentity(twin.hooks);
  const pairs = hooks.map(
    (hook) => [hook, withLiveGenerated(hook, [hook, twins.get(identityOf(hook))], live.get(hook))] as const,
  );
  const replacements = replacementsOf(pairs);
  return pairs.map(([, kept]) => replaced(kept, replacements));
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

function replaced(hook: ManifestObject, replacements: readonly Replacement[]): ManifestObject {
  const replace = (text: string): string =>
    replacements.reduce((each, [fresh, stored]) => each.replaceAll(fresh, () => stored), text);
  const before = decoded(hook);
  // Leave the metadata alone, because the record identifies a hook by its name.
  const { metadata, ...content } = before;
  const after = { metadata, ...mapStrings(content, replace) };
  if (digestOf(after) === digestOf(before)) return hook;
  const tree = withSecretData(after, (text) => Buffer.from(text, "latin1").toString("base64"));
  return { ...hook, body: stringifyJson(tree), digest: digestOf(tree) };
}

/** An object's content. A Secret's values are decoded. */
function decoded(object: ManifestObject): Record<string, unknown> {
  return withSecretData(treeOf(object), (text) => Buffer.from(text, "base64").toString("latin1"));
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
