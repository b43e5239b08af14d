// Gives the new render of a package with data the generated values that its Secrets have. A volume was initialized with them,
// so only `keelson refresh` replaces them.
import { KeelsonError } from "../../errors/index.ts";
import type { Render } from "../../history/index.ts";
import { identityOf, type ManifestObject } from "../../manifest/index.ts";
import { digestOf, isSecret } from "../../object/index.ts";
import {
  describeField,
  differences,
  type Earlier,
  exchanged,
  fieldsOf,
  firstExpiry,
  keptPasswords,
  mapFields,
  type Obstacle,
  type Passwords,
  passwordsIn,
  placeOf,
  type Shapes,
  textsOf,
  withDropped,
} from "../../render/index.ts";
import { currentPasswords } from "../cycle/current-passwords.ts";
import { type Addon, activeOf } from "../decide/index.ts";
import type { Renders } from "../take-over/candidate.ts";
import { locateHook, mapInParallel } from "../take-over/managers.ts";
import { declaresData, ownsData } from "./passwords.ts";
import type { Change } from "./step.ts";
import { activeRender, lastRender, loadRender } from "./stored-render.ts";

/** A change, and whether it continues an installation, or finds what an uninstall has left of one. */
export interface Keeping extends Change {
  readonly continues: boolean;
  /** A recent `keelson adopt` allows it to keep a field that an edit may concern. */
  readonly isAccepted?: boolean;
}

/** A render with the values that it keeps. */
export interface Kept {
  readonly render: Render;
  /** Gives another render of the same input the same passwords, so that it differs only in other generated fields. */
  readonly alike: (twin: Render) => Render;
}

const CAUSES: Readonly<Record<Obstacle["cause"] | "renamed", string>> = {
  edited: "is computed from a generated value and from input that has changed",
  ambiguous: "has changed so much that its generated values cannot be told apart",
  new: "is new, and is computed from a generated value",
  merged: "now shares its generated value with a field that has another one",
  unknown: "is generated, and may also depend on what you have changed",
  renamed: "is new, and a generated field of that Secret is gone",
};

/** Whether a change carries out a `keelson refresh`, or its undo. */
export function isRefresh({ request, addon }: Change): boolean {
  return request.refresh !== undefined && request.refresh !== addon.refreshed;
}

/**
 * Leaves the render of a package without data as it is. Writes nothing.
 *
 * @throws KeelsonError `Refused` if keeping a value would lose an edit, or make two fields disagree
 */
export async function withKeptPasswords(render: Render, renders: Renders, change: Keeping): Promise<Kept> {
  const { addon, name, ports, continues } = change;
  const current = continues ? currentPasswords(addon) : undefined;
  const secrets = generatedOf(render).filter(isSecret);
  const hasData = current !== undefined || (secrets.length > 0 && declaresData(render));
  const mayKeep = render.chart !== undefined && (secrets.length > 0 || hasGeneratedSecret(change));
  if (!hasData && !(mayKeep && continues && (await ownsData(addon, change)))) return { render, alike: (twin) => twin };
  const shapes: Shapes = secrets.length === 0 ? new Map() : await renders.shapes(render);
  const fresh = passwordsIn(render, shapes);
  const undone = isRefresh(change) ? ports.view.control.packages?.get(name)?.undoes : undefined;
  const earlierOf = await readEarlier(render, { ...change, current, restored: restoredBy(undone, change) });
  const renamed = renamedFields(render, fresh, { earlierOf, before: current && passwordsOfActive(change, current) });
  const kept = keptPasswords(fresh, shapes, (id) => earlierOf(renamed.moved.get(id) ?? id, fresh[id]?.isLookedUp));
  const replaces = isRefresh(change) && undone === undefined;
  if (!replaces) rejectObstacles([...kept.obstacles, ...renamed.obstacles], change);
  const to = replaces ? lookedUpOf(kept.passwords) : withSaltedHashes(kept.passwords, shapes, addon);
  const replaced = replaces ? { ...current, ...kept.passwords } : stillReplaced(undone, change);
  const own = withPasswords(render, fresh, to);
  const changed = {
    ...withKeptChecksums(own, shapes, activeRender(addon)?.details?.checksums),
    passwords: withDropped(own.passwords ?? {}, current),
    replacedPasswords: continues ? replaced : undefined,
  };
  return {
    render: withoutKeptMarks(changed, render),
    alike: (twin) => withPasswords(twin, passwordsIn(twin, shapes), to),
  };
}

function generatedOf(render: Render): readonly ManifestObject[] {
  return [...render.hooks, ...render.objects].filter((object) => render.generated?.has(identityOf(object)) === true);
}

function hasGeneratedSecret({ addon }: Change): boolean {
  return [...activeOf(addon).manifests.members].some(([key, each]) => each.isGenerated && key.startsWith("Secret/"));
}

