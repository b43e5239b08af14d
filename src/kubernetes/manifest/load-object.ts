import {
  detach,
  digestOf,
  type FieldPath,
  formatPath,
  isJsonObject,
  type JsonObject,
  KEELSON_PREFIX,
  mistypedMarks,
  stringifyJson,
} from "../object/index.ts";
import { argoHookFindings } from "./argo-hooks.ts";
import type { FlatItem } from "./flatten.ts";
import type { Interner } from "./interner.ts";
import { DocumentLines } from "./locate.ts";
import { type Finding, type Normalised, normalise } from "./normalise.ts";
import { findPlaceholder, type Placeholder } from "./placeholder.ts";
import { buildProblem, contentDigest, type ProblemParts } from "./problem.ts";
import type { DocumentName, ManifestIdentity, ManifestObject, Problem } from "./snapshot.ts";
import { findTemplateMark, type ValueDocument } from "./yaml/index.ts";

/**
 * State shared by the objects of one document. Values that require a scan of the document's text are computed on first use,
 * and cached.
 */
export class DocumentContext {
  readonly file: string;
  readonly interner: Interner;
  readonly lines: DocumentLines;
  readonly #text: string;
  #digest: string | undefined;
  #mayContainPlaceholder: boolean | undefined;

  constructor(document: ValueDocument, file: string, interner: Interner) {
    this.#text = document.text;
    this.file = file;
    this.interner = interner;
    this.lines = new DocumentLines(document);
  }

  get digest(): string {
    this.#digest ??= contentDigest(this.#text);
    return this.#digest;
  }

  /** Whether the document's text contains anything that looks like a template placeholder. */
  get mayContainPlaceholder(): boolean {
    this.#mayContainPlaceholder ??= findTemplateMark(this.#text) !== undefined;
    return this.#mayContainPlaceholder;
  }
}

/** An error in an object, before its file and line are added. */
type LoadError = Pick<ProblemParts, "message" | "identity"> & {
  readonly code?: ProblemParts["code"];
  readonly path?: FieldPath;
};

/**
 * Converts one item of a document to an object. On error, returns a function that builds the `Problem` instead of the
 * `Problem` itself, so that the caller can skip that work once a file has too many problems.
 */
export function loadObject(item: FlatItem, context: DocumentContext): ManifestObject | (() => Problem) {
  return new ObjectLoader(item, context).load();
}

const NO_WARNINGS: ManifestObject["warnings"] = [];

class ObjectLoader {
  readonly #item: FlatItem;
  readonly #context: DocumentContext;

  constructor(item: FlatItem, context: DocumentContext) {
    this.#item = item;
    this.#context = context;
  }

  load(): ManifestObject | (() => Problem) {
    const { value } = this.#item;
    if (!isJsonObject(value)) {
      const message = `found ${typeof value === "number" || typeof value === "bigint" ? "a number" : nameOf(value)} instead of an object with apiVersion and kind`;
      return () => this.#problem({ message });
    }
    const { object, findings } = withCanonicalKeys(value);
    const identity = identityOf(object);
    if ("message" in identity) return () => this.#problem(identity);
    const normalised = normalise(object);
    const placeholder = this.#context.mayContainPlaceholder ? findPlaceholder(normalised.object) : undefined;
    const fault = errorOfMetadata(normalised.object, identity) ?? errorOfPlaceholder(placeholder);
    if (fault !== undefined) return () => this.#problem(fault);
    const { fault: lossy } = normalised;
    if (lossy !== undefined) return () => this.#problem({ ...lossy, identity });
    const { metadata } = normalised.object;
    const remarks = [...findings, ...normalised.findings, ...mistypedMarks(metadata), ...argoHookFindings(metadata)];
    // A template placeholder in `apiVersion`, `kind`, the name or the namespace was rejected above. In any other field it
    // is only a warning: kubectl would apply the object too, and the API server may accept it.
    if (placeholder !== undefined) remarks.push({ message: placeholderMessage(placeholder), path: placeholder.path });
    return this.#object(normalised, identity, remarks);
  }

