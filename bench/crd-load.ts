import { readdirSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { dump } from "js-yaml";
import { MODE_LABEL, writeLoad } from "./load.ts";
import { seededRandom } from "./statistics.ts";

/** A directory like the release manifests of Argo CD, Gateway API and Calico: a few CRDs make up most of its size. */
export interface CrdLoad {
  readonly directory: string;
  readonly definitions: number;
  readonly otherObjects: number;
  readonly megabytes: number;
}

/** A generated file has 20 CRDs. Each entry is the number of fields in one CRD's schema. */
const FIELDS = [10_000, 2000, 700, 500, 300, ...Array.from({ length: 15 }, () => 50)];
/** Schemas with more fields than this get no descriptions. Argo CD's largest schema has none either. */
const MAX_DESCRIBED_FIELDS = 2000;
const WORDS = "name port route source target policy selector secret backend filter header value path timeout".split(
  " ",
);

/**
 * Writes 20 CRDs and 100 small objects per unit of `scale`. Every run writes the same files. A `scale` below 1 still gives
 * 20 CRDs, but with smaller schemas.
 */
export function writeCrdLoad(directory: string, scale: number): CrdLoad {
  const files = Math.ceil(scale);
  const { objects } = writeLoad(directory, 100 * scale);
  const random = seededRandom(1);
  for (let file = 0; file < files; file += 1) {
    const documents = FIELDS.map((fields, at) => {
      const spec = schemaOf(Math.ceil((fields * scale) / files), random, fields <= MAX_DESCRIBED_FIELDS);
      return dump(definitionOf(`Kind${at}`, `group${file}.example.com`, spec), { sortKeys: true, lineWidth: -1 });
    });
    writeFileSync(join(directory, `crds-${file}.yaml`), documents.join("---\n"));
  }
  const entries = readdirSync(directory, { recursive: true, encoding: "utf8" }).map((name) =>
    statSync(join(directory, name)),
  );
  const bytes = entries.reduce((sum, entry) => sum + (entry.isFile() ? entry.size : 0), 0);
  return { directory, definitions: files * FIELDS.length, otherObjects: objects.length, megabytes: bytes / 1e6 };
}

/** A CRD whose `spec` has the given schema. */
export function definitionOf(kind: string, group: string, spec: object): object {
  const plural = `${kind.toLowerCase()}s`;
  const schema = { openAPIV3Schema: { type: "object", properties: { spec } } };
  return {
    apiVersion: "apiextensions.k8s.io/v1",
    kind: "CustomResourceDefinition",
    metadata: { name: `${plural}.${group}`, labels: { [MODE_LABEL]: "Reconcile" } },
    spec: {
      group,
      names: { kind, plural },
      preserveUnknownFields: false,
      scope: "Namespaced",
      versions: [{ name: "v1", served: true, storage: true, schema, subresources: { status: {} } }],
    },
  };
}

/** A random schema with about `fields` fields. */
export function schemaOf(fields: number, random: () => number, isDescribed: boolean): object {
  const some = <T>(most: number, make: (at: number) => T): T[] =>
    Array.from({ length: 1 + Math.floor(random() * most) }, (_, at) => make(at));
  const word = (): string => WORDS[Math.floor(random() * WORDS.length)] ?? "";
  const common = isDescribed ? { description: some(5, () => `The ${some(14, word).join(" ")}.`).join("\n") } : {};
  if (fields < 2) return { ...common, ...(random() < 0.8 ? { type: "string" } : { type: "integer", minimum: 1 }) };
  const names = ["name", ...some(Math.min(8, fields - 2), (at) => `${word()}${at}`)];
  const children = names.map((name) => [name, schemaOf((fields - 1) / names.length, random, isDescribed)]);
  const object = { type: "object", properties: Object.fromEntries(children), required: ["name"] };
  return { ...common, ...(random() < 0.25 ? { type: "array", items: object } : object) };
}