function lookedUpOf(passwords: Passwords): Passwords {
  return Object.fromEntries(Object.entries(passwords).filter(([, { isLookedUp }]) => isLookedUp));
}

/** The salted hash of a looked-up field differs in each render. It stays unless that field or its other input has changed. */
function withSaltedHashes(passwords: Passwords, shapes: Shapes, addon: Addon): Passwords {
  const rendered = lastRender(addon)?.details?.passwords ?? {};
  const isRotated = Object.entries(lookedUpOf(passwords)).some(
    ([id, { parts }]) => parts[0]?.value !== rendered[id]?.parts[0]?.value,
  );
  if (isRotated) return passwords;
  const entries = Object.entries(passwords).map(([id, password]) => {
    const parts = password.parts.map((part, at) => {
      const earlier = rendered[id]?.parts.find(({ recipe }) => recipe === part.recipe);
      const isSalted = part.isHashOfLookup === true && shapes.get(id)?.slots[at]?.isSalted === true;
      return isSalted && earlier !== undefined ? { ...part, value: earlier.value } : part;
    });
    return [id, { ...password, parts }] as const;
  });
  return Object.fromEntries(entries);
}

/** Each later render carries what a refresh has replaced, until the next one. */
function replacedBy(refresh: number | undefined, { addon }: Change): Passwords | undefined {
  const render = addon.renders.findLast((each) => each.refresh === refresh && each.details?.replacedPasswords);
  return render?.details?.replacedPasswords;
}

/** What the next undo restores. After an undo, that is what the refresh before the undone one has replaced. */
function stillReplaced(undone: number | undefined, change: Change): Passwords | undefined {
  const { renders, refreshed } = change.addon;
  if (undone === undefined || undone !== refreshed) return replacedBy(refreshed, change);
  const restored = digestOf(replacedBy(undone, change) ?? {});
  const first = renders.findIndex(({ details }) => digestOf(details?.replacedPasswords ?? {}) === restored);
  return renders[first - 1]?.details?.replacedPasswords;
}

/** The passwords from before the refresh that a user undoes. If that refresh never became active, they are the current ones. */
function restoredBy(undone: number | undefined, change: Change): Passwords | undefined {
  const { addon, name } = change;
  if (undone === undefined) return undefined;
  if (undone !== addon.refreshed) return currentPasswords(addon);
  const replaced = replacedBy(undone, change);
  if (replaced !== undefined) return replaced;
  const message = `the values that the refresh of package ${name} has replaced are no longer stored. Nothing was written: set them in the chart's values, and run keelson refresh ${name}`;
  throw new KeelsonError("Refused", message);
}

/** An edit of an object that the package reconciles is drift, unless the chart looks the field up. Any other one counts. */
async function readEarlier(
  render: Render,
  change: Keeping & { readonly current: Passwords | undefined; readonly restored: Passwords | undefined },
): Promise<(id: string, isLookedUp?: boolean) => Earlier> {
  const { addon, ports, signal, current, restored, continues } = change;
  const { namespace } = render;
  const isRead = (object: ManifestObject): boolean => isSecret(object) || object.kind === "ConfigMap";
  const located = await mapInParallel(generatedOf(render).filter(isRead), (each) => locateHook(each, render, change));
  const fields = located.flatMap(({ object, live }) => (live === undefined ? [] : fieldsOf(object, namespace, live)));
  const live = new Map(fields.map(({ id, text }) => [id, text]));
  const members = [...activeOf(addon).manifests.members.values()].filter(({ isEnsureExists }) => !isEnsureExists);
  const active = textsOf((await ports.view.bodies.load(members, signal)).filter(isRead), namespace);
  const last =
    continues && current === undefined ? await loadRender(lastRender(addon), ports.view.bodies, signal) : undefined;
  const rendered = textsOf([...(last?.hooks ?? []), ...(last?.objects ?? [])].filter(isRead), namespace);
  return (id, isLookedUp = false) => {
    if (isLookedUp && live.has(id)) return { text: live.get(id) };
    if (restored?.[id] !== undefined && !isLookedUp) return { stored: restored[id] };
    return { text: active.get(id) ?? live.get(id) ?? rendered.get(id), stored: current?.[id] };
  };
}

/** Those of the current passwords whose field the active version has. */
function passwordsOfActive({ addon, ports }: Change, current: Passwords): readonly string[] {
  const members = [...activeOf(addon).manifests.members.values()].filter(({ isGenerated }) => isGenerated);
  const texts = textsOf(members.flatMap((member) => ports.view.bodies.get(member) ?? []).filter(isSecret), "");
  return Object.keys(current).filter((id) => texts.has(id));
}

