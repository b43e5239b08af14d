import * as v from "valibot";
import type { Document } from "../../manifest/index.ts";
import { DocumentLines, lineAt, readDocuments } from "../../manifest/index.ts";
import { editDistance, fieldOf, formatPath } from "../../object/index.ts";

/** The `apiVersion` of a descriptor. */
export const DESCRIPTOR_API_VERSION = "keelson.dev/v1alpha1";

/** A package's `keelson.yaml`, with its defaults. `deploy/schemas/addon.json` describes the same format for editors. */
export interface Descriptor {
  readonly metadata: { readonly name: string; readonly namespace: string };
  readonly spec: {
    /** Paths relative to the package's folder. */
    readonly manifests: readonly string[];
    readonly mode: "Reconcile" | "EnsureExists" | "Unmanaged";
  };
}

/** The result of reading a `keelson.yaml`. */
export type ParsedDescriptor =
  | {
      readonly kind: "valid";
      readonly descriptor: Descriptor;
      readonly lineOf: (path: readonly (string | number)[]) => number;
    }
  /** `name` is the package's, if that much can be read. */
  | { readonly kind: "invalid"; readonly errors: readonly DescriptorError[]; readonly name: string | undefined }
  /** It is empty, or a plain manifest that happens to have this file name. */
  | { readonly kind: "other" };

/** What is wrong at one line of a descriptor. */
export interface DescriptorError {
  readonly line: number;
  readonly message: string;
}

const DNS_LABEL = /^[a-z0-9](?:[-a-z0-9]*[a-z0-9])?$/;
/** Recognises a descriptor that does not parse. */
const GROUP_IN_TEXT = /apiVersion["']?\s*:\s*["']?keelson\.dev\b/i;

function label(maxLength: number): v.GenericSchema<string> {
  const message = `must be at most ${maxLength} lower-case letters, digits or "-", and start and end with a letter or digit`;
  return v.pipe(v.string("must be text"), v.regex(DNS_LABEL, message), v.maxLength(maxLength, message));
}

/** A mapping that rejects unknown fields, and suggests the right one. */
function mapping<E extends v.ObjectEntries>(entries: E): v.StrictObjectSchema<E, v.ErrorMessage<v.StrictObjectIssue>> {
  const known = Object.keys(entries);
  return v.strictObject(entries, ({ expected, input }: v.StrictObjectIssue) => {
    if (expected === "Object") return "must be a mapping";
    if (expected !== "never") return "is missing";
    const near = known.find((name) => editDistance(String(input).toLowerCase(), name.toLowerCase()) <= 2);
    return `is an unknown field: ${near === undefined ? `the fields are ${known.join(", ")}` : `did you mean ${near}?`}`;
  });
}

/** Helm's limit for release names. */
const NAME = label(53);
const TEXTS = v.optional(v.record(v.string(), v.string("must be text: quote it"), "must be a mapping"));

const SCHEMA = mapping({
  apiVersion: v.literal(DESCRIPTOR_API_VERSION, `must be ${DESCRIPTOR_API_VERSION}`),
  kind: v.literal("Addon", "must be Addon"),
  metadata: mapping({ name: NAME, namespace: v.optional(label(63), "kube-system"), labels: TEXTS, annotations: TEXTS }),
  spec: mapping({
    manifests: v.pipe(
      v.array(v.string("must be a file name"), "must be a list of files, such as [release.yaml]"),
      v.nonEmpty("must name at least one file"),
    ),
    mode: v.optional(
      v.picklist(["Reconcile", "EnsureExists", "Unmanaged"], "must be Reconcile, EnsureExists or Unmanaged"),
      "Reconcile",
    ),
  }),
});

/** Reads a `keelson.yaml`. Never throws. */
export function parseDescriptor(source: string | Uint8Array): ParsedDescriptor {
  const documents = [...readDocuments(source)];
  const document = documents.find(isMeant);
  if (document === undefined) return { kind: "other" };
  if (document.kind === "fault")
    return { kind: "invalid", errors: [errorAt(document, document.message)], name: undefined };
  const lines = new DocumentLines(document);
  const result = v.safeParse(SCHEMA, document.value, { abortPipeEarly: true });
  const errors = (result.issues ?? []).map(({ path = [], message }) => {
    const keys = path.map(({ key }) => (typeof key === "number" ? key : String(key)));
    return { line: lines.ofPath(keys), message: `${formatPath(keys)} ${message}` };
  });
  const other = documents.find((each) => each !== document);
  if (other !== undefined)
    errors.push(errorAt(other, "a descriptor is one document: move this one to a file in spec.manifests"));
  if (result.success && errors.length === 0)
    return { kind: "valid", descriptor: result.output, lineOf: (path) => lines.ofPath(path) };
  const name = fieldOf(fieldOf(document.value, "metadata"), "name");
  return { kind: "invalid", errors, name: v.is(NAME, name) ? name : undefined };
}

/** No API server serves this group, so a wrong kind or version in it is a mistake in a descriptor. */
function isMeant(document: Document): boolean {
  if (document.kind === "fault") return GROUP_IN_TEXT.test(document.text);
  return String(fieldOf(document.value, "apiVersion")).split("/")[0] === "keelson.dev";
}

function errorAt(document: Document, message: string): DescriptorError {
  return { line: lineAt(document, document.start), message };
}
