// A grammar of charts with generated values. It knows whose each value is, and how to read it from the cluster.
import { createDecipheriv, createHash } from "node:crypto";
import { chartOf, configMap, type Files } from "../../src/addons/render/packages.case.ts";
import { isBcryptOf } from "./oracles.ts";

/** Some users, each with one generated value that several places may have. */
export interface Group {
  readonly id: string;
  readonly users: readonly string[];
  readonly source: keyof typeof SOURCES;
  /** How the chart visits the users. `keys` and `values` have a random order. */
  readonly loop: "list" | "keys" | "values";
  /** The value comes from a template that all groups with this source share. */
  readonly usesHelper: boolean;
  /** The Secret from which `lookup` reads each user's value, with the source as its default. */
  readonly lookup?: string | undefined;
  readonly places: readonly Place[];
}

/** Where the values of a group are, and in which form. */
export interface Place {
  readonly id: string;
  readonly layout: LayoutName;
  readonly form: FormName;
  /** The name of the object. */
  readonly object: string;
  /** Declared text beside each value. */
  readonly host: string;
}

/** One version of a chart. */
export interface Chart {
  readonly groups: readonly Group[];
  /** Concerns no generated value. */
  readonly note: string;
  /** The host of its certificate. */
  readonly host: string;
  /** The chart also has a restart annotation, a time, a declared password's hash, and a list in random order that each edit changes. */
  readonly hasExtras: boolean;
}

/** Each is a pipeline that generates one value. */
export const SOURCES = {
  randAlphaNum: "randAlphaNum 20",
  randAlpha: "randAlpha 24",
  randNumeric: 'print "7" (randNumeric 13)',
  randAscii: "randAscii 15 | b64enc",
  randBytes: "randBytes 18",
  randInt: "randInt 100000000000 999999999999 | toString",
  uuidv4: "uuidv4",
  shuffle: 'shuffle "abcdefghijklmnopqrstuvwxyzABCDEFGH"',
  privateKey: 'genPrivateKey "ed25519" | sha256sum',
  hash: "randAlphaNum 40 | sha256sum | trunc 20",
  upper: "randAlpha 20 | upper",
  lower: "randAlphaNum 20 | lower",
  trunc: "randAlphaNum 60 | trunc 18",
  atoi: 'printf "%06x%06x%06x" (atoi (randNumeric 7)) (atoi (randNumeric 7)) (atoi (randNumeric 7))',
  hex: 'regexReplaceAll "[^a-f0-9]" (randAlphaNum 400) "" | trunc 20',
  noDashes: 'uuidv4 | replace "-" ""',
} as const;

type FormName =
  "plain" | "base64" | "sha256" | "shortHash" | "upper" | "trunc" | "login" | "withUser" | "encrypted" | "bcrypt";
type FileName = "yaml" | "nameLast" | "map" | "flat" | "ini" | "acl" | "colons" | "sql" | "json" | "commas";
type LayoutName = FileName | "key" | "url" | "setting" | "hook" | "env" | "args" | "namedItems" | "items";

interface Form {
  /** A pipeline of the value `$p` and the user `$u`. */
  readonly pipeline: string;
  /** Whether a text is this form of a value. */
  readonly fits: (text: string, value: string, user: string) => boolean;
  /** Each place has another text for the same value. */
  readonly isSalted?: true;
}

const hashOf = (algorithm: string, text: string): string => createHash(algorithm).update(text).digest("hex");
const exactly = (pipeline: string, compute: (value: string, user: string) => string): Form => ({
  pipeline,
  fits: (text, value, user) => text === compute(value, user),
});

/** The forms of a copy. */
export const FORMS: Readonly<Record<FormName, Form>> = {
  plain: exactly("$p", (value) => value),
  base64: exactly("$p | b64enc", (value) => btoa(value)),
  sha256: exactly("$p | sha256sum", (value) => hashOf("sha256", value)),
  shortHash: exactly("$p | sha1sum | trunc 16", (value) => hashOf("sha1", value).slice(0, 16)),
  upper: exactly("$p | upper", (value) => value.toUpperCase()),
  trunc: exactly("$p | trunc 11", (value) => value.slice(0, 11)),
  login: exactly('print $u ":" $p | b64enc', (value, user) => btoa(`${user}:${value}`)),
  withUser: exactly("print $p $u | sha256sum", (value, user) => hashOf("sha256", value + user)),
  encrypted: { pipeline: 'encryptAES "key" $p', fits: (text, value) => decrypted(text) === value, isSalted: true },
  bcrypt: { pipeline: "bcrypt $p", fits: isBcryptOf, isSalted: true },
};

