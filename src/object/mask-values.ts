// The one mask that output passes. It hides two things: the fields that an object's annotation lists, and the values of
// the Secrets that the reader knows, wherever they appear.

import { isJsonObject } from "./json.ts";
import { fieldOf } from "./json-value.ts";
import { isSecret, maskSecret } from "./mask-secret.ts";
import { formsOf, maskedValuesOf, maskText, withoutSpans } from "./mask-text.ts";
import { leavesOf } from "./masked-fields.ts";
import type { KubeObject } from "./types.ts";

/** Matches the name of a value or variable that contains a credential. */
export const CREDENTIAL_NAME: RegExp =
  /pass(?:word|phrase|wd)?s?$|secrets?$|tokens?$|credentials?$|(?:api|access|secret|private|license|account|tls)[-_.]?key$|^auth$/i;

const MASK = "***";
/** Shorter values of a Secret, such as ports, often occur in unrelated text. */
const MIN_LENGTH = 8;
const MAX_REMEMBERED = 1_000;
/** Matches the keys of a Secret that say where a credential is used. */
const ADDRESS_KEY = /(?:^|[-_.])(?:user|username|name|namespace|host|hostname|database|dbname|region|bucket|type)$/i;
/** Matches the password in a URL, unless it refers to a variable. */
const URL_PASSWORD = /(?<=:\/\/[^/\s:@]{0,256}:)(?!\$[({])[^/\s@]+(?=@)/g;
/** Matches `name: value`, `name=value` and `"name": "value"`. */
const SETTING = /(?<![\w.-])([\w.-]+)["']?[ \t]*[:=][ \t]*["']?([^\s"',;&{]+)/g;
/** Matches the path of an environment variable's value, and captures the variable's name. */
const VARIABLE_PATH = /\benv\[name=([^\]]+)\]\.value$/;

/** A changed field. An absent side means that the field was added or removed. */
interface Change {
  readonly path: string;
  readonly before?: unknown;
  readonly after?: unknown;
}

interface Known {
  /** The values of the Secrets in all their forms, by their first {@link MIN_LENGTH} characters. */
  readonly byStart: ReadonlyMap<string, readonly string[]>;
  /** The values of the fields that annotations list. Messages are also searched for parts of these. */
  readonly listed: readonly string[];
}

/** Masks secret values in messages, objects and diffs. */
export class SecretMask {
  readonly #objects: () => readonly KubeObject[];
  /** Caches messages, because thousands of objects report the same few. */
  readonly #messages: Map<string, string> = new Map();
  #known: Known | undefined;

  /** @param objects returns Secrets, and other objects with masked fields; called once, when first needed */
  constructor(objects: () => readonly KubeObject[]) {
    this.#objects = objects;
  }

  /** Masks a message or a log. */
  text(text: string): string {
    if (this.#messages.size >= MAX_REMEMBERED) this.#messages.clear();
    const masked = this.#messages.get(text) ?? maskText(withoutSpans(text, this.#spansIn(text)), this.#read().listed);
    this.#messages.set(text, masked);
    return masked;
  }

  /** Masks an object. Its name and namespace stay visible. */
  object(object: KubeObject): KubeObject {
    const { apiVersion, kind, metadata } = object;
    const masked = this.#masked(maskSecret(object)) as KubeObject;
    const identity = { name: metadata.name, ...(metadata.namespace && { namespace: metadata.namespace }) };
    return { ...masked, apiVersion, kind, metadata: { ...masked.metadata, ...identity } } as KubeObject;
  }

  /**
   * Masks a diff in which the fields that annotations list are already masked. If one side of a change has a secret value,
   * the other side is masked too: it may have the previous password, which no Secret contains any more.
   */
  changes<T extends Change>(changes: readonly T[]): readonly T[] {
    return changes.map((change) => {
      const { path, before, after } = change;
      const isReplaced = before !== undefined && after !== undefined;
      const isWhole =
        CREDENTIAL_NAME.test(VARIABLE_PATH.exec(path)?.[1] ?? "") || (isReplaced && this.reveals([before, after]));
      const [was, is] = [before, after].map((side) => this.#masked(side, isWhole));
      const looksEqual = typeof is === "string" && is === was && before !== after;
      return {
        ...change,
        ...(before !== undefined && { before: was }),
        ...(after !== undefined && { after: looksEqual ? `${is} (changed)` : is }),
      };
    });
  }

  /** Whether a JSON value contains a Secret's value. */
  reveals(value: unknown): boolean {
    return leavesOf(value).some((leaf) => this.#spansIn(String(leaf.value)).length > 0);
  }

  #masked(value: unknown, isWhole = false): unknown {
    if (Array.isArray(value)) return value.map((item) => this.#masked(item, isWhole));
    if (isJsonObject(value)) {
      const isCredential = typeof value.name === "string" && CREDENTIAL_NAME.test(value.name);
      return Object.fromEntries(
        Object.entries(value).map(([key, part]) => [
          key,
          this.#masked(part, isWhole || (isCredential && key === "value")),
        ]),
      );
    }
    if (typeof value === "number" && this.reveals(value)) return MASK;
    if (typeof value !== "string" || value === "" || value === `${MASK} (changed)` || value === `${MASK} (generated)`)
      return value;
    return isWhole || this.reveals(value) ? MASK : value.replace(URL_PASSWORD, MASK);
  }

  #spansIn(text: string): readonly (readonly [at: number, length: number])[] {
    if (text.length < MIN_LENGTH) return [];
    const { byStart } = this.#read();
    const spans: (readonly [number, number])[] = [];
    for (let at = 0; byStart.size > 0 && at + MIN_LENGTH <= text.length; at += 1)
      for (const form of byStart.get(text.slice(at, at + MIN_LENGTH)) ?? [])
        if (text.startsWith(form, at)) spans.push([at, form.length]);
    return spans;
  }

  #read(): Known {
    this.#known ??= knownIn(this.#objects());
    return this.#known;
  }
}

function knownIn(objects: readonly KubeObject[]): Known {
  const byStart = new Map<string, string[]>();
  for (const form of new Set(objects.filter(isSecret).flatMap(secretFormsOf))) {
    const start = form.slice(0, MIN_LENGTH);
    if (byStart.get(start)?.push(form) === undefined) byStart.set(start, [form]);
  }
  const listed = objects.flatMap(({ type: _, ...object }) =>
    maskedValuesOf(object as KubeObject).filter(({ length }) => length >= MIN_LENGTH || !isSecret(object)),
  );
  return { byStart, listed };
}

/** The texts that give away a Secret's values. Omits a value that is part of its name, such as `postgres`. */
function secretFormsOf(secret: KubeObject): readonly string[] {
  const entriesOf = (field: string, encoding: BufferEncoding): readonly (readonly [string, string])[] =>
    leavesOf(fieldOf(secret, field)).map(({ keys, value }) => [
      keys.at(-1) ?? "",
      Buffer.from(String(value), encoding).toString(),
    ]);
  const identity = `${secret.metadata.namespace} ${secret.metadata.name}`;
  return [...entriesOf("data", "base64"), ...entriesOf("stringData", "utf8")]
    .flatMap(([key, text]) => (ADDRESS_KEY.test(key) ? [] : [text, text.trim(), ...credentialsIn(text)]))
    .filter((text) => text.length >= MIN_LENGTH && !identity.includes(text))
    .flatMap((text) => (text.includes("\n") ? [text, Buffer.from(text).toString("base64")] : [text, ...formsOf(text)]))
    .filter(({ length }) => length >= MIN_LENGTH);
}

/** The credentials inside a URL or a file. A file's other lines are left out, because they also occur elsewhere. */
function credentialsIn(text: string): readonly string[] {
  return [
    ...(text.match(URL_PASSWORD) ?? []),
    ...[...text.matchAll(SETTING)].flatMap(([, name = "", value = ""]) => (CREDENTIAL_NAME.test(name) ? value : [])),
    ...(text.includes("PRIVATE KEY-----") ? (text.match(/^[\w+/=]{16,}$/gm) ?? []) : []),
  ];
}
