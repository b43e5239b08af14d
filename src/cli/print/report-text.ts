import type { CliHost } from "../host.ts";
import { escapeLines } from "../terminal/output-stream.ts";

/** The fields of reports that Keelson writes itself. Every other string is the user's or the cluster's. */
const MESSAGE_FIELDS: ReadonlySet<string> = new Set([
  "advice",
  "commands",
  "decision",
  "error",
  "errors",
  "hint",
  "message",
  "note",
  "reason",
  "refused",
  "remedy",
  "warnings",
]);
/** Fields that contain objects or their status, where any key may occur. */
const CONTENT_FIELDS: ReadonlySet<string> = new Set(["after", "before", "manifest", "unready"]);

/**
 * Temporarily replaces the "k" of `keelson` in users' text, so that no flags are added there. It is a Unicode
 * noncharacter of the same width.
 */
const MASK = "\ufdd0";

/**
 * The text of a report. No string of the report can control a terminal, whichever printer shows it. Commands that the
 * printer or a message suggests get the cluster and the set; a command in a manifest, diff, log or reason stays as it is.
 */
export function reportText<R>(host: Pick<CliHost, "suggest">, report: R, print: (report: R) => string): string {
  const text = print(prepared(report, "data"));
  return (host.suggest?.(text) ?? text).replaceAll(MASK, "k");
}

function prepared<T>(value: T, role: "data" | "message" | "content"): T {
  if (typeof value === "string") {
    const text = escapeLines(value).replaceAll(MASK, "\\ufdd0");
    return (role === "message" ? text : text.replace(/k(?=eelson |ubectl )/g, MASK)) as T;
  }
  if (Array.isArray(value)) return value.map((item) => prepared(item, role)) as T;
  if (typeof value !== "object" || value === null || Object.getPrototypeOf(value) !== Object.prototype) return value;
  const roleOf = (key: string): typeof role => {
    if (role === "content" || CONTENT_FIELDS.has(key) || quotesUser(key, value)) return "content";
    return MESSAGE_FIELDS.has(key) ? "message" : "data";
  };
  const entries = Object.entries(value).map(([key, field]) => [prepared(key, "data"), prepared(field, roleOf(key))]);
  return Object.fromEntries(entries) as T;
}

/**
 * Whether a field may contain users' text: the reason of a pin or pause, or the reason of a write, which quotes that
 * reason or drifted values.
 */
function quotesUser(key: string, owner: object): boolean {
  if (key === "reason") return "by" in owner || ("action" in owner && owner.action !== "wait");
  return key === "message" && "outcome" in owner && owner.outcome !== "failed" && owner.outcome !== "skipped";
}