function decrypted(text: string): string {
  const bytes = Buffer.from(text, "base64");
  const decipher = createDecipheriv("aes-256-cbc", Buffer.from("key".padEnd(32, "\0")), bytes.subarray(0, 16));
  return Buffer.concat([decipher.update(bytes.subarray(16)), decipher.final()]).toString();
}

/** In each text, USER, HOST and VALUE stand for themselves, and PLACE for the place's id. */
interface Layout {
  readonly kind: "Secret" | "ConfigMap" | "hook" | "env" | "args" | "Store";
  /** The lines of one user. */
  readonly entry: string;
  /** The line before all entries, which are then indented. */
  readonly head?: string;
  readonly foot?: string;
  /** All entries are on one line, with this text between them. */
  readonly separator?: string;
  /** The lines of one user as they are read back, if they differ from `entry`. */
  readonly read?: string;
}

const file = (entry: string, more: Partial<Layout> = {}): Layout => ({
  kind: "Secret",
  head: "PLACE: |",
  entry,
  ...more,
});

/** The ways to write the values of a group. */
export const LAYOUTS: Readonly<Record<LayoutName, Layout>> = {
  key: { kind: "Secret", entry: "PLACE-USER: 'VALUE'" },
  url: { kind: "Secret", entry: "PLACE-USER: 'db://USER:VALUE@HOST/app'" },
  setting: { kind: "ConfigMap", entry: "PLACE-USER: 'host=HOST key=VALUE'" },
  hook: { kind: "hook", entry: "PLACE-USER: 'VALUE'" },
  yaml: file("- name: USER\n  password: VALUE\n  host: HOST"),
  nameLast: file("- password: VALUE\n  user: USER", { foot: "host: HOST" }),
  map: file("USER:\n  host: HOST\n  password: VALUE", { kind: "ConfigMap" }),
  flat: file("password = VALUE\nlogin = USER\nhost = HOST"),
  ini: file("[USER]\nhost = HOST\npassword = VALUE\n", { foot: "[log]" }),
  acl: file("user USER on >VALUE ~HOST"),
  colons: file("USER:VALUE", { foot: "# HOST" }),
  sql: file("CREATE ROLE USER WITH PASSWORD 'VALUE';", { foot: "-- HOST" }),
  json: file('{"host":"HOST","password":"VALUE","user":"USER"}', { separator: "," }),
  commas: file("USER:VALUE", { separator: "," }),
  env: { kind: "env", entry: "- {name: PLACE_USER, value: 'VALUE'}", read: "name: PLACE_USER\nvalue: VALUE" },
  args: {
    kind: "args",
    entry: "- --PLACE-user=USER\n- '--PLACE-password=VALUE'\n- --PLACE-host=HOST",
    read: "--PLACE-user=USER\n--PLACE-password=VALUE\n--PLACE-host=HOST",
  },
  namedItems: {
    kind: "Store",
    head: "PLACE:",
    entry: "- {name: USER, secret: 'VALUE'}",
    read: "name: USER\nsecret: VALUE",
  },
  items: {
    kind: "Store",
    head: "PLACE:",
    entry: "- {host: HOST, secret: 'VALUE', username: USER}",
    read: "host: HOST\nsecret: VALUE\nusername: USER",
  },
};

