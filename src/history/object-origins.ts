// Finds the objects that an add-on has taken over from other add-ons. Its rollback did not introduce them, and so keeps them.
import { ifForbidden, isKeelsonError } from "../errors/index.ts";
import type { Members } from "./addon-changes.ts";
import { renamedAddons } from "./renamed-addons.ts";
import type { RevisionSummary } from "./revision.ts";
import { addonOfEntry } from "./revision-index.ts";
import type { RevisionStore } from "./revision-store.ts";

/** The objects of a revision, and the name that an add-on has in it. */
interface NamedIn {
  readonly all: Members;
  readonly name: string;
  /** The revision before it is damaged, so any add-on may have had an object that seems new. */
  readonly followsDamaged?: boolean;
}

type ReadRevision = Required<Omit<NamedIn, "name">> & { readonly summary: RevisionSummary };

/**
 * Whether another add-on had the object in the first of these revisions that has it, or in the revision that added it last.
 * Pure.
 */
export function isFromOtherAddon(key: string, revisions: readonly NamedIn[]): boolean {
  const origins = [
    revisions.find(({ all }) => all.has(key)),
    revisions[revisions.findLastIndex(({ all }) => !all.has(key)) + 1],
  ];
  return origins.some((origin) => {
    const entry = origin?.all.get(key);
    return entry !== undefined && (addonOfEntry(entry) !== origin?.name || origin.followsDamaged === true);
  });
}

/** Reads the objects of each revision. Skips those that are damaged, or have just expired. */
export async function readMembers(
  store: Pick<RevisionStore, "members">,
  revisions: readonly RevisionSummary[],
  signal: AbortSignal,
): Promise<readonly ReadRevision[]> {
  const read: ReadRevision[] = [];
  let followsDamaged = false;
  for (const summary of revisions) {
    try {
      read.push({ summary, all: await store.members(summary.revision, signal), followsDamaged });
      followsDamaged = false;
    } catch (error) {
      if (isKeelsonError(error, "Unreadable")) followsDamaged = true;
      else if (!isKeelsonError(error, "NotFound")) throw error;
    }
  }
  return read;
}

/** The keys of the objects that other add-ons may have added since `revision`. `addon` is the name in that revision. */
export async function addedByOthers(
  store: Pick<RevisionStore, "list" | "members">,
  { addon, revision }: { readonly addon: string; readonly revision: number },
  signal: AbortSignal,
): Promise<ReadonlySet<string>> {
  const since: NamedIn[] = [];
  const revisions = (await store.list(signal).catch(ifForbidden)) ?? [];
  const later = revisions.filter((each) => each.revision >= revision);
  for (const each of await readMembers(store, later, signal)) {
    const { name = addon, all: before = new Map() } = since.at(-1) ?? {};
    since.push({ ...each, name: renamedAddons(before, each.all).get(name) ?? name });
  }
  const added = new Set(since.flatMap(({ all }) => [...all.keys()].filter((key) => !since[0]?.all.has(key))));
  return new Set([...added].filter((key) => isFromOtherAddon(key, since)));
}