  #object({ object, initial }: Normalised, identity: ManifestIdentity, findings: readonly Finding[]): ManifestObject {
    const { file, interner } = this.#context;
    const metadata = isJsonObject(object.metadata) ? object.metadata : {};
    const ours = Object.entries(textsOf(metadata.annotations)).filter(([name]) => name.startsWith(KEELSON_PREFIX));
    return {
      apiVersion: interner.intern(identity.apiVersion),
      kind: interner.intern(identity.kind),
      // Names rarely repeat between objects, but an object's labels usually repeat its name, so share that string too.
      name: interner.intern(identity.name),
      namespace: identity.namespace === undefined ? undefined : interner.intern(identity.namespace),
      labels: interner.internRecord(textsOf(metadata.labels)),
      annotations: interner.internRecord(Object.fromEntries(ours)),
      body: detach(stringifyJson(object)),
      ...(initial === undefined ? {} : { initial: detach(stringifyJson(initial)) }),
      digest: detach(digestOf(object)),
      origin: { file, line: this.#item.line },
      ...hooksOf(textsOf(metadata.annotations)),
      warnings:
        findings.length === 0
          ? NO_WARNINGS
          : findings.map(({ message, path, isAdvice }) => ({
              message,
              line: this.#lineOf(path),
              ...(isAdvice && { isAdvice }),
            })),
    };
  }

