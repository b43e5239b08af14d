import { type GroupKind, type KubeObject, subtree } from "../../kubernetes/object/index.ts";
import { noteOf } from "../filled/applied-note.ts";
import { isOwnEntry, markOfField } from "../filled/find.ts";
import type { ObjectIdentity } from "../set.ts";

/** The keys of a Secret whose values are from another client. Undefined if it has none, and for other kinds. Needs only the metadata. Pure. */
export function writtenKeysOf(
  secret: KubeObject,
  { group, kind }: GroupKind,
  identity: ObjectIdentity,
): readonly string[] | undefined {
  if (kind !== "Secret" || group !== "") return undefined;
  const keysOf = (isOwn: boolean, field: string): readonly string[] =>
    (secret.metadata.managedFields ?? [])
      .filter((entry) => isOwnEntry(entry, identity) === isOwn)
      .flatMap(({ fieldsV1 }) => Object.keys(subtree(fieldsV1, field) ?? {}))
      .flatMap((key) => (key.startsWith("f:") ? key.slice(2) : []));
  const own = keysOf(true, "f:data");
  const { kept } = noteOf(secret);
  const keys = new Set([
    ...keysOf(false, "f:data").filter((key) => !own.includes(key)),
    ...keysOf(false, "f:stringData"),
    // Keelson owns a filled value that it had to send, as when it recreated the Secret.
    ...own.filter((key) => kept.length > 0 && kept.includes(markOfField(["f:data", `f:${key}`], ["data", key]))),
  ]);
  return keys.size === 0 ? undefined : [...keys].sort();
}