const KINDS: Readonly<Record<Layout["kind"], { readonly path: string; readonly head: string }>> = {
  Secret: { path: "/api/v1/namespaces/default/secrets", head: "apiVersion: v1\nkind: Secret\nMETADATA\nstringData:" },
  hook: { path: "/api/v1/namespaces/default/secrets", head: "apiVersion: v1\nkind: Secret\nMETADATA\nstringData:" },
  ConfigMap: {
    path: "/api/v1/namespaces/default/configmaps",
    head: "apiVersion: v1\nkind: ConfigMap\nMETADATA\ndata:",
  },
  env: { path: "/api/v1/namespaces/default/podtemplates", head: podWith("env") },
  args: { path: "/api/v1/namespaces/default/podtemplates", head: podWith("args") },
  Store: {
    path: "/apis/example.test/v1/namespaces/default/stores",
    head: "apiVersion: example.test/v1\nkind: Store\nMETADATA\nspec:",
  },
};

function podWith(list: string): string {
  return `apiVersion: v1\nkind: PodTemplate\nMETADATA\ntemplate:\n spec:\n  containers:\n  - name: c\n    image: c\n    ${list}:`;
}

/** The CRD of the custom resources. */
export const STORE_CRD: string = JSON.stringify({
  apiVersion: "apiextensions.k8s.io/v1",
  kind: "CustomResourceDefinition",
  metadata: { name: "stores.example.test" },
  spec: {
    group: "example.test",
    scope: "Namespaced",
    names: { kind: "Store", plural: "stores" },
    versions: [
      {
        name: "v1",
        served: true,
        storage: true,
        schema: { openAPIV3Schema: { type: "object", "x-kubernetes-preserve-unknown-fields": true } },
      },
    ],
  },
});

const EXTRAS = [
  configMap("since", "{{ now | unixEpoch }}", "roll: '{{ randAlphaNum 9 }}'"),
  configMap("order", '{{ keys .Values.order | join "," }} {{ values .Values.order | join "," }}'),
  configMap("salted", '{{ htpasswd "ci" "declared" }}'),
].join("");

/** A certificate with its key and CA, that CA in a webhook that each edit changes, and a list in random order. */
const COMPUTED = `{{ $ca := genCAWithKey "ca" 99 (genPrivateKey "ecdsa") }}
{{ $tls := genSignedCertWithKey "db" nil (list .Values.host) 99 $ca (genPrivateKey "ecdsa") }}
${configMap("fixed", '{{ keys .Values.fixed | join "," }}')}---
apiVersion: v1
kind: Secret
metadata: {name: tls}
data: {ca: {{ b64enc $ca.Cert }}, crt: {{ b64enc $tls.Cert }}, key: {{ b64enc $tls.Key }} }
---
apiVersion: admissionregistration.k8s.io/v1
kind: ValidatingWebhookConfiguration
metadata: {name: db}
webhooks:
- name: db.example.test
  sideEffects: None
  admissionReviewVersions: [v1]
  clientConfig: {url: "https://{{ .Values.note }}.test", caBundle: {{ b64enc $ca.Cert }} }
`;

function nameOf({ layout, object }: Place): string {
  return `${object}-${LAYOUTS[layout].kind.toLowerCase()}`;
}

/** The path of a place's object. */
export function pathOf(place: Place): string {
  return `${KINDS[LAYOUTS[place.layout].kind].path}/${nameOf(place)}`;
}

function filled(text: string, place: Place, user: string, value: string): string {
  return text.replace(
    /PLACE|HOST|USER|VALUE/g,
    (word) => ({ PLACE: place.id, HOST: place.host, USER: user })[word] ?? value,
  );
}

function linesOf(group: Group, place: Place): string {
  const { head, entry, foot, separator }: Layout = LAYOUTS[place.layout];
  const users = `.Values.${group.id}${group.loop === "list" ? "" : "ByName"}`;
  const range = `{{ range $at, $u := ${group.loop === "list" ? "" : group.loop} ${users} }}{{ $p := get $${group.id} $u }}`;
  const text = filled(entry, place, "{{ $u }}", `{{ ${FORMS[place.form].pipeline} }}`);
  const indent = head === undefined ? "\n    " : "\n      ";
  const entries =
    separator === undefined
      ? `${range}${indent}${text.replaceAll("\n", indent)}{{ end }}`
      : `${indent}${range}{{ if $at }}${separator}{{ end }}${text}{{ end }}`;
  return (
    filled(`${head === undefined ? "" : `\n    ${head}`}`, place, "", "") +
    entries +
    (foot === undefined ? "" : indent + filled(foot, place, "", ""))
  );
}