  #problem({ code = "InvalidManifest", message, identity, path }: LoadError): Problem {
    const place = this.#item.path.length === 0 ? "" : `#${this.#item.path.join(".")}`;
    return buildProblem({
      code,
      message,
      file: this.#context.file,
      line: path === undefined ? this.#item.line : this.#lineOf(path),
      holds: identity === undefined,
      digest: this.#context.digest + place,
      identity,
      ...(identity === undefined ? { named: nameIn(this.#item.value) } : {}),
    });
  }

  #lineOf(path: FieldPath): number {
    const steps = path.filter((step) => typeof step === "string" || typeof step === "number");
    return this.#context.lines.ofPath([...this.#item.path, ...steps]);
  }
}

/**
 * Corrects the letter case of the keys `apiVersion` and `kind`. kubectl's decoder accepts any case, but the API server's
 * strict decoder does not.
 */
function withCanonicalKeys(value: JsonObject): { readonly object: JsonObject; readonly findings: readonly Finding[] } {
  const findings: Finding[] = [];
  let object = value;
  for (const name of ["apiVersion", "kind"]) {
    if (Object.hasOwn(object, name)) continue;
    const other = Object.keys(object).find((key) => key.toLowerCase() === name.toLowerCase());
    if (other === undefined) continue;
    findings.push({ message: `"${other}" is read as "${name}"`, path: [other] });
    object = Object.fromEntries(Object.entries(object).map(([key, part]) => [key === other ? name : key, part]));
  }
  return { object, findings };
}

function identityOf(object: JsonObject): ManifestIdentity | LoadError {
  for (const name of ["apiVersion", "kind"]) {
    const fault = errorOfText(object[name], [name]);
    if (fault !== undefined) return fault;
  }
  const { metadata } = object;
  if (!isJsonObject(metadata)) return { message: "metadata is missing", path: ["metadata"] };
  if (isAbsent(metadata.name) && !isAbsent(metadata.generateName)) {
    const message = "metadata.generateName without a name: it would become a new object each time; give it a name";
    return { message, path: ["metadata", "generateName"] };
  }
  const { apiVersion, kind } = object;
  const namespace = isAbsent(metadata.namespace) ? undefined : metadata.namespace;
  const fault =
    errorOfText(metadata.name, ["metadata", "name"]) ??
    (namespace === undefined ? undefined : errorOfText(namespace, ["metadata", "namespace"]));
  if (fault !== undefined) return fault;
  return {
    apiVersion: String(apiVersion),
    kind: String(kind),
    name: String(metadata.name),
    namespace: namespace === undefined ? undefined : String(namespace),
  };
}

/**
 * Reads the name and kind from an invalid document, whose full identity is unknown. Undefined if the name is missing or
 * contains a template placeholder.
 */
function nameIn(value: unknown): DocumentName | undefined {
  const metadata = isJsonObject(value) ? value.metadata : undefined;
  if (!isJsonObject(value) || !isJsonObject(metadata)) return undefined;
  const { name } = metadata;
  if (typeof name !== "string" || name === "" || findTemplateMark(name) !== undefined) return undefined;
  return { kind: typeof value.kind === "string" && value.kind !== "" ? value.kind : undefined, name };
}

function isAbsent(value: unknown): boolean {
  return value === undefined || value === null || value === "";
}

function errorOfText(value: unknown, path: FieldPath): LoadError | undefined {
  if (isAbsent(value)) return { message: `${formatPath(path)} is missing`, path };
  if (typeof value === "string") return undefined;
  return { message: `${formatPath(path)} is ${nameOf(value)}: quote it`, path };
}

/** Returns an error for a label or annotation value that is not a string. Checks a Secret's values in the same way. */
function errorOfMetadata(object: JsonObject, identity: ManifestIdentity): LoadError | undefined {
  const metadata = isJsonObject(object.metadata) ? object.metadata : {};
  for (const field of ["labels", "annotations"]) {
    const fault = errorOfTexts(metadata[field], ["metadata", field]);
    if (fault !== undefined) return { ...fault, identity };
  }
  // Check a Secret's values here. The server would reject a non-string too, but its message would quote the value.
  if (identity.kind !== "Secret" || identity.apiVersion !== "v1") return undefined;
  const fault = errorOfTexts(object.data, ["data"]) ?? errorOfTexts(object.stringData, ["stringData"]);
  if (fault === undefined) return undefined;
  const { path = [] } = fault;
  return { message: `${formatPath(path)} is not a string: quote it`, path, identity };
}

function errorOfPlaceholder(placeholder: Placeholder | undefined): LoadError | undefined {
  if (placeholder === undefined || !IDENTITY_PATHS.has(formatPath(placeholder.path))) return undefined;
  return { code: "UnrenderedTemplate", message: placeholderMessage(placeholder), path: placeholder.path };
}

function placeholderMessage({ text, path }: Placeholder): string {
  return `looks like an unrendered template: ${formatPath(path)} contains ${text}`;
}

/** A placeholder in these fields makes the object's identity unknown. */
const IDENTITY_PATHS = new Set(["apiVersion", "kind", "metadata.name", "metadata.namespace"]);

function errorOfTexts(value: unknown, path: FieldPath): LoadError | undefined {
  if (value === undefined) return undefined;
  if (!isJsonObject(value)) return { message: `${formatPath(path)} is ${nameOf(value)}, not a mapping`, path };
  for (const [name, text] of Object.entries(value)) {
    if (typeof text === "string") continue;
    const place = [...path, name];
    return { message: `${formatPath(place)} is ${nameOf(text)}: quote it`, path: place };
  }
  return undefined;
}

function textsOf(value: unknown): Readonly<Record<string, string>> {
  if (!isJsonObject(value)) return {};
  return Object.fromEntries(Object.entries(value).map(([name, text]) => [name, String(text)]));
}

/** Describes a value's type for an error message: `the number 5`, `a list`. */
function nameOf(value: unknown): string {
  if (Array.isArray(value)) return "a list";
  if (isJsonObject(value)) return "a mapping";
  if (typeof value === "number" || typeof value === "bigint") return `the number ${value}`;
  if (typeof value === "boolean") return `the boolean ${value}`;
  return value === null ? "null" : "a string";
}

function hooksOf(annotations: Readonly<Record<string, string>>): Pick<ManifestObject, "hooks"> {
  const events = annotations["helm.sh/hook"];
  return events === undefined ? {} : { hooks: events.split(",").map((event) => detach(event.trim().toLowerCase())) };
}
