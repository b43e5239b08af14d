// Searches a chart's templates or a kustomization's resources for an object, without rendering them.
import { type ManifestObject, namespaceOf, protectionsOf, type SourceFile } from "../../manifest/index.ts";
import { hasProtection, MODE_LABEL } from "../../object/index.ts";
import { FileError } from "../directory/file-system.ts";
import { isTree, type PackageFiles } from "../directory/package-tree.ts";

const KIND = /^kind:[ \t]*["']?(\w+)/m;
/** The value of `metadata`: the rest of its line, and the following lines that are indented, comments or template actions. */
const METADATA = /^metadata:.*(?:\n(?:[ \t#{].*)?$)*/m;
const NAME = /(?:^|[{,])[ \t]*name:[ \t]*["']?([\w.:-]+)["']?[ \t]*(?:$|[,}#])/gm;
/** A label or annotation with a prefix, whose value is one literal word, or a list of options such as `A=b,C=d`. */
const ENTRY = /(?<![\w.-])([\w.-]+\/[\w.-]+)["']?:[ \t]*["']?(\w+(?:=\w+(?:, ?\w+=\w+)*)?)["']?[ \t]*(?=$|[,{}])/gm;
const COMMENT = /(?:^|[ \t])#.*/gm;

/** Maps each document of a file to the keys that protect it. A document is `KIND NAME`, or only `KIND` if a template builds its name. */
type Documents = ReadonlyMap<string, readonly string[]>;

/** The objects whose `kind` and `metadata.name` are literal in a YAML file of the package, each as `KIND NAME`. */
export function namedObjects(tree: PackageFiles): readonly string[] {
  const names: string[] = [];
  search(tree, (documents) => {
    for (const each of documents.keys()) if (each.includes(" ")) names.push(each);
    return false;
  });
  return names;
}

/** Like {@link namedObjects}, for one file of a snapshot. Its invalid documents count too. */
export function objectsNamedIn(file: SourceFile): readonly string[] {
  if (isTree(file)) return namedObjects(file.members);
  const unread = file.problems.flatMap(({ named, identity = named }) => identity ?? []);
  return [...file.objects, ...unread].map(({ kind, name }) => `${kind} ${name}`);
}

/**
 * Whether the document of an object has a protection from pruning that the last render (`rendered`) lacks, whatever the chart's
 * values. If a template builds the name, any such document of the object's kind and file counts.
 */
export function protectsObject(
  tree: PackageFiles,
  object: ManifestObject,
  rendered: readonly ManifestObject[],
): boolean {
  const { kind, name, origin } = object;
  const addsKey = (keys: readonly string[] | undefined, isOfDocument: (each: ManifestObject) => boolean): boolean =>
    (keys ?? []).some(
      (key) => !rendered.some((each) => each.kind === kind && isOfDocument(each) && protectionsOf(each).includes(key)),
    );
  const protects = (documents: Documents, path: string): boolean =>
    addsKey(
      documents.get(`${kind} ${name}`),
      (each) => each.name === name && namespaceOf(each) === namespaceOf(object),
    ) ||
    (origin.file.endsWith(`/${path}`) && addsKey(documents.get(kind), (each) => each.origin.file === origin.file));
  return search(tree, protects) ?? false;
}

/** Whether any YAML file matches. Undefined if a file has changed since the snapshot, and cannot be checked. */
function search(tree: PackageFiles, matches: (documents: Documents, path: string) => boolean): boolean | undefined {
  try {
    return [...tree].some(([path, file]) => /\.ya?ml$/.test(path) && matches(file.derive(documentsIn), path));
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    return undefined;
  }
}

function documentsIn(bytes: Uint8Array): Documents {
  const documents = new Map<string, readonly string[]>();
  for (const text of new TextDecoder().decode(bytes).replaceAll("\r", "").split(/^---/m)) {
    const [kind, metadata = ""] = [KIND.exec(text)?.[1], METADATA.exec(text)?.[0]];
    if (kind === undefined) continue;
    const names = [...metadata.matchAll(NAME)].map(([, name]) => `${kind} ${name}`);
    for (const each of names.length === 0 ? [kind] : names)
      documents.set(each, [...(documents.get(each) ?? []), ...unconditionalProtections(metadata)]);
  }
  return documents;
}

/** The keys of the protections in `metadata` that are outside any conditional template block. */
function unconditionalProtections(metadata: string): readonly string[] {
  return [...metadata.replace(COMMENT, "").matchAll(ENTRY)].flatMap(({ 1: key = "", 2: value = "", index, input }) => {
    if (key === MODE_LABEL ? value !== "EnsureExists" : !hasProtection({ annotations: { [key]: value } })) return [];
    const before = input.slice(0, index);
    return before.split(/\{\{-?\s*(?:if|with|range)\b/).length <= before.split(/\{\{-?\s*end\b/).length ? key : [];
  });
}
