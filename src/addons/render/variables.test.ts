// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Flux's variables
import { describe, expect, it } from "vitest";
import { treeOf } from "../../kubernetes/manifest/index.ts";
import { MASKED_ANNOTATION } from "../../kubernetes/object/index.ts";
import {
  type FoundPackage,
  mergedInputOf,
  type OptionalValues,
  type PackageWithValues,
  substituteText,
  type ValidPackage,
  withClusterValues,
} from "../source/index.ts";
import { Renderer } from "./index.ts";
import { configMap, LACKS_PROGRAMS, PROGRAMS, packageOf } from "./packages.case.ts";
import { render } from "./renderer.case.ts";

const thing = (spec: string): string =>
  `apiVersion: example.test/v1\nkind: Thing\nmetadata: {name: a}\nspec:\n  ${spec}\n`;
const SECRET =
  'apiVersion: v1\nkind: Secret\nmetadata: {name: s}\nstringData: {a: "${A}", empty: "${EMPTY}"}\ndata: {b: "${B}", c: JHtBfQ==}\n';

/** Renders one manifest, with programs that cannot run. */
async function rendered(text: string, substitute: object) {
  const { objects } = await render(
    { manifests: ["a.yaml"], substitute },
    { "a.yaml": text },
    { kustomize: "/none", helm: "/none" },
  );
  return objects.map(treeOf);
}

