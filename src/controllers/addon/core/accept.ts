// Stores what the leader's files say. Apart from a render, nothing else reads them.
import type { Draft } from "./draft.ts";
import { nextGeneration } from "./lag.ts";
import { manifestsOf } from "./manifests.ts";
import type { Files } from "./situation.ts";
import {
  type Addon,
  type AddonName,
  activeOf,
  type Item,
  type ObjectKey,
  renderOf,
  type Settings,
  type Source,
} from "./state.ts";

/** Accepts the files as the next generation. An add-on whose files are unchanged costs one comparison. */
export function accept(draft: Draft, files: Files): void {
  draft.set({ generation: nextGeneration(draft.situation), digest: files.digest });

  for (const [name, addon] of [...draft.state.addons])
    if (addon.source !== undefined && !files.addons.has(name))
      draft.putAddon(name, { ...edited(draft, addon), source: undefined, next: undefined });
  for (const [name, { source, settings }] of files.addons) {
    const addon = draft.state.addons.get(name) ?? { settings, lastEdit: 0, renders: [], history: [] };
    if (addon.source?.digest === source.digest) continue;
    draft.putAddon(name, withSource(edited(draft, addon), source, settings));
    noteProtections(draft, name);
  }
}

function edited({ state }: Draft, addon: Addon): Addon {
  return { ...addon, firstEdit: addon.firstEdit ?? state.settled + 1, lastEdit: state.generation };
}

function withSource(addon: Addon, read: Source, settings: Settings): Addon {
  if (hasError(read)) return { ...addon, source: despiteError(addon, read) };
  return { ...addon, source: read, settings, next: fitsNext(addon, read) ? addon.next : undefined };
}

function hasError({ error }: Source): boolean {
  return error !== undefined;
}

function fitsNext(addon: Addon, { input }: Source): boolean {
  return renderOf(addon, addon.next)?.input === input;
}

/** A plain add-on with an error adds and changes objects, and removes none. A package stays a package. */
function despiteError(addon: Addon, read: Source): Source {
  if (read.plain === undefined || runsAsPackage(addon)) return { ...read, input: undefined, plain: undefined };
  const before = addon.source?.plain ?? activeOf(addon).manifests;
  return { ...read, plain: manifestsOf([...before.members, ...read.plain.members]) };
}

function runsAsPackage(addon: Addon): boolean {
  return addon.source?.plain === undefined && activeOf(addon).render !== undefined;
}

/** Stores protections at once, because the version that has them may never become active. */
function noteProtections(draft: Draft, name: AddonName): void {
  const addon = draft.state.addons.get(name);
  if (addon === undefined) return;
  for (const key of activeOf(addon).manifests.members.keys()) {
    const item = draft.state.inventory.get(key);
    if (item?.addon !== name) continue;
    const isProtected = isProtectedBy(addon, key, item);
    if (isProtected !== (item.isProtected === true)) draft.putItem(key, { ...item, isProtected });
  }
}

/** Whether an add-on's files protect an object. Only valid files that mention the object can end a protection. */
export function isProtectedBy({ source, settings }: Addon, key: ObjectKey, item: Item | undefined): boolean {
  if (source?.protects.has(key) === true || settings.mode !== "Reconcile") return true;
  return item?.isProtected === true && (source?.error !== undefined || source?.mentions.has(key) !== true);
}
