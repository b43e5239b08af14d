/** Characters that are invisible, change the text direction or move a cursor. They are shown as escapes. */
const UNSAFE =
  // biome-ignore lint/suspicious/noControlCharactersInRegex: the pattern is meant to find control characters
  /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u00ad\u061c\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;
const LINE_BREAKS = /[\n\t]/g;

/**
 * Makes untrusted text safe to show on one line: truncates it after `limit` characters and escapes control characters.
 */
export function oneLine(text: string, limit: number = 300): string {
  return block(text, limit).replace(LINE_BREAKS, (character) => (character === "\n" ? "⏎" : " "));
}

/** Like {@link oneLine}, but keeps line breaks. */
export function block(text: string, limit: number = 20_000): string {
  const cut = text.length > limit ? `${text.slice(0, limit)}… (${text.length.toLocaleString("en")} characters)` : text;
  return cut.replace(UNSAFE, (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, "0")}`);
}

const MINUTE = 60_000;
const HOUR = 60 * MINUTE;
const DAY = 24 * HOUR;

/** Formats a relative time: `just now`, `4 min ago`, `3 h ago`, `12 Nov`. */
export function ago(at: string, now: number): string {
  const time = Date.parse(at);
  if (Number.isNaN(time)) return "at an unknown time";
  const passed = now - time;
  if (passed < 10_000) return "just now";
  if (passed < MINUTE) return `${Math.floor(passed / 1000)} s ago`;
  if (passed < HOUR) return `${Math.floor(passed / MINUTE)} min ago`;
  if (passed < DAY) return `${Math.floor(passed / HOUR)} h ago`;
  if (passed < 7 * DAY) return `${Math.floor(passed / DAY)} d ago`;
  return new Date(time).toLocaleDateString(undefined, { day: "numeric", month: "short", year: "numeric" });
}

/** Formats a duration: `12 s`, `4 min`, `3 h 20 min`, `6 d`. */
export function duration(ms: number): string {
  if (ms < MINUTE) return `${Math.max(0, Math.round(ms / 1000))} s`;
  if (ms < HOUR) return `${Math.round(ms / MINUTE)} min`;
  if (ms < DAY) {
    const minutes = Math.round((ms % HOUR) / MINUTE);
    return minutes === 0 ? `${Math.floor(ms / HOUR)} h` : `${Math.floor(ms / HOUR)} h ${minutes} min`;
  }
  return `${Math.floor(ms / DAY)} d`;
}

/** The full date and time in the user's time zone. */
export function fullTime(at: string): string {
  const time = new Date(at);
  return Number.isNaN(time.getTime()) ? oneLine(at, 40) : time.toLocaleString();
}

const ISO_TIME = /\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z/g;

/**
 * Adapts a daemon message for the UI. Shows times in the user's time zone, and removes the suffix ", as claimed", which
 * marks a user name as not authenticated.
 */
export function readable(message: string): string {
  return message.replace(ISO_TIME, fullTime).replaceAll(", as claimed", "");
}

/**
 * Removes " at TIME" from the description of a drift, because the timeline entry already shows the time. Other timestamps,
 * such as field values, are kept.
 */
export function withoutTime(reason: string): string {
  return reason.replace(new RegExp(` at ${ISO_TIME.source}`, "g"), "");
}

/** Formats a number with its noun: `1 object`, `1,204 objects`. */
export function count(number: number, one: string, many: string = `${one}s`): string {
  return `${number.toLocaleString("en")} ${number === 1 ? one : many}`;
}

/** The kind, followed by its group unless it is a built-in group. */
export function kindOf(object: { readonly kind: string; readonly group: string }): string {
  const isForeign = object.group.includes(".") && !object.group.endsWith(".k8s.io");
  return oneLine(isForeign ? `${object.kind}.${object.group}` : object.kind, 120);
}

/** `kube-system/dns`, or only the name for a cluster-scoped object. */
export function nameOf(object: { readonly namespace: string; readonly name: string }): string {
  return oneLine(object.namespace === "" ? object.name : `${object.namespace}/${object.name}`, 300);
}
