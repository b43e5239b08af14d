import { type GoFunction, NIL, stringOf, unbox, type Value } from "../go/values.ts";
import { toYaml } from "../yaml/to-yaml.ts";
import { encodeJson } from "./json.ts";
import { any, dict, fn, text } from "./signature.ts";

/**
 * The functions outside sprig that manifests use: `toYaml` and `include` from Helm, and `getOr` and `isSet` from operator
 * templates.
 */
export const MANIFEST_FUNCTIONS: Readonly<Record<string, GoFunction>> = {
  /** As in Helm, a value that cannot be marshalled gives an empty string. */
  toYaml: fn([any], text, (value) => (canMarshal(value) ? toYaml(value) : "")),
  /** Returns the map's value for the key, or the fallback if the value is missing or an empty string. */
  getOr: fn([dict, text, text], any, (map, key, fallback) => {
    const value = map.entries.get(key);
    return value === undefined || (value.kind === "string" && value.value === "") ? stringOf(fallback) : value;
  }),
  /** Returns the map's value for the key, or false if the key is missing. */
  isSet: fn([dict, text], any, (map, key): Value => map.entries.get(key) ?? { kind: "bool", value: false }),
  include: {
    params: ["string", any.type],
    result: "string",
    call: ([name = NIL, data = NIL], scope) => stringOf(scope.render(text.take(unbox(name)), unbox(data))),
  },
};

function canMarshal(value: Value): boolean {
  try {
    return encodeJson(value) !== "";
  } catch {
    return false;
  }
}