function valuesOf({ id, source, usesHelper, lookup }: Group): string {
  const made = usesHelper ? `include "${source}" .` : SOURCES[source];
  const live = `(lookup "v1" "Secret" "default" "${lookup}")`;
  const value = lookup === undefined ? made : `dig "data" $u (${made} | b64enc) ${live} | b64dec`;
  const secret = `---\napiVersion: v1\nkind: Secret\nmetadata: {name: ${lookup}}\nstringData: {{ toJson $${id} }}\n`;
  return `{{ $${id} := dict }}{{ range $u := .Values.${id} }}{{ $_ := set $${id} $u (${value}) }}{{ end }}\n${lookup === undefined ? "" : secret}`;
}

/** The chart's files and values. */
export function filesOf({ groups, note, host, hasExtras }: Chart): { readonly files: Files; readonly values: object } {
  const placed = groups.flatMap((group) => group.places.map((place) => ({ group, place })));
  const objects = [...Map.groupBy(placed, ({ place }) => nameOf(place))].map(([name, all]) => {
    const { kind } = LAYOUTS[all[0]!.place.layout];
    const annotations = kind === "hook" ? ", annotations: {helm.sh/hook: 'pre-install,pre-upgrade'} " : "";
    const head = KINDS[kind].head.replace("METADATA", `metadata: {name: ${name}${annotations}}`);
    return `---\n${head}${all.map(({ group, place }) => linesOf(group, place)).join("")}\n`;
  });
  const template = [
    ...groups.map(valuesOf),
    ...objects,
    configMap("note", "{{ .Values.note }}"),
    COMPUTED,
    hasExtras ? EXTRAS : "",
  ];
  const helpers = [...new Set(groups.flatMap(({ source, usesHelper }) => (usesHelper ? source : [])))];
  const users = groups.flatMap(({ id, users: names }) => [
    [id, names],
    [`${id}ByName`, Object.fromEntries(names.map((name) => [name, name]))],
  ]);
  return {
    files: {
      ...chartOf(template.join("")),
      "chart/templates/_helpers.tpl": `${helpers.map((name) => `{{ define "${name}" }}{{ ${SOURCES[name]} }}{{ end }}`).join("\n")}{{/* */}}`,
    },
    values: {
      note,
      host,
      fixed: { a: 1, b: 2, c: 3 },
      order: { [note]: `of-${note}`, a: "b", c: "d", e: "f" },
      ...Object.fromEntries(users),
    },
  };
}

/** The value that a user has in a place of a live object. Undefined unless the declared text around it is that of the chart. */
export function valueIn(object: Record<string, unknown>, place: Place, user: string): string | undefined {
  const { kind, head, entry, read, foot }: Layout = LAYOUTS[place.layout];
  const data = Object.entries(Object(object.data)).map(([key, text]) => [
    key,
    kind === "ConfigMap" ? String(text) : atob(String(text)),
  ]);
  const lines = (value: unknown, key = ""): string[] => {
    if (Array.isArray(value)) return value.flatMap((item) => lines(item));
    if (typeof value === "object" && value !== null)
      return Object.entries(value)
        .sort(([a], [b]) => (a < b ? -1 : 1))
        .flatMap(([name, part]) => lines(part, `${name}: `));
    return [key + String(value)];
  };
  const whole =
    head === undefined ? data.map(([key, text]) => `${key}: '${text}'`).join("\n") : Object.fromEntries(data)[place.id];
  const text =
    read === undefined
      ? String(whole)
      : lines(kind === "Store" ? Object(object.spec)[place.id] : object.template).join("\n");
  const pattern = RegExp.escape(filled(read ?? entry, place, user, "@@@").trimEnd()).replace(
    RegExp.escape("@@@"),
    () => "([\\w+/=$.-]+)",
  );
  if (foot !== undefined && !text.includes(filled(foot, place, "", ""))) return undefined;
  return new RegExp(`(?<![\\w-])${pattern}(?![\\w-])`).exec(text)?.[1];
}
