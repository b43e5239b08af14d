import { RE2JS } from "re2js";
import type { Random } from "../random.ts";
import type { Json } from "./target.ts";

const TEXTS = [
  "a",
  "b",
  "Ab",
  "1",
  "10s",
  "1h",
  "a.example.com",
  "example.com/a",
  "/a",
  "https://example.com",
  "10.0.0.1",
];
const ODD_TEXTS = ["", " ", "a\n", "Ä", "😀😀😀", "-", "::1", "x".repeat(300), "x".repeat(5000)];
const NUMBERS = [0, 1, 2, 3, 4, -1, 0.3, 1.5, 65_536, 2 ** 31, 2 ** 53];
const OTHERS = [null, true, false, {}, [], { a: "a" }, ["a"], [null], [{}]];
const FORMATS: Readonly<Record<string, string>> = {
  "date-time": "2026-01-01T00:00:00Z",
  byte: "YQ==",
  cidr: "10.0.0.0/8",
  duration: "1h",
  uri: "https://example.com",
};

/** A value that the schema probably accepts. Deeper down it has fewer optional fields. */
export function sampleOf(schema: Json, random: Random, depth = 0): Json {
  if (schema.enum !== undefined) return random.pick(schema.enum);
  const some = (least = 0): readonly string[] => ["a", "b", "c"].slice(0, Math.max(least, 1 + random.below(2)));
  switch (schema.type) {
    case "boolean":
      return random.chance(0.5);
    case "integer":
    case "number":
      return schema.multipleOf ?? Math.ceil(schema.minimum ?? 1);
    case "string":
      return FORMATS[schema.format] ?? textFor(schema, random);
    case "array": {
      const items = some(schema.minItems).map(() => sampleOf(schema.items, random, depth + 1));
      return (schema["x-kubernetes-list-type"] ?? "atomic") === "atomic" ? items.slice(0, schema.maxItems) : [items[0]];
    }
    case "object": {
      const { properties = {}, additionalProperties: element, required = [] } = schema;
      if (typeof element === "object")
        return Object.fromEntries(some().map((key) => [key, sampleOf(element, random, depth + 1)]));
      const names = Object.keys(properties);
      const share = depth === 0 ? 0.9 : Math.min(0.7, (depth < 4 ? 5 : 2) / names.length);
      const chosen = names.filter((name) => required.includes(name) || random.chance(share));
      return {
        ...Object.fromEntries(chosen.map((name) => [name, sampleOf(properties[name], random, depth + 1)])),
        ...(schema["x-kubernetes-embedded-resource"] && { apiVersion: "v1", kind: "Pod", metadata: { name: "a" } }),
      };
    }
    default:
      return schema["x-kubernetes-int-or-string"] ? random.pick([1, "1"]) : { a: [{ b: 1 }] };
  }
}

function textFor(schema: Json, random: Random): string {
  if (schema.oneOf !== undefined) return "10.0.0.1";
  const pattern = schema.pattern === undefined ? undefined : RE2JS.compile(schema.pattern);
  const fits = (text: string): boolean => text.length <= (schema.maxLength ?? 99) && pattern?.test(text) !== false;
  return (schema.anyOf === undefined && random.shuffled(TEXTS).find(fits)) || "a";
}

/** Each value below the root, as its parent and key. The fields that identify the resource are left out. */
function placesIn(value: Json, isRoot = false): readonly (readonly [parent: Json, key: string])[] {
  if (typeof value !== "object" || value === null) return [];
  return Object.keys(value)
    .filter((key) => !(isRoot && ["apiVersion", "kind", "metadata"].includes(key)))
    .flatMap((key) => [[value, key] as const, ...placesIn(value[key])]);
}

/** A copy of the resource with one random edit. */
export function mutated(resource: Json, random: Random): Json {
  const copy = structuredClone(resource);
  const places = placesIn(copy, true);
  if (places.length === 0) return { ...copy, unknown: 1 };
  const [parent, key] = random.pick(places);
  const value = parent[key];
  if (random.chance(0.15)) {
    if (Array.isArray(parent)) parent.splice(Number(key), 1);
    else delete parent[key];
  } else {
    const any = [...OTHERS, random.pick(TEXTS), random.pick(NUMBERS)];
    parent[key] = structuredClone(random.pick(random.chance(0.3) ? any : ofSameType(value)));
  }
  return copy;
}

function ofSameType(value: Json): readonly Json[] {
  if (typeof value === "string") return [...TEXTS, ...ODD_TEXTS];
  if (typeof value === "number") return NUMBERS;
  if (Array.isArray(value))
    return [[], value.toReversed(), [...value, ...value], [...value, "y", "z"], [...value, { a: "z" }]];
  if (typeof value !== "object" || value === null) return [true, false];
  return [{}, { ...value, unknown: 1 }, { ...value, "un.known/~": null }, { ...value, y: 1, z: { a: 1 } }];
}
