import * as v from "valibot";
import { KeelsonError } from "../errors/index.ts";
import type { PackageRef } from "../manifest/index.ts";
import { addonOfFile } from "../manifest/index.ts";
import type { Digest } from "../object/index.ts";
import type { RevisionMode, SetMember } from "./revision.ts";

/** Refers to a pack, which is compressed text stored in one or more Secrets. `chunks` is the number of Secrets. */
export interface PackRef {
  readonly name: string;
  readonly chunks: number;
}

/** The index entry for one object of a revision. It has everything except the object's JSON body. */
export interface IndexEntry extends SetMember {
  readonly mode: RevisionMode;
  readonly digest: Digest;
  readonly file: string;
  readonly line: number;
  /** Where the object's JSON is stored, as a position in {@link RevisionIndex.packs}. */
  readonly pack: number;
  readonly package?: PackageRef | undefined;
  /**
   * The object was removed from the source and is waiting to be pruned. It is not part of the add-on version that this
   * revision records.
   */
  readonly isLeaving?: true;
}

/** Lists a revision's objects, and the Secrets in which their JSON is stored. */
export interface RevisionIndex {
  readonly packs: readonly PackRef[];
  /** By object key. */
  readonly entries: ReadonlyMap<string, IndexEntry>;
}

/**
 * The schema of a {@link PackageRef} in stored data.
 * @internal The published types must not import valibot, which is bundled.
 */
export const PACKAGE_REF: v.GenericSchema<Omit<PackageRef, "isChart">> = v.object({
  name: v.string(),
  namespace: v.string(),
  mode: v.picklist(["Reconcile", "EnsureExists"]),
});

const HEAD = v.object({ packs: v.array(v.tuple([v.string(), v.number()])), leaving: v.optional(v.array(v.string())) });
const ENTRY = v.tuple([
  v.string(),
  v.string(),
  v.string(),
  v.number(),
  v.string(),
  v.number(),
  v.optional(v.intersect([PACKAGE_REF, v.object({ isChart: v.optional(v.boolean()) })])),
]);

/** Restores a stored {@link PackageRef}, and marks whether the object comes from a chart. */
export function markedAs({ name, namespace, mode }: Omit<PackageRef, "isChart">, isChart: boolean): PackageRef {
  return { name, namespace, mode, ...(isChart && { isChart }) };
}

/**
 * Serialises a revision's index as lines of JSON. The first line contains `packs` and the keys of the objects that are
 * marked `isLeaving`. Each further line describes one object.
 */
export function writeIndex({ packs, entries }: RevisionIndex): string {
  const leaving = [...entries].flatMap(([key, { isLeaving }]) => (isLeaving ? key : []));
  const head = { packs: packs.map(({ name, chunks }) => [name, chunks]), ...(leaving.length > 0 && { leaving }) };
  const lines = [JSON.stringify(head)];
  entries.forEach(({ mode, digest, file, line, pack, package: of }, key) => {
    lines.push(
      JSON.stringify([
        key,
        mode === "Reconcile" ? "R" : "E",
        digest,
        pack,
        file,
        line,
        ...(of === undefined ? [] : [{ ...of, isChart: of.isChart === true }]),
      ]),
    );
  });
  return `${lines.join("\n")}\n`;
}

/** The inverse of {@link writeIndex}. @throws KeelsonError Unreadable */
export function readIndex(text: string): RevisionIndex {
  const [head = "", ...lines] = text.trimEnd().split("\n");
  try {
    const { packs, leaving } = v.parse(HEAD, JSON.parse(head));
    const entries = withLeaving(readEntries(lines), new Set(leaving));
    return { packs: packs.map(([name, chunks]) => ({ name, chunks })), entries };
  } catch (cause) {
    throw new KeelsonError("Unreadable", "the index of the revision is damaged", { cause });
  }
}

/**
 * Parses the entries of an index. Earlier Keelson releases did not store `isChart`, so it is inferred for their entries: a
 * package is a chart if it has files under `templates/` and every object's recorded line number is 1.
 */
function readEntries(lines: readonly string[]): ReadonlyMap<string, IndexEntry> {
  const rows = lines.map((text) => v.parse(ENTRY, JSON.parse(text)));
  const templated = new Set(rows.filter((row) => row[4].includes("/templates/")).map((row) => row[6]?.name));
  for (const row of rows) if (row[5] !== 1) templated.delete(row[6]?.name);
  return new Map(
    rows.map(([key, letter, digest, pack, file, line, stored]) => {
      const mode = letter === "E" ? "EnsureExists" : "Reconcile";
      // Keelson itself adds the package's Namespace, with `keelson.yaml` as its file. Do not mark it as part of the chart.
      const isAdded = key.startsWith("Namespace/") && file.endsWith("/keelson.yaml");
      const of = stored && markedAs(stored, stored.isChart ?? (templated.has(stored.name) && !isAdded));
      return [key, { mode, digest, file, line, pack, package: of }];
    }),
  );
}

/** Sets `isLeaving` on the entries with these keys. */
export function withLeaving(entries: RevisionIndex["entries"], keys: ReadonlySet<string>): RevisionIndex["entries"] {
  if (keys.size === 0) return entries;
  return new Map([...entries].map(([key, entry]) => [key, keys.has(key) ? { ...entry, isLeaving: true } : entry]));
}

/** Merges two indexes. */
export function joinIndexes(a: RevisionIndex, b: RevisionIndex): RevisionIndex {
  if (b.entries.size === 0) return a;
  const shifted = [...b.entries].map(([key, entry]) => [key, { ...entry, pack: entry.pack + a.packs.length }] as const);
  return { packs: [...a.packs, ...b.packs], entries: new Map([...a.entries, ...shifted]) };
}

/** The name of the add-on that the entry's object belongs to. */
export function addonOfEntry({ file, package: of }: Pick<IndexEntry, "file" | "package">): string {
  return of?.name ?? addonOfFile(file);
}
