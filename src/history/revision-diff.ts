import { secretMaskOf, treeOf } from "../manifest/index.ts";
import { type FieldChange, fieldDiff, type ObjectRef, refKey, type SecretMask } from "../object/index.ts";
import { compareSets, type Revision, type RevisionObject, type SetMember } from "./revision.ts";

/** One object that differs between two revisions. */
export interface RevisionChange {
  readonly action: "added" | "changed" | "removed";
  readonly ref: ObjectRef;
  /** The object's file in the later revision or, if the object was removed, in the earlier revision. */
  readonly file: string;
  readonly line: number;
  /** The changed fields, with Secret values masked. Empty if only the object's mode (such as `EnsureExists`) differs. */
  readonly fields: readonly FieldChange[];
}

/** The differences from `a` to `b`, sorted by object key. Pure. */
export function diffRevisions(
  a: Revision,
  b: Revision,
  mask: SecretMask = maskOfRevisions(a, b),
): readonly RevisionChange[] {
  const [before, after] = [byKey(a), byKey(b)];
  const { added, changed, removed } = compareSets(membersOf(before), membersOf(after));
  const changes = [
    ...added.map((key) => changeOf("added", undefined, after.get(key))),
    ...changed.map((key) => changeOf("changed", before.get(key), after.get(key))),
    ...removed.map((key) => changeOf("removed", before.get(key), undefined)),
  ];
  return changes
    .flat()
    .map((change) => ({ ...change, fields: mask.changes(change.fields) }))
    .sort((one, other) => (refKey(one.ref) < refKey(other.ref) ? -1 : 1));
}

/** The mask for the Secrets in these revisions. */
export function maskOfRevisions(...revisions: readonly Pick<Revision, "contents">[]): SecretMask {
  return secretMaskOf(revisions.flatMap(({ contents }) => contents.map(({ manifest }) => manifest)));
}

function byKey({ contents }: Revision): ReadonlyMap<string, RevisionObject> {
  return new Map(contents.map((object) => [refKey(object.ref), object]));
}

function membersOf(objects: ReadonlyMap<string, RevisionObject>): ReadonlyMap<string, SetMember> {
  return new Map([...objects].map(([key, { mode, manifest }]) => [key, { mode, digest: manifest.digest }]));
}

function changeOf(
  action: RevisionChange["action"],
  before: RevisionObject | undefined,
  after: RevisionObject | undefined,
): readonly RevisionChange[] {
  const shown = after ?? before;
  if (shown === undefined) return [];
  const { file, line } = shown.manifest.origin;
  const trees = [before, after].map((object) => (object === undefined ? undefined : treeOf(object.manifest)));
  return [{ action, ref: shown.ref, file, line, fields: fieldDiff(trees[0], trees[1], { ignore: [] }) }];
}