describe("a variable", () => {
  it.each([
    "a: b",
    "[a, b]",
    '{"a": 1}',
    "- a",
    "a #b",
    "#fff",
    "*a",
    "&a b",
    "!!int 1",
    "|",
    '"a" "b"',
    '"\\q"',
    ".inf",
  ])("adds no structure with the value %s", async (V) => {
    expect(await rendered(thing("v: ${V}\n  ${V}: key"), { V })).toMatchObject([{ spec: { v: V, [V]: "key" } }]);
  });

  it("stays text in the fields that take only text", async () => {
    const pod =
      'apiVersion: v1\nkind: Pod\nmetadata: {name: "${N}", labels: {a: "${N}"}}\nspec: {priority: "${N}", containers: [{args: ["${N}"], env: [{name: a, value: "${N}"}]}]}\n';

    expect(await rendered(pod + configMap("a", "${N}"), { N: "010" })).toMatchObject([
      {
        metadata: { name: "010", labels: { a: "010" } },
        spec: { priority: 8, containers: [{ args: ["010"], env: [{ value: "010" }] }] },
      },
      { data: { v: "010" } },
    ]);
  });

  it.each<[string, string, unknown]>([
    ['"${V}"', "1.10", "1.10"],
    ["'${V}'", "004", "004"],
    ['"1.${V}"', "10", "1.10"],
    ['"${V}"', "3", 3],
    ['"${V}"', "12345678901234567890", "12345678901234567890"],
    ['"${V}"', " pa ss ", " pa ss "],
    ["${V}", " pa ss ", "pa ss"],
    ['"${V}"', "yes", true],
    ['"${V}"', "", null],
    ['"${V}"', "'004'", "004"],
    ["${V}", "1.10", 1.1],
    ['"${V}"', "a\nb\n", "a\nb"],
    ['"${V}"', "3\n", 3],
    ["${V}", "a\nb", "ab"],
    ['|\n    a: "${V}"', "a\nb", 'a: "ab"\n'],
  ])("in a free-form field as %s with %j is %j", async (written, V, v) => {
    expect(await rendered(thing(`list:\n  - ${written}`), { V })).toMatchObject([{ spec: { list: [v] } }]);
  });

  it("follows the schema of a CRD in the package", async () => {
    const properties = { text: { type: "string" }, flag: { type: "string" }, count: { type: "integer" } };
    const schema = { openAPIV3Schema: { properties: { spec: { properties } } } };
    const definition = JSON.stringify({
      apiVersion: "apiextensions.k8s.io/v1",
      kind: "CustomResourceDefinition",
      metadata: { name: "things.example.test" },
      spec: { group: "example.test", names: { kind: "Thing" }, versions: [{ name: "v1", schema }] },
    });
    const text = `${thing('text: ${N}\n  flag: ${B}\n  count: "${N}"')}---\n${definition}`;

    expect((await rendered(text, { N: "004", B: "true" }))[0]?.spec).toEqual({ text: "004", flag: "true", count: 4 });
  });

  it.skipIf(LACKS_PROGRAMS)("keeps the quotes of each object, field and patch of a kustomization", async () => {
    const files = {
      "kustomization.yaml":
        'namePrefix: x-\nresources: [a.yaml]\npatches:\n- target: {kind: Thing}\n  patch: |\n    - {op: add, path: /spec/patched, value: "${W}"}\n',
      "a.yaml": `${thing('p: "${V}"\n  q: ${V}')}---\n${thing('p: ${V}\n  q: "${V}"').replace("name: a", "name: b")}`,
    };
    const { objects } = await render({ kustomize: ".", substitute: { V: "1.10", W: "004" } }, files);

    expect(objects.map((each) => treeOf(each).spec)).toEqual([
      { p: "1.10", q: 1.1, patched: "004" },
      { p: 1.1, q: "1.10", patched: "004" },
    ]);
  });

  it.skipIf(LACKS_PROGRAMS).each([
    { manifests: ["a.yaml"] },
    { kustomize: "." },
    {
      manifests: ["a.yaml"],
      patches: [{ target: { kind: "Secret" }, patch: '[{op: replace, path: /stringData/a, value: "${A}"}]' }],
    },
  ])("is replaced in a Secret's stringData and data, and not in decoded data: %j", async (spec) => {
    const files = { "a.yaml": SECRET, "kustomization.yaml": "resources: [a.yaml]" };
    const { objects } = await render({ ...spec, substitute: { A: "x", B: "eQ==", EMPTY: "" } }, files);

    expect(objects.map((each) => treeOf(each).data)).toEqual([{ a: "eA==", empty: "", b: "eQ==", c: "JHtBfQ==" }]);
  });

  it("is replaced only if the descriptor asks, which an empty mapping does", async () => {
    const files = { "a.yaml": configMap("a", "${A:=b}"), "kustomization.yaml": "resources: [a.yaml]" };

    expect(await rendered(files["a.yaml"], {})).toMatchObject([{ data: { v: "b" } }]);
    expect((await packageOf({ manifests: ["a.yaml"] }, files)).files[0]?.objects[0]?.body).toContain("${A:=b}");
  });

  it.each([
    ["v: ${constructor}", "p/a.yaml:5: Thing a, spec.v: the variable constructor is not defined"],
    ["# ${B}\n  v: |\n    $${B}\n    ${B}", "p/a.yaml:8: Thing a, spec.v: the variable B is not defined"],
    ["v: |\n    ${A}\n    ${a[0]}", "p/a.yaml:7: Thing a, spec.v: a ${ starts no valid variable"],
    ["aaaaaaaa: 1\n  ${A}: 2", 'p/a.yaml:6: Thing a, spec["${A}"]: the variables make two keys of a mapping equal'],
    [`v: ${"${A//a/".repeat(12)}b${"}".repeat(12)}`, "longer than 3 MiB"],
    [`v: ${"${B:=".repeat(9999)}`, "starts no valid variable"],
  ])("fails the render with its place %#", async (spec, message) => {
    await expect(rendered(thing(spec), { A: "aaaaaaaa" })).rejects.toThrow(message);
  });

  const many = (count: number, make: (at: number) => string): string[] =>
    Array.from({ length: count }, (_, at) => make(at));
  it.each([
    ["one text", thing(`v: ${"${BIG^^}".repeat(5000)}`), /a\.yaml:5: Thing a, spec\.v: .* longer than 3 MiB/],
    ["one default", thing(`v: \${B:=${"${BIG^^}".repeat(5000)}}`), /longer than 3 MiB/],
    ["one object", thing(many(5000, (at) => `v${at}: \${BIG}`).join("\n  ")), /Thing a, spec\.v41: .* to the document/],
    ["one package", many(5000, (at) => configMap(`a${at}`, "${BIG}")).join(""), /characters to the package: shorten/],
  ])("cannot exhaust the memory in %s", { timeout: 60_000 }, async (_, text, message) => {
    await expect(rendered(text, { BIG: "x".repeat(500_000) })).rejects.toThrow(message);
  });

  it.skipIf(LACKS_PROGRAMS)("is found in the file of a kustomization that has the object", async () => {
    const files = {
      "kustomization.yaml": "resources: [a.yaml, z.yaml]",
      "a.yaml": configMap("a", "${B:=1}"),
      "z.yaml": configMap("zone", "${B}"),
    };

    await expect(render({ kustomize: ".", substitute: {} }, files)).rejects.toThrow(
      "p/z.yaml:8: ConfigMap zone, data.v",
    );
  });

  it("counts a negative length from the end, and lengths in bytes", () => {
    expect(substituteText("${A:1:-1} ${A:3:-2} ${#B}", { A: "abcd", B: "é" })).toBe("bc  2");
  });
});

