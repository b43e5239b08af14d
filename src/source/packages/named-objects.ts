// Searches a chart's templates or a kustomization's resources for an object, without rendering them. Finds the object only
// if its kind and name are written as literal text.
import { FileError } from "../directory/file-system.ts";
import type { PackageFiles } from "../directory/package-tree.ts";

const KIND = /^kind:[ \t]*["']?(\w+)/m;
/** The value of `metadata`: the rest of its line, and the following lines that are indented, comments or template actions. */
const METADATA = /^metadata:.*(?:\n(?:[ \t#{].*)?$)*/m;
const NAME = /(?:^|[{,])[ \t]*name:[ \t]*["']?([\w.:-]+)["']?[ \t]*(?:$|[,}#])/gm;

/** Whether a YAML file of the package has a document with this literal `kind` and `metadata.name`. */
export function namesObject(
  tree: PackageFiles,
  { kind, name }: { readonly kind: string; readonly name: string },
): boolean {
  try {
    return [...tree].some(([path, file]) => /\.ya?ml$/.test(path) && file.derive(namedIn).has(`${kind} ${name}`));
  } catch (error) {
    if (!(error instanceof FileError)) throw error;
    // A file has changed since the snapshot and cannot be checked. Assume that it names the object.
    return true;
  }
}

function namedIn(bytes: Uint8Array): ReadonlySet<string> {
  const documents = new TextDecoder().decode(bytes).replaceAll("\r", "").split(/^---/m);
  return new Set(
    documents.flatMap((text) => {
      const [kind, metadata = ""] = [KIND.exec(text)?.[1], METADATA.exec(text)?.[0]];
      return kind === undefined ? [] : [...metadata.matchAll(NAME)].map(([, name]) => `${kind} ${name}`);
    }),
  );
}
