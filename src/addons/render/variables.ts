// Substitutes a package's variables in its rendered objects.
import { posix } from "node:path";
import { isKeelsonError, KeelsonError } from "../../base/errors/index.ts";
import { loadText, type ManifestObject } from "../../kubernetes/manifest/index.ts";
import { formatPath, type JsonObject, parseJson, stringifyJson } from "../../kubernetes/object/index.ts";
import {
  confidentialValues,
  DESCRIPTOR_FILE,
  Expansion,
  type PackageFiles,
  quotesIn,
  renderedPaths,
  type ScalarPath,
  substituteObject,
  substituteText,
  type ValidPackage,
  variablesOf,
} from "../source/index.ts";
import { FieldTypes, type TypeAt } from "./field-types.ts";
import type { ChartContext } from "./helm.ts";
import { runsAsFlux } from "./live-results.ts";

/** What the results of variables depend on, apart from the package. */
export interface VariablesContext extends Pick<ChartContext, "client" | "definitions" | "keepsLiveResults"> {
  /** The render has placeholders for the package's secret values, which garble the variables in encrypted text. */
  readonly isTwin?: boolean;
  readonly signal: AbortSignal;
}

type TreePackage = ValidPackage & { readonly tree: PackageFiles };

/** A package's objects with their variables replaced. */
interface Substituted {
  readonly objects: readonly ManifestObject[];
  /** The variables that stay as they are written, because `spec.substituteFrom` was not read. */
  readonly unresolved?: readonly string[];
}

/** The text that an error is about, and the variable in it, if it is about one. */
interface Culprit {
  readonly text: string;
  readonly path: ScalarPath;
  readonly name?: string;
}

/**
 * @param written objects whose bodies are as they are written: see `asWritten`
 * @throws KeelsonError for the first variable that is not defined
 */
export async function withVariables(
  written: readonly ManifestObject[],
  found: TreePackage,
  { client, signal, definitions = [], keepsLiveResults = false, isTwin = false }: VariablesContext,
): Promise<Substituted> {
  const unresolved = new Set<string>();
  const substituted = substituterOf(found, isTwin, unresolved);
  const types = new FieldTypes([...written, ...definitions], client, signal);
  const { namespace } = found.descriptor.metadata;
  const objects: ManifestObject[] = [];
  const expansion = new Expansion("package");
  for (const object of written) {
    // Most objects get no number or boolean from a variable, and need no schema.
    let needsSchema = false;
    const guessed = substituted(object, () => {
      needsSchema = true;
      return "other";
    });
    const results = needsSchema ? substituted(object, await types.of(parseJson(object.body) as JsonObject)) : guessed;
    expansion.count(object.body, results.map(({ body }) => body).join(""));
    const mayRun = keepsLiveResults && client !== undefined && object.body.includes("$");
    const earlier = mayRun ? substituted(object) : [];
    for (const [at, exact] of results.entries()) {
      const asFlux = earlier[at] ?? exact;
      const isKept =
        mayRun && asFlux.body !== exact.body && (await runsAsFlux({ asFlux, exact }, { client, signal, namespace }));
      objects.push(isKept ? asFlux : exact);
    }
  }
  return { objects, ...(unresolved.size > 0 && { unresolved: [...unresolved].sort() }) };
}

/** Returns a function that substitutes in one object: without `typeAt`, as Flux does. It adds to `unresolved`. */
function substituterOf(
  found: TreePackage,
  isTwin: boolean,
  unresolved: Set<string>,
): (object: ManifestObject, typeAt?: TypeAt) => readonly ManifestObject[] {
  const { descriptor, tree } = found;
  const variables = variablesOf(descriptor, tree);
  const isQuoted = quotesIn(descriptor, tree);
  const mayLackSome = descriptor.clusterVariables === undefined && (descriptor.spec.substituteFrom?.length ?? 0) > 0;
  const secrets = confidentialValues(found);
  // A password may contain what looks like a variable.
  const shown = (name: string): string =>
    secrets.some((each) => mentions(each, name)) ? "in an encrypted value" : name;

  return (object, typeAt) => {
    let culprit: Culprit | undefined;
    const substitute = (text: string, path: ScalarPath, keepsLines = false): string => {
      culprit = { text, path };
      const onUndefined = (name: string): void => {
        if (mayLackSome || isTwin) return void unresolved.add(shown(name));
        culprit = { text, path, name };
        const remedy =
          "set it in spec.substitute or spec.substituteFrom, give it a default, or write $${ for the text ${";
        throw new KeelsonError("InvalidManifest", `the variable ${shown(name)} is not defined: ${remedy}`);
      };
      return substituteText(text, variables, { onUndefined, isLenient: isTwin, keepsLines });
    };
    try {
      const content = parseJson(object.body) as JsonObject;
      const fields = typeAt && { typeAt, isQuoted: (text: string, path: ScalarPath) => isQuoted(content, text, path) };
      const result = substituteObject(content, substitute, fields);
      culprit = undefined;
      return loaded(result, object);
    } catch (error) {
      if (!isKeelsonError(error)) throw error;
      const field = culprit === undefined ? "" : `, ${formatPath(culprit.path)}`;
      const subject = `${placeOf(culprit, object, found)}: ${object.kind} ${object.name}${field}`;
      throw new KeelsonError("InvalidManifest", `${subject}: ${error.message}`);
    }
  };
}

function loaded(object: JsonObject, { origin, warnings }: ManifestObject): readonly ManifestObject[] {
  const { objects, problems } = loadText(stringifyJson(object), origin.file);
  if (problems[0] !== undefined) throw new KeelsonError(problems[0].code, `with its variables, ${problems[0].message}`);
  return objects.map((each) => ({ ...each, origin, warnings }));
}

function mentions(text: string, name: string): boolean {
  return new RegExp(`(?<!\\$)\\$\\{#?${name}(?!\\w)`).test(text);
}

/** kustomize does not tell where a field comes from, so this searches the files for the text. */
function placeOf(
  culprit: Culprit | undefined,
  object: ManifestObject,
  { folder, descriptor, tree }: TreePackage,
): string {
  const { file, line } = object.origin;
  if (culprit === undefined) return `${file}:${line}`;
  const { text, name } = culprit;
  const isSuspect = (each: string): boolean => (name === undefined ? isMalformed(each) : mentions(each, name));
  const wanted = text.split("\n").find(isSuspect)?.trim() ?? text;
  const places = renderedPaths(descriptor.spec, tree).flatMap((path) => {
    const content = new TextDecoder().decode(tree.get(path)?.read());
    const own = posix.join(folder, path);
    const isOfObject = content.includes(object.kind) && content.includes(object.name);
    return content.split("\n").flatMap((each, at) => {
      if (each.trimStart().startsWith("#") && each.trim() !== wanted) return [];
      if (name === undefined ? !each.includes(wanted) : !isSuspect(each)) return [];
      const likeness = [own === file && at + 1 >= line, each.includes(wanted), isOfObject].filter(Boolean).length;
      return [{ place: `${own}:${at + 1}`, likeness }];
    });
  });
  const isPatched = isSuspect(JSON.stringify([descriptor.spec.patches, descriptor.spec.images]));
  const [best] = places.sort((a, b) => b.likeness - a.likeness);
  return best?.place ?? (isPatched ? `${folder}/${DESCRIPTOR_FILE}` : `${file}:${line}`);
}

function isMalformed(text: string): boolean {
  try {
    substituteText(text, {}, { onUndefined: () => undefined });
    return false;
  } catch (error) {
    if (!isKeelsonError(error)) throw error;
    return true;
  }
}
