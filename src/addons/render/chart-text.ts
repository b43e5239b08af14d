import { type JsonObject, stringifyJson } from "../../kubernetes/object/index.ts";

/** Chart files that are never executed as templates. */
const NOT_TEMPLATES = /^(?:charts\/[^/]+\/)*(?:crds\/|Chart\.yaml$|values\.schema\.json$)|\.md$|NOTES\.txt$/;
/**
 * Matches any use of `.Capabilities.APIVersions`. Group 2 captures a call of `Has`. Groups 1 and 3 capture the API if it is a
 * literal argument of `has` or `Has`.
 */
const API_USE = /(?:\bhas\s+"([^"]*)"\s+[\w$.]*)?\bAPIVersions(\.Has\b(?:\s+"([^"]*)")?)?/g;
/** Matches a `lookup` call with a literal API. The groups capture the API version and, if it is a literal, the kind. */
const LOOKUP_OF_API = /\blookup\s+"([^"]*)"(?:\s+"(\w+)")?/g;
/** Matches a literal that may be the name of a CRD. Group 1 captures its group. */
const CRD_NAME = /"[a-z0-9]+\.([a-z0-9-]+(?:\.[a-z0-9-]+)+)"/g;
/** Matches a `lookup` call that may return a CRD or an APIService. */
const API_LOOKUP = /\{\{[^}]*\blookup\s+(?:"api(?:extensions|registration)\.|[$.(])/;
/** Matches a group and version, with or without a kind. Group 1 captures the group. */
const API_NAME = /(?<![\w./-])([a-z0-9-]+(?:\.[a-z0-9-]+)+)\/v\d\w*(?:\/[A-Z]\w*)?/g;
/** Matches a use of `.Release` as a whole. */
const RELEASE = /\.Release\b(?!\.\w)|"Release"/;
/** Matches an action that is no comment, and calls `now`. */
const CALL_OF_NOW = /\{\{(?!-?\s*\/\*)(?:(?!\}\})[\s\S])*?(?<=[\s({|])now[\s)}|]/;
/** Matches an action that is no comment. */
const ACTION = /\{\{(?!-?\s*\/\*)[\s\S]*?\}\}/g;
const CALL_OF_KEYS = /(?:\{\{-?|[(|=]|\b(?:if|with|range)\s)\s*(?:keys|values)[\s)}|]/;
const DEFINITION = /\{\{-?\s*(?:define|block)\s/;
/** Matches a template's path within its chart or subchart. */
const TEMPLATE_NAME = /(?<=^|\/)templates\/(?!.*\/templates\/).*/;
/** The template functions whose result is random, by the start of their names. */
export const GENERATORS: readonly string[] = [
  ...["randAlpha", "randAscii", "randBytes", "randInt", "randNumeric", "shuffle", "uuidv4"],
  ...["genCA", "genPrivateKey", "genSelfSignedCert", "genSignedCert", "bcrypt", "htpasswd", "encryptAES"],
];

/**
 * Searches a chart's text to find out whether its templates may read from the cluster or from `.Release`. If the search is
 * inconclusive, the answer is yes. Values and other files are searched too, because `tpl` can execute them as templates.
 */
export class ChartText {
  readonly #texts: readonly Buffer[];
  /** The paths of `#texts`. The values have none. */
  readonly #paths: readonly string[];

  /** @param files the chart's files, with its subchart archives unpacked */
  constructor(files: ReadonlyMap<string, Uint8Array>, values: JsonObject) {
    const templates = [...files].filter(([path]) => !NOT_TEMPLATES.test(path));
    this.#paths = templates.map(([path]) => path);
    this.#texts = [
      ...templates.map(([, { buffer, byteOffset, length }]) => Buffer.from(buffer, byteOffset, length)),
      Buffer.from(stringifyJson(values).replaceAll('\\"', '"')),
    ];
  }

  get readsCluster(): boolean {
    return this.#has("Capabilities") || this.#has("lookup");
  }

  get mayGenerate(): boolean {
    return GENERATORS.some((name) => this.#has(name));
  }

  get generatesCertificates(): boolean {
    return ["genCA", "genSelfSignedCert", "genSignedCert"].some((name) => this.#has(name));
  }

  /** Whether the chart may turn a declared or looked-up certificate into one that can sign. */
  get buildsCertificates(): boolean {
    return this.#has("buildCustomCert");
  }

  /** Whether the chart may list a map's keys or values without sorting them. Go gives them in random order. */
  get hasRandomOrder(): boolean {
    const texts = new Set([...this.#with("keys"), ...this.#with("values")]);
    return texts.values().some((text) => text.match(ACTION)?.some(listsUnsorted) === true);
  }

  get readsClock(): boolean {
    return this.#with("now").some((text) => CALL_OF_NOW.test(text));
  }

  /** Returns a test of whether the objects of a template, named as in `origin.file`, may depend on the time. */
  clockReaders(): (file: string) => boolean {
    // A template's name, or undefined for text that any template may execute.
    const callers = this.#texts.flatMap((text, at) => {
      if (!text.includes("now") || !CALL_OF_NOW.test(String(text))) return [];
      return [DEFINITION.test(String(text)) ? undefined : TEMPLATE_NAME.exec(this.#paths[at] ?? "")?.[0]];
    });
    return (file) => {
      const name = TEMPLATE_NAME.exec(file)?.[0];
      return callers.some((caller) => caller === undefined || name === undefined || caller === name);
    };
  }

  get usesRevision(): boolean {
    return this.#has("Release.Revision");
  }

  /** Whether an upgrade may render differently from an installation. */
  get mayAskForUpgrade(): boolean {
    return this.#has("IsUpgrade") || this.#has("IsInstall") || this.#with("Release").some((text) => RELEASE.test(text));
  }

  /** Whether the chart may render differently after a new resource kind is added to this API group. */
  mayAskFor(group: string): boolean {
    const uses = this.#apiUses;
    if (uses.some(({ api, isCall }) => (api === undefined ? !isCall : api.startsWith(group)))) return true;
    const isComputed =
      uses.some(({ api }) => api === undefined) || this.#with("lookup").some((text) => API_LOOKUP.test(text));
    return isComputed && this.#has(group);
  }

  /**
   * The APIs that the chart names and may test for or look up, such as `monitoring.coreos.com/v1`, by group. A group has no
   * APIs if the chart only looks up one of its CRDs.
   */
  get askedApis(): ReadonlyMap<string, readonly string[]> {
    const uses = this.#apiUses;
    const lookups = this.#with("lookup");
    const names = [
      ...(uses.some(({ api }) => api === undefined) ? this.#texts.map(String) : uses.map(({ api = "" }) => api)),
      ...lookups.flatMap((text) => [...text.matchAll(LOOKUP_OF_API)].map(([, api, kind = ""]) => `${api}/${kind}`)),
    ];
    const byGroup = new Map<string, Set<string>>();
    for (const text of lookups.filter((each) => API_LOOKUP.test(each)))
      for (const [, group = ""] of text.matchAll(CRD_NAME)) byGroup.set(group, new Set());
    for (const text of names)
      for (const [api, group = ""] of text.matchAll(API_NAME))
        byGroup.set(group, (byGroup.get(group) ?? new Set()).add(api));
    return new Map([...byGroup].map(([group, apis]) => [group, [...apis].sort()]));
  }

  /** Returns a test of whether a template, named as in `origin.file` or in an error of Helm, may call `lookup`. */
  lookupCallers(): (file: string) => boolean {
    const callers = templatesWithLookup(this.#texts.map((text, at) => [this.#paths[at] ?? "", String(text)]));
    const names = new Set([...callers].map((path) => TEMPLATE_NAME.exec(path)?.[0]));
    return (file) => {
      const name = TEMPLATE_NAME.exec(file)?.[0];
      return name === undefined || names.has(name);
    };
  }

  /** The words with which a template may select a field of an object that `lookup` has found. */
  get lookupKeys(): ReadonlySet<string> {
    const isValues = (at: number): boolean => (this.#paths[at] ?? "values.yaml").endsWith("values.yaml");
    const texts = this.#texts.filter((text, at) => isValues(at) || text.includes("lookup"));
    const words = texts.flatMap(
      (text) =>
        String(text)
          .replace(/^\s*#.*/gm, "")
          .match(/\w[\w./-]*/g) ?? [],
    );
    return new Set(words.flatMap((word) => [word, ...word.split(".")]).filter(Boolean));
  }

  get #apiUses(): readonly { readonly api: string | undefined; readonly isCall: boolean }[] {
    return this.#with("APIVersions").flatMap((text) =>
      [...text.matchAll(API_USE)].map(([, before, call, after]) => ({
        api: before ?? after,
        isCall: call !== undefined,
      })),
    );
  }

  #has(word: string): boolean {
    return this.#texts.some((text) => text.includes(word));
  }

  #with(word: string): readonly string[] {
    return this.#texts.filter((text) => text.includes(word)).map(String);
  }
}

function listsUnsorted(action: string): boolean {
  return /keys|values/.test(action) && CALL_OF_KEYS.test(action) && !action.includes("sortAlpha");
}

// Follows `include` and `template` to find the files of a chart that may call `lookup`.

const LOOKUP = /\{\{(?:(?!\}\})[\s\S])*?\blookup\s/;
/** Splits a file before each definition. A part may also have the text that follows its definition. */
const BEFORE_DEFINITION = /(?=\{\{-?\s*(?:define|block)\s)/;
const DEFINED = /^\{\{-?\s*(?:define|block)\s+"([^"]*)"/;
/** Group 1 captures the name if it is a literal. */
const INCLUDE = /[\s({|](?:include|template)\s+(?:"([^"]*)"|[$.(])/g;

/** The paths of the files that may call `lookup`. A computed name may be that of any template, and `tpl` may execute any value. */
function templatesWithLookup(files: readonly (readonly [path: string, text: string])[]): ReadonlySet<string> {
  const parts = files.flatMap(([path, whole]) =>
    whole.split(BEFORE_DEFINITION).map((text) => ({
      path,
      text,
      name: DEFINED.exec(text)?.[1],
      included: [...text.matchAll(INCLUDE)].map(([, name]) => name),
    })),
  );
  const callers = new Set(parts.filter(({ text }) => text.includes("lookup") && LOOKUP.test(text)));
  // The loop also visits the parts that it adds.
  for (const { path, name } of callers)
    for (const part of parts) {
      const isIncluded = part.included.some((each) => each === undefined || each === name);
      if (isIncluded || (!path.includes("templates/") && /\btpl\s/.test(part.text))) callers.add(part);
    }
  return new Set([...callers].map(({ path }) => path));
}