/** A password moves with its key to a Secret with another name. If the key has another name, only a user can tell. */
function renamedFields(
  render: Render,
  fresh: Passwords,
  {
    earlierOf,
    before = [],
  }: { readonly earlierOf: (id: string) => Earlier; readonly before: readonly string[] | undefined },
): { readonly moved: ReadonlyMap<string, string>; readonly obstacles: readonly Blocked[] } {
  const texts = textsOf([...render.hooks, ...render.objects].filter(isSecret), render.namespace);
  const gone = before.filter((id) => !texts.has(id));
  const isNew = (id: string): boolean => earlierOf(id).text === undefined && earlierOf(id).stored === undefined;
  const older = new Set(
    Object.entries(fresh).flatMap(([id, { parts }]) => (isNew(id) ? [] : parts.map(({ value }) => value))),
  );
  const added = Object.keys(fresh).filter((id) => isNew(id) && fresh[id]?.parts.some(({ value }) => !older.has(value)));
  const sharing = (id: string, at: number): string[] =>
    gone.filter((each) => each.split(" ")[at] === id.split(" ")[at]);
  const moved = new Map(
    added.flatMap((id) => (sharing(id, 1).length === 1 ? [[id, sharing(id, 1).join()] as const] : [])),
  );
  const doubted = added.filter((id) => !moved.has(id) && sharing(id, 0).length > 0);
  return { moved, obstacles: doubted.map((id) => ({ id, cause: "renamed" })) };
}

interface Blocked {
  readonly id: string;
  readonly cause: keyof typeof CAUSES;
}

function rejectObstacles(obstacles: readonly Blocked[], change: Keeping): void {
  const { name, addon, found, continues, isAccepted = false } = change;
  const isEdit = continues && lastRender(addon)?.input !== found.input;
  const first = obstacles.find(({ cause }) => cause !== "unknown" || (isEdit && !isAccepted));
  if (first === undefined) return;
  const remedies: Partial<Record<Blocked["cause"], string>> = {
    new: "add that field to the live object, ",
    renamed: "add that field to the live object, ",
    unknown: `keep that field as it is with keelson adopt helm/${name}, `,
  };
  const message = `package ${name} has data, so it keeps its generated values, but ${describeField(first.id)} ${CAUSES[first.cause]}. Nothing was written: ${remedies[first.cause] ?? ""}undo the edit, set the password in the chart's values, or replace all generated values with keelson refresh ${name}`;
  throw new KeelsonError("Refused", message);
}

function withPasswords(render: Render, from: Passwords, to: Passwords): Render {
  const count = render.objects.length;
  const { objects: all, passwords } = exchanged([...render.objects, ...render.hooks], { ...render, from, to });
  const objects = all.slice(0, count);
  return { ...render, objects, hooks: all.slice(count), passwords, expiry: firstExpiry(objects) };
}

/**
 * A chart computes a checksum by running its templates again, with other random values. It stays as it was if neither those
 * templates nor the generated content has changed, so that no Pod restarts for nothing.
 */
function withKeptChecksums(render: Render, shapes: Shapes, earlier: Render["checksums"] = {}): Render {
  const { namespace } = render;
  const settings = generatedOf(render).filter((object) => isSecret(object) || object.kind === "ConfigMap");
  const content = [...textsOf(settings, namespace)].filter(([id]) => /^\S+ (?:data|binaryData)\b/.test(id));
  const places = new Set([...shapes].flatMap(([id, { kind }]) => (kind === "checksum" ? id.split(" ", 1) : [])));
  const checksums: Record<string, { value: string; recipe: string }> = {};
  const convert = (object: ManifestObject): ManifestObject =>
    mapFields(object, namespace, ({ id, text }) => {
      if (shapes.get(id)?.kind !== "checksum") return text;
      const recipe = digestOf([shapes.get(id)?.recipe, content]);
      checksums[id] = { value: earlier[id]?.recipe === recipe ? earlier[id].value : text, recipe };
      return checksums[id].value;
    });
  const objects = render.objects.map((object) => (places.has(placeOf(object, namespace)) ? convert(object) : object));
  return { ...render, objects, checksums };
}

/** A plan lists a field as generated only if it gets a new value. */
function withoutKeptMarks(render: Render, fresh: Render): Render {
  const unmarked = (object: ManifestObject, before: ManifestObject | undefined): ManifestObject => {
    const { generated, ...rest } = object;
    if (generated === undefined || before === undefined) return object;
    const kept = differences([before], [object]);
    const fields = generated.fields.filter((field) => !kept.includes(`${object.kind} ${object.name}: ${field}`));
    return fields.length === 0 ? rest : { ...rest, generated: { ...generated, fields } };
  };
  return {
    ...render,
    objects: render.objects.map((each, at) => unmarked(each, fresh.objects[at])),
    hooks: render.hooks.map((each, at) => unmarked(each, fresh.hooks[at])),
  };
}
