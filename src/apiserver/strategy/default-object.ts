import type { TypeNode } from "../schema/index.ts";
import { CORE_DEFAULTS } from "./defaults-core.ts";
import { GROUP_DEFAULTS } from "./defaults-groups.ts";
import { type Defaulter, type Draft, isDraft, isUnset } from "./draft.ts";

const DEFAULTERS: Readonly<Record<string, Defaulter>> = { ...CORE_DEFAULTS, ...GROUP_DEFAULTS };

/** Applies defaults to a built-in object, in place: first the type's function in `DEFAULTERS`, then the schema's defaults. */
export function defaultObject(value: Draft, type: TypeNode): void {
  if (type.name !== undefined) DEFAULTERS[type.name]?.(value);
  for (const [name, field] of type.map?.fields ?? []) {
    const declared = field.default;
    // Ignore the schema defaults `{}`, "", 0 and false. They are not real defaults, only the zero values of non-pointer Go
    // fields.
    const isReal =
      declared !== undefined && declared !== "" && declared !== 0 && declared !== false && !isDraft(declared);
    if (isReal && isUnset(value[name])) value[name] = declared;
    defaultValue(value[name], field.type);
  }
}

function defaultValue(value: unknown, type: TypeNode): void {
  if (value === null || typeof value !== "object") return;
  if (Array.isArray(value)) {
    const element = type.list?.element;
    if (element?.go === "struct" || element?.go === "map") for (const item of value) defaultValue(item, element);
    return;
  }
  if (!isDraft(value)) return;
  if (type.go === "struct") defaultObject(value, type);
  else if (type.go === "map" && type.map?.element?.go === "struct") {
    for (const item of Object.values(value)) defaultValue(item, type.map.element);
  }
}
