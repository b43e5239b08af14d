import { posix } from "node:path";
import type { DesiredSet, LastingDoubt } from "../../../engine/index.ts";
import { describeUnreadable, WAS_EMPTY } from "../../../engine/index.ts";
import type { ObjectRef } from "../../../object/index.ts";
import { DESCRIPTOR_FILE, isDescriptorPath } from "../../../source/index.ts";
import { SAME_SOURCE } from "../state/saved-state.ts";
import { type SourceFacts, type Unresolved, unservedIn } from "./source-facts.ts";

/**
 * Maps each problem in the source, such as an unreadable file, to the sequence number of the desired set in which it began.
 */
export type Since = ReadonlyMap<string, number>;

/** The files and the desired set in which an object was last declared. */
export interface LastDeclared {
  /** All files that declared it at that time; empty if they are unknown. */
  readonly files: readonly string[];
  /** The number of the last desired set that declared it. */
  readonly set: number;
  /** True if it is among `SourceFacts.lost`. */
  readonly isLost?: boolean;
}

/** The input of {@link doubtsOf}. */
interface Seen {
  readonly desired: DesiredSet;
  readonly facts: SourceFacts;
  /** The sequence number of `desired`. */
  readonly set: number;
  /** The source's problems as of the previous desired set, and when each began. */
  readonly before: Since;
  /** Folders that have ever been mount points. */
  readonly mounts: ReadonlySet<string>;
  /** The name of the previous source. */
  readonly source: string | undefined;
}

/**
 * A doubt is a reason why an object may be missing from the source although no user removed it, such as an unreadable file.
 * The doubts are indexed, because they are queried for thousands of objects.
 */
export interface Doubts {
  readonly since: Since;
  /** The number of the desired set in which a file became unreadable or empty. */
  invalidSince(file: string): number | undefined;
  protectedBy(ref: ObjectRef, last: LastDeclared): string | undefined;
  doubtOf(last: LastDeclared, ignored?: readonly LastingDoubt[]): string | undefined;
  lastingDoubtOf(last: LastDeclared, ignored?: readonly LastingDoubt[]): string | undefined;
}

interface Doubt {
  readonly lasting?: LastingDoubt;
  readonly since: number;
  readonly reason: string;
}

/**
 * Records a problem in the source, and returns the sequence number of the desired set in which it began. If `began` is
 * omitted, an ongoing problem keeps its earlier number.
 */
type Note = (what: string, began?: number) => number;

/** Compares a source's current and previous state to find reasons why objects may be missing by accident. Pure. */
export function doubtsOf(seen: Seen): Doubts {
  const since = new Map<string, number>();
  const note: Note = (what, began = seen.before.get(what) ?? seen.set) => {
    since.set(what, began);
    return began;
  };
  const lasting = lastingDoubts(seen, note);
  const unreadable = [...unreadableDoubts(seen, note), ...emptyFileDoubts(seen, note)];
  const anywhere = [...lasting, newest(unreadable) ?? []].flat().sort((a, b) => b.since - a.since);
  const lastingOnly = anywhere.filter((doubt) => "lasting" in doubt);
  const byFile = new Map(unreadable.map((doubt) => [doubt.file, doubt]));
  const at = doubtsByPlace(seen, note);
  const stray = newest(strayDoubts(seen, note));
  const byName = unresolvedByName(seen, note);
  // Find when the source's newest problem began. If an object was still declared at that time, no problem can explain its
  // absence. That is true of most objects, so `doubtOf` can usually return at once.
  const latest = [...since.values()].reduce((a, b) => Math.max(a, b), Number.NEGATIVE_INFINITY);
  return {
    since,
    invalidSince: (file) => byFile.get(file)?.since ?? since.get(`blank ${file}`),
    doubtOf({ files, set, isLost }, ignored) {
      if (latest <= set) return undefined;
      // Report an error in the object's own file first, because it is more informative than an error elsewhere.
      const own = [...files.map((file) => byFile.get(file)), ...at(files), isLost ? stray : undefined];
      return firstAfter(set, files.length === 0 ? [...anywhere, ...own] : [...own, ...anywhere], ignored);
    },
    lastingDoubtOf: ({ set }, ignored) => (latest <= set ? undefined : firstAfter(set, lastingOnly, ignored)),
    protectedBy(ref, last) {
      const named = byName.get(ref.name)?.find((document) => mayMean(document, ref, last));
      return named === undefined ? undefined : describe(named);
    },
  };
}

function firstAfter(
  set: number,
  doubts: readonly (Doubt | undefined)[],
  ignored: readonly LastingDoubt[] = [],
): string | undefined {
  return doubts.find(
    (doubt) => doubt !== undefined && doubt.since > set && !ignored.some((each) => each === doubt.lasting),
  )?.reason;
}

/**
 * Finds the two doubts that last until a user confirms the deletion: the source was empty, or the set was switched to
 * another source. Fixing the files does not end them, because the current files do not show what the source contained
 * before.
 */
function lastingDoubts({ desired, facts, set, before, source }: Seen, note: Note): readonly Doubt[] {
  const doubts = [
    {
      what: "was empty",
      began: desired.isEmpty ? note("is empty") : before.get("was empty"),
      reason: WAS_EMPTY,
    },
    {
      what: "other source",
      began: source === facts.source || source === SAME_SOURCE ? before.get("other source") : set,
      reason: `it may have been applied from another source (path, --source or default namespace), and ${facts.source} does not declare it`,
    },
  ] as const;
  return doubts.flatMap(({ what, began, reason }) =>
    began === undefined ? [] : [{ since: note(what, began), reason, lasting: what }],
  );
}

