// Searches a chart's templates or a kustomization's resources for an object, without rendering them.
import { isProtecting, type ManifestObject } from "../../manifest/index.ts";
import { hasProtection, MODE_LABEL } from "../../object/index.ts";
import { FileError } from "../directory/file-system.ts";
import type { PackageFiles } from "../directory/package-tree.ts";

const KIND = /^kind:[ \t]*["']?(\w+)/m;
/** The value of `metadata`: the rest of its line, and the following lines that are indented, comments or template actions. */
const METADATA = /^metadata:.*(?:\n(?:[ \t#{].*)?$)*/m;
const NAME = /(?:^|[{,])[ \t]*name:[ \t]*["']?([\w.:-]+)["']?[ \t]*(?:$|[,}#])/gm;
/** A label or annotation with a prefix, whose value is one literal word. */
const ENTRY = /(?<![\w.-])([\w.-]+\/[\w.-]+)["']?:[ \t]*["']?(\w+)["']?[ \t]*(?=$|[,{}])/gm;
const COMMENT = /(?:^|[ \t])#.*/gm;

/** The documents of a file, each as `KIND NAME`, or only as `KIND` if a template builds its name. */
type Documents = Readonly<Record<"all" | "protected", ReadonlySet<string>>>;

/** Whether a YAML file of the package has a document with this literal `kind` and `metadata.name`. */
export function namesObject(tree: PackageFiles, { kind, name }: Pick<ManifestObject, "kind" | "name">): boolean {
  return search(tree, ({ all }) => all.has(`${kind} ${name}`)) ?? true;
}

/**
 * Whether the document of an object is protected from pruning, whatever the chart's values. If a template builds the name, any
 * such document of the object's kind and file counts, unless the last render (`rendered`) already has a protected one.
 */
export function protectsObject(
  tree: PackageFiles,
  { kind, name, origin }: ManifestObject,
  rendered: readonly ManifestObject[],
): boolean {
  const isProtectedSibling = (each: ManifestObject): boolean =>
    each.kind === kind && each.origin.file === origin.file && isProtecting(each);
  const protects = (documents: Documents, path: string): boolean =>
    documents.protected.has(`${kind} ${name}`) ||
    (documents.protected.has(kind) && origin.file.endsWith(`/${path}`) && !rendered.some(isProtectedSibling));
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
  const documents = { all: new Set<string>(), protected: new Set<string>() };
  for (const text of new TextDecoder().decode(bytes).replaceAll("\r", "").split(/^---/m)) {
    const [kind, metadata = ""] = [KIND.exec(text)?.[1], METADATA.exec(text)?.[0]];
    if (kind === undefined) continue;
    const names = [...metadata.matchAll(NAME)].map(([, name]) => `${kind} ${name}`);
    for (const each of names.length === 0 ? [kind] : names) {
      documents.all.add(each);
      if (isAlwaysProtected(metadata)) documents.protected.add(each);
    }
  }
  return documents;
}

/** Whether `metadata` has a protection outside any conditional template block. */
function isAlwaysProtected(metadata: string): boolean {
  return [...metadata.replace(COMMENT, "").matchAll(ENTRY)].some(({ 1: key = "", 2: value = "", index, input }) => {
    if (key === MODE_LABEL ? value !== "EnsureExists" : !hasProtection({ annotations: { [key]: value } })) return false;
    const before = input.slice(0, index);
    return before.split(/\{\{-?\s*(?:if|with|range)\b/).length <= before.split(/\{\{-?\s*end\b/).length;
  });
}
