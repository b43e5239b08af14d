import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { loadAll } from "js-yaml";
import { repositoryRoot } from "../control-plane/binaries.ts";
import { firstOrAll } from "../nightly.ts";
import type { Random } from "../random.ts";
import type { Json } from "./target.ts";

const TEXT = { type: "string" };
const SMALL = { type: "integer", minimum: 1, maximum: 3 };
const PRESERVE = { "x-kubernetes-preserve-unknown-fields": true };
const PAIR = { type: "object", properties: { a: TEXT, b: SMALL } };

/** The corners of structural schemas that few public CRDs have. */
const CORNERS: Json = {
  open: { type: "object", ...PRESERVE, properties: { closed: PAIR, list: { type: "array", items: PAIR } } },
  anything: PRESERVE,
  openList: { type: "array", ...PRESERVE, items: PAIR },
  bare: { type: "object" },
  anyFields: { type: "object", additionalProperties: true },
  embedded: { type: "object", "x-kubernetes-embedded-resource": true, properties: { spec: PAIR } },
  nullable: { ...PAIR, nullable: true, not: { required: ["a", "b"] } },
  defaults: { type: "array", items: { ...SMALL, default: 1 }, minItems: 1, maxItems: 2 },
  map: { type: "object", additionalProperties: { ...SMALL, default: 2 }, minProperties: 1, maxProperties: 2 },
  set: { type: "array", "x-kubernetes-list-type": "set", items: TEXT, minItems: 1, maxItems: 2 },
  keyed: {
    type: "array",
    "x-kubernetes-list-type": "map",
    "x-kubernetes-list-map-keys": ["a", "c"],
    maxItems: 2,
    items: { ...PAIR, required: ["a"], properties: { ...PAIR.properties, c: { ...TEXT, default: "a" } } },
  },
  either: { ...PAIR, oneOf: [{ required: ["a"] }, { required: ["b"] }] },
  port: { "x-kubernetes-int-or-string": true, anyOf: [{ type: "integer" }, TEXT], pattern: "^\\d+$", minimum: 1 },
  fraction: { type: "number", minimum: 0.5, maximum: 2.5 },
  tenths: { type: "number", multipleOf: 0.1 },
  level: { type: "number", enum: [1, 2] },
  even: { type: "integer", multipleOf: 2, minimum: 0, exclusiveMinimum: true },
  time: { ...TEXT, format: "date-time" },
  address: { ...TEXT, oneOf: [{ format: "ipv4" }, { format: "ipv6" }] },
  goPattern: { ...TEXT, pattern: "(?i)\\A[[:alpha:]\\pL]+\\z", maxLength: 3 },
  choice: { ...TEXT, anyOf: [{ enum: ["a"] }, { pattern: "^[0-9]" }], allOf: [{ minLength: 1 }], not: { enum: ["1"] } },
  constructor: TEXT,
};

function cornersCrd(plural: string, root: Json): Json {
  const spec = { type: "object", properties: CORNERS };
  const openAPIV3Schema = { type: "object", properties: { spec, status: PAIR }, ...root };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.schema.test` },
    spec: {
      group: "schema.test",
      scope: "Cluster",
      names: { plural, kind: plural.toUpperCase() },
      versions: [
        { name: "v1", served: true, storage: true, schema: { openAPIV3Schema }, subresources: { status: {} } },
      ],
    },
  };
}

function crdsIn(folder: string): readonly Json[] {
  return readdirSync(folder)
    .filter((name) => name.endsWith(".yaml"))
    .sort()
    .flatMap((name): Json[] => loadAll(readFileSync(join(folder, name), "utf8")))
    .filter((document) => document?.kind === "CustomResourceDefinition");
}

/** The CRDs to test: the corners, the SR-IOV Network Operator's, and the public releases in KEELSON_CORPUS, if that is set. */
export function crdsToTest(random: Random): readonly Json[] {
  const corpus = process.env.KEELSON_CORPUS;
  const all = [...crdsIn(join(repositoryRoot, "deploy/crds")), ...(corpus ? crdsIn(join(corpus, "releases/new")) : [])];
  const distinct = [...new Map(all.map((crd) => [crd.metadata.name, crd])).values()];
  return [cornersCrd("corners", {}), cornersCrd("opencorners", PRESERVE), ...firstOrAll(8, random.shuffled(distinct))];
}

/** Removes keywords from a schema and all that it contains. */
function without(schema: Json, keywords: readonly string[]): Json {
  const copy = Object.fromEntries<Json>(Object.entries(schema).filter(([key]) => !keywords.includes(key)));
  for (const key of ["items", "additionalProperties"])
    if (typeof copy[key] === "object") copy[key] = without(copy[key], keywords);
  if (copy.properties !== undefined)
    copy.properties = Object.fromEntries(
      Object.entries(copy.properties).map(([name, child]) => [name, without(child, keywords)]),
    );
  return copy;
}

const VALUE_RULES = [
  "enum",
  "pattern",
  "minimum",
  "maximum",
  "exclusiveMinimum",
  "exclusiveMaximum",
  "multipleOf",
].concat(["minLength", "maxLength", "minItems", "maxItems", "minProperties", "maxProperties", "oneOf", "not"]);

/**
 * The CRD with only its storage version, and without CEL rules, whose rejections would hide a false error. The `loose` one
 * accepts invalid values, and only the `strict` one has the default `strict: true`, which shows that it is in effect.
 */
export function variantOf(crd: Json, variant: "loose" | "strict"): Json {
  const version = crd.spec.versions.find((each: Json) => each.storage);
  const dropped = ["x-kubernetes-validations", "description", ...(variant === "loose" ? VALUE_RULES : [])];
  const schema = without(version.schema.openAPIV3Schema, dropped);
  if (variant === "strict") schema.properties = { ...schema.properties, strict: { type: "boolean", default: true } };
  const versions = [{ ...version, served: true, schema: { openAPIV3Schema: schema } }];
  const { apiVersion, kind, metadata, spec } = crd;
  return { apiVersion, kind, metadata, spec: { ...spec, conversion: { strategy: "None" }, versions } };
}
