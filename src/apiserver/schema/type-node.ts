/**
 * Schema types for server-side apply. A type says whether structured-merge-diff treats a value as a scalar, list or map.
 * For built-in kinds it also says how Go's JSON codec treats the value ({@link GoKind}).
 */

/** The scalar kinds of structured-merge-diff. */
export type ScalarKind = "string" | "numeric" | "boolean" | "untyped";

/** How the server's Go type reads and writes a value of a built-in kind. */
export type GoKind =
  | "string"
  | "int32"
  | "int64"
  | "double"
  | "bool"
  | "bytes"
  | "time"
  | "microtime"
  | "quantity"
  | "int-or-string"
  | "struct"
  | "list"
  | "map"
  | "raw";

/** A list type. Its Kubernetes list type is `atomic` if `atomic` is true, `map` if it has `keys`, and `set` otherwise. */
export interface ListNode {
  readonly element: TypeNode;
  readonly atomic: boolean;
  readonly keys: readonly string[];
}

/** One declared field of a map, with the options from its Go struct tag. */
export interface FieldNode {
  readonly type: TypeNode;
  /**
   * The schema's default value for this field. If the field is a list's key, the default also identifies items that omit the
   * field. For example, a port without `protocol` is treated as the `TCP` port.
   */
  readonly default?: unknown;
  readonly pointer: boolean;
  readonly omitEmpty: boolean;
  readonly omitZero: boolean;
  readonly required: boolean;
  /** The protobuf field number, as a path. For example, `[2, 5]` is field 5 of the message in field 2. */
  readonly proto?: readonly number[];
  /** How a strategic merge patch treats the field. */
  readonly patchStrategy?: string;
  readonly patchMergeKey?: string;
}

/**
 * A struct or a map. `element` is the type for undeclared keys. If `element` is undefined, undeclared keys are not allowed.
 */
export interface MapNode {
  readonly fields: ReadonlyMap<string, FieldNode>;
  readonly element: TypeNode | undefined;
  readonly atomic: boolean;
}

/**
 * A schema type. A type that allows several forms has more than one of `scalar`, `list` and `map` set. Each value is then
 * treated according to its own form.
 */
export interface TypeNode {
  readonly name?: string;
  readonly scalar?: ScalarKind;
  readonly list?: ListNode;
  readonly map?: MapNode;
  readonly go?: GoKind;
}

/** A mutable TypeNode. Types can refer to themselves, so a node is created first and filled in later. */
export type TypeNodeDraft = { -readonly [K in keyof TypeNode]: TypeNode[K] };

const NO_FIELDS: ReadonlyMap<string, FieldNode> = new Map();

function buildUntyped(): { readonly untyped: TypeNode; readonly deduced: TypeNode } {
  const untyped: TypeNodeDraft = { scalar: "untyped", go: "raw" };
  untyped.list = { element: untyped, atomic: true, keys: [] };
  untyped.map = { fields: NO_FIELDS, element: untyped, atomic: true };
  const deduced: TypeNodeDraft = { scalar: "untyped", go: "raw" };
  deduced.list = { element: untyped, atomic: true, keys: [] };
  deduced.map = { fields: NO_FIELDS, element: deduced, atomic: false };
  return { untyped, deduced };
}

const common = buildUntyped();

/** A type that accepts any value. One field manager owns the whole value (kube-openapi: `__untyped_atomic_`). */
export const UNTYPED_ATOMIC: TypeNode = common.untyped;
/**
 * A type that accepts any value. Field managers own maps key by key, and lists as a whole (kube-openapi:
 * `__untyped_deduced_`).
 */
export const UNTYPED_DEDUCED: TypeNode = common.deduced;

/** The type of `key` in a map: the declared field's type if there is one, otherwise the type for undeclared keys. */
export function typeOfKey(map: MapNode, key: string): TypeNode | undefined {
  return map.fields.get(key)?.type ?? map.element;
}

/** Whether to treat `value` as a map, scalar or list, if its type allows several (structured-merge-diff's deduceAtom). */
export function atomOf(node: TypeNode, value: unknown): "map" | "scalar" | "list" | undefined {
  if (value !== undefined && value !== null) {
    const found = Array.isArray(value) ? "list" : typeof value === "object" ? "map" : "scalar";
    if (node[found] !== undefined) return found;
  }
  if (node.map !== undefined) return "map";
  if (node.scalar !== undefined) return "scalar";
  return node.list === undefined ? undefined : "list";
}
