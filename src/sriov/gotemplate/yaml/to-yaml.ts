import { byteLength, wellFormed } from "../go/bytes.ts";
import { formatFloat } from "../go/float-text.ts";
import { itemsOf, type MapValue, type SliceValue, stringOf, type Value } from "../go/values.ts";
import { compareKeys } from "./key-order.ts";
import { readsAsText } from "./resolve.ts";
import { analyzeScalar } from "./scalar-analysis.ts";
import { YamlWriter } from "./writer.ts";

/** Maximum length of a key in the usual `key: value` form. A longer key is written in YAML's explicit form, `? key`. */
const MAX_SIMPLE_KEY = 128;
const INDENT = 2;
/**
 * Characters that make toYaml fail. Helm converts a value to JSON and then parses that JSON with go-yaml. The JSON encoder
 * does not escape these characters, and go-yaml rejects them if they are unescaped.
 */
const UNREADABLE = /[\u007f-\u0084\u0086-\u009f\ufffe\uffff]/;

/** The role of a YAML node within its parent. */
type Place = "root" | "item" | "value" | "key";

/**
 * Helm's toYaml: the output of sigs.k8s.io/yaml without the final newline. That library first converts the value to JSON and
 * parses it again. A float such as 2.0 therefore becomes the integer 2. If the parsing fails (see `UNREADABLE`), the result
 * is an empty string.
 */
export function toYaml(value: Value): string {
  if (isUnreadable(value)) return "";
  const writer = new YamlWriter();
  writeNode(writer, value, "root");
  writer.finishLine();
  return writer.text().replace(/\n$/, "");
}

function isUnreadable(value: Value): boolean {
  switch (value.kind) {
    case "string":
      return UNREADABLE.test(value.value);
    case "slice":
      return itemsOf(value).some(isUnreadable);
    case "map":
      return [...value.entries].some(([key, item]) => UNREADABLE.test(key) || isUnreadable(item));
    default:
      return false;
  }
}

function writeNode(writer: YamlWriter, value: Value, place: Place): void {
  switch (value.kind) {
    case "slice":
      writeSlice(writer, value, place);
      return;
    case "map":
      writeMap(writer, value);
      return;
    case "string":
    case "object":
      writeText(writer, value.kind === "string" ? wellFormed(value.value) : value.text, place);
      return;
    default:
      within(writer, INDENT, () => writer.plain(scalarText(value), true));
  }
}

function scalarText(value: Exclude<Value, SliceValue | MapValue>): string {
  switch (value.kind) {
    case "bool":
    case "int":
      return String(value.value);
    case "float64":
      return numberText(value.value);
    default:
      return "null";
  }
}

/**
 * Formats a float. A whole number within the integer range is printed as an integer, because Helm converts values through
 * JSON.
 */
function numberText(value: number): string {
  const isIntegral = Number.isInteger(value) && value > -(2 ** 63) && value < 2 ** 64;
  return isIntegral ? String(value === 0 ? 0 : value) : formatFloat(value, "g");
}

/** Runs `write` with the indentation increased by `more`, as libyaml does for each node. */
function within(writer: YamlWriter, more: number, write: () => void): void {
  const outer = writer.indent;
  writer.indent = outer < 0 ? 0 : outer + more;
  write();
  writer.indent = outer;
}

function writeSlice(writer: YamlWriter, slice: SliceValue, place: Place): void {
  if (slice.isNil) {
    within(writer, INDENT, () => writer.plain("null", true));
    return;
  }
  if (slice.length === 0) {
    writer.indicator("[]", { blank: true });
    return;
  }
  // A list under a key is not indented.
  const isIndentless = place === "value" && !writer.isIndention;
  within(writer, isIndentless ? 0 : INDENT, () => {
    for (const item of itemsOf(slice)) {
      writer.writeIndent();
      writer.indicator("-", { blank: true, keepsIndention: true });
      writeNode(writer, item, "item");
    }
  });
}

function writeMap(writer: YamlWriter, map: MapValue): void {
  if (map.isNil) {
    within(writer, INDENT, () => writer.plain("null", true));
    return;
  }
  if (map.entries.size === 0) {
    writer.indicator("{}", { blank: true });
    return;
  }
  const entries = [...map.entries].sort(([left], [right]) => compareKeys(left, right));
  within(writer, INDENT, () => {
    for (const [key, value] of entries) {
      writer.writeIndent();
      writeKey(writer, wellFormed(key));
      writeNode(writer, value, "value");
    }
  });
}

function writeKey(writer: YamlWriter, key: string): void {
  const isSimple = !analyzeScalar(key).isMultiline && byteLength(key) <= MAX_SIMPLE_KEY;
  if (isSimple) {
    writeText(writer, key, "key");
    writer.indicator(":", { blank: false });
    return;
  }
  writer.indicator("?", { blank: true, keepsIndention: true });
  writeNode(writer, stringOf(key), "value");
  writer.writeIndent();
  writer.indicator(":", { blank: true, keepsIndention: true });
}

function writeText(writer: YamlWriter, text: string, place: Place): void {
  const analysis = analyzeScalar(text);
  const folds = place !== "key";
  const outer = writer.indent;
  writer.indent = outer < 0 ? INDENT : outer + INDENT;
  if (text.includes("\n") && analysis.allowsBlock && folds) {
    writer.literal(text);
  } else if (text.includes("\n") || !readsAsText(text)) {
    writer.doubleQuoted(text, folds);
  } else if (analysis.allowsPlain) {
    writer.plain(text, folds);
  } else if (analysis.allowsSingleQuoted) {
    writer.singleQuoted(text, folds);
  } else {
    writer.doubleQuoted(text, folds);
  }
  writer.indent = outer;
}