function unreadableDoubts({ facts, before, set }: Seen, note: Note): readonly (Doubt & { readonly file: string })[] {
  return [...facts.unreadable].map(([key, file]) => {
    // The key of a package's error stays the same if its files are edited, so their digest is noted too. It has an entry of its
    // own, because earlier releases must recognize the error.
    const [input, prefix] = [facts.inputs?.get(file), `input ${key} `];
    const isEdited = input && [...before.keys()].some((each) => each.startsWith(prefix) && each !== prefix + input);
    const since = note(`unreadable ${key}`, isEdited ? set : undefined);
    if (input !== undefined) note(prefix + input, since);
    const reason = facts.isMissing ? "the directory cannot be read: restore it first" : describeUnreadable(file);
    return { file, since, reason };
  });
}

/**
 * An empty file counts as unreadable, because any object may have moved into it. Inside a package only the descriptor does,
 * because charts often have empty files. Those hold only the objects that they declared.
 */
function emptyFileDoubts({ facts }: Seen, note: Note): readonly (Doubt & { readonly file: string })[] {
  const folders = [...(facts.packages?.values() ?? [])].map((descriptor) => posix.dirname(descriptor));
  return [...facts.blank]
    .filter((file) => isDescriptorPath(file) || !folders.some((folder) => isBelow(file, folder)))
    .map((file) => ({ file, ...blankDoubt(file, note(`blank ${file}`)) }));
}

/**
 * A chart archive or kustomization without a descriptor may be a missing package whose folder was renamed. Other files of such
 * a folder are read as plain manifests, which either have errors or still name the package's objects.
 */
function strayDoubts({ facts }: Seen, note: Note): readonly Doubt[] {
  return (facts.strays ?? []).map((file) => ({
    since: note(`stray ${file}`),
    reason: `${file} may belong to a package whose ${DESCRIPTOR_FILE} is missing: restore ${DESCRIPTOR_FILE}, or remove the file`,
  }));
}

/**
 * Returns a function that finds doubts about an object, given the files that last declared it. There is a doubt if one of
 * those files is empty, or is in an unmounted folder. If the files are unknown, every empty file and unmounted folder
 * counts.
 */
function doubtsByPlace(
  { facts, mounts }: Seen,
  note: Note,
): (files: readonly string[]) => readonly (Doubt | undefined)[] {
  const blank = new Map([...facts.blank].map((file) => [file, blankDoubt(file, note(`blank ${file}`))]));
  const newestBlank = newest([...blank.values()]);
  const unmounted = [...mounts]
    .filter((folder) => !facts.mounts.has(folder))
    .map((folder) => ({ folder, doubt: unmountedDoubt(folder, note(`unmounted ${folder}`)) }));
  return (files) => {
    const isIn = (folder: string): boolean => files.length === 0 || files.some((file) => isBelow(file, folder));
    return [
      ...(files.length === 0 ? [newestBlank] : files.map((file) => blank.get(file))),
      ...unmounted.filter(({ folder }) => isIn(folder)).map(({ doubt }) => doubt),
    ];
  };
}

function blankDoubt(file: string, since: number): Doubt {
  return { since, reason: `${file} exists but declares nothing: remove the file if that is intended` };
}

function unmountedDoubt(folder: string, since: number): Doubt {
  const what = folder === "" ? "the directory" : `the folder ${folder}`;
  return { since, reason: `${what} is no longer mounted, or its volume is empty: restore it` };
}

function newest(doubts: readonly Doubt[]): Doubt | undefined {
  return doubts.reduce<Doubt | undefined>(
    (last, next) => (last === undefined || next.since > last.since ? next : last),
    undefined,
  );
}

function isBelow(file: string, folder: string): boolean {
  return folder === "" || file.startsWith(`${folder}/`);
}

interface Named extends Unresolved {
  readonly since: number;
}

function unresolvedByName({ facts, desired }: Seen, note: Note): ReadonlyMap<string, readonly Named[]> {
  const byName = new Map<string, Named[]>();
  for (const document of [...facts.unresolved, ...unservedIn(desired)]) {
    const { file, kind = "", namespace, name } = document;
    const named = { ...document, since: note(`unresolved ${file} ${kind} ${namespace} ${name}`) };
    const known = byName.get(name);
    if (known === undefined) byName.set(name, [named]);
    else known.push(named);
  }
  return byName;
}

/**
 * Whether a YAML document that cannot be applied could be the object's manifest with a typo. The caller has checked that
 * their names match. Any one of these conditions is then enough:
 * - The kind and namespace match too.
 * - The document appeared after the object was last declared, and has the same kind in any group, version or namespace.
 * - The document appeared after the object was last declared, and is in a file that may have declared the object.
 */
function mayMean(document: Named, ref: ObjectRef, { files, set }: LastDeclared): boolean {
  const isKind = document.kind === ref.kind;
  if (isKind && (ref.namespace === "" || ref.namespace === (document.namespace ?? ref.namespace))) return true;
  return document.since > set && (isKind || files.length === 0 || files.includes(document.file));
}

function describe({ file, line, kind = "something", name, why }: Named): string {
  return `${file}:${line} still names it (${kind} ${name}) and cannot be applied: ${why}`;
}