describe("substituteFrom", () => {
  const substituteFrom = [
    { kind: "ConfigMap", name: "first" },
    { kind: "Secret", name: "second", optional: true },
  ];
  const load = (text: string, substitute = {}) =>
    packageOf({ manifests: ["a.yaml"], substitute, substituteFrom }, { "a.yaml": text });
  const resolve = (found: FoundPackage, objects: Record<string, Record<string, string>>, last?: OptionalValues) =>
    withClusterValues(
      found,
      ({ name }) =>
        objects[name] ? { kind: "found", data: new Map(Object.entries(objects[name])) } : { kind: "missing" },
      last,
    ) as PackageWithValues;
  const run = (found: ValidPackage) => new Renderer(PROGRAMS).render(found, {}, new AbortController().signal);
  const inputOf = ({ descriptor, tree = new Map() }: ValidPackage) => mergedInputOf(descriptor, tree);

  it("ranks below substitute, and later references above earlier ones", async () => {
    const found = await load(configMap("a", "${A} ${B} ${C}"), { C: "inline" });
    const { objects } = await run(
      resolve(found, { first: { A: "first", B: "first" }, second: { B: "second", C: "second" } }),
    );

    expect(objects.map(treeOf)).toMatchObject([{ data: { v: "first second inline" } }]);
  });

  it("leaves the variables that it may provide as they are, if it was not read", async () => {
    const found = await load(configMap("a", "${A} ${B:=b} ${C^^}"), { A: "a" });
    const { objects, unresolved } = await run(found);

    expect([objects.map(treeOf), unresolved]).toMatchObject([[{ data: { v: "a b ${C^^}" } }], ["C"]]);
    await expect(run(resolve(found, { first: {} }))).rejects.toThrow("the variable C is not defined");
  });

  it("changes the input only with a variable that the package uses", async () => {
    const found = await load(configMap("a", "${A}"));
    const input = inputOf(resolve(found, { first: { A: "1" } }));

    expect(inputOf(resolve(found, { first: { A: "1", B: "2", "ca.crt": "" } }))).toBe(input);
    expect(inputOf(resolve(await load(configMap("a", "${A}"), { A: "1" }), { first: {} }))).toBe(input);
    expect(inputOf(resolve(found, { first: { A: "2" } }))).not.toBe(input);
  });

  it("fails without a required object, and keeps the last variables of an optional one", async () => {
    const found = await load(configMap("a", "${A:=default}"));
    const before = resolve(found, { first: {}, second: { A: "1" } });

    expect(resolve(found, {})).toMatchObject({
      problems: [{ message: expect.stringContaining("keelson-system/first does not exist") }],
    });
    expect(resolve(found, { first: {} }, before.optionalValues)).toMatchObject({
      input: before.input,
      kept: ["Secret second"],
    });
  });

  it("masks the fields that a Secret's variable reaches in any form, and no others", async () => {
    const found = await load(thing("part: ${S:1:3}\n  upper: a-${S^^}\n  number: ${N}\n  open: ${A}"));
    const { objects, warnings } = await run(
      resolve(found, { first: { A: "open" }, second: { S: "hunter\ntwo", N: "4711" } }),
    );

    expect(objects[0]?.annotations[MASKED_ANNOTATION]?.match(/spec\.\w+/g)?.sort()).toEqual([
      "spec.number",
      "spec.part",
      "spec.upper",
    ]);
    expect(warnings).toEqual([]);
  });
});
