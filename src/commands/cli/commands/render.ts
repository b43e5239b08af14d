import { readFileSync, statSync } from "node:fs";
import { basename, dirname } from "node:path";
import { KeelsonError, messageOf } from "../../../base/errors/index.ts";
import type { Problem } from "../../../kubernetes/manifest/index.ts";
import type { TemplateData } from "../../../sriov/gotemplate/index.ts";
import type { RenderOptions } from "../../../sriov/templates/index.ts";
import type { Command, Invocation } from "../command.ts";
import { EXIT } from "../exit-codes.ts";
import { escapeLines } from "../terminal/output-stream.ts";

const FUNCTIONS = ["builtin", "sprig"] as const;
const MISSING_KEYS = ["default", "zero", "error"] as const;

/** Renders a package or templates. */
export const renderCommand: Command = {
  kind: "plain",
  name: "render",
  group: "edit",
  summary: "show what a package or templates render to, without a cluster",
  description:
    "Prints the objects and hooks of a package (a folder with a keelson.yaml), Secret values included; decrypted values are masked. For any other path it renders the Go templates of the folder (.yaml, .yml and .json, in lexical order), or one of them, and prints the objects as YAML. Values come from a YAML or JSON file.",
  operands: [{ name: "PATH", help: "package, folder of templates, or one template", required: true }],
  options: [
    { name: "values", short: "f", value: "FILE", help: "YAML or JSON file with the values" },
    {
      name: "overrides",
      value: "DIR",
      repeated: true,
      help: "overrides to merge into a package; repeatable (default: KEELSON_OVERRIDES)",
    },
    {
      name: "environment",
      value: "ENVIRONMENT",
      repeated: true,
      help: "environment whose overrides to merge into a package (default: KEELSON_ENVIRONMENT)",
    },
    {
      name: "kube-version",
      value: "VERSION",
      help: "Kubernetes version for a package's chart (default: KEELSON_KUBE_VERSION, else Helm's)",
    },
    {
      name: "api-versions",
      value: "API",
      repeated: true,
      help: "further API that a package's chart sees as served (default: KEELSON_API_VERSIONS)",
    },
    { name: "text", help: "print the rendered text of one template as it is" },
    {
      name: "functions",
      value: "NAMES",
      words: FUNCTIONS,
      fallback: "sprig",
      help: "only Go's built-in functions, or also sprig's and getOr, isSet, toYaml, include",
    },
    {
      name: "missingkey",
      value: "HOW",
      words: MISSING_KEYS,
      fallback: "error",
      help: "how to treat a missing variable",
    },
  ],
  examples: [{ args: "render templates/ --values values.yaml", does: "print the rendered manifests" }],
  exitCodes: [
    { code: EXIT.ok, meaning: "everything was rendered" },
    { code: EXIT.changes, meaning: "templates have problems; everything else was printed" },
  ],
  async run({ host, operands, options, allOf }) {
    const [path = ""] = operands;
    const code = await printPackage(path, { host, options, allOf });
    if (code !== undefined) return code;
    const { TemplateFolder } = await import("../../../sriov/templates/index.ts");
    const { readValues } = await import("../../../kubernetes/manifest/index.ts");
    const valuesFile = options.get("values");
    const data = (valuesFile === undefined ? {} : readValues(readInput(valuesFile), valuesFile)) as TemplateData;
    const isFolder = isDirectory(path);
    const folder = new TemplateFolder(isFolder ? path : dirname(path), renderOptions(options));
    if (options.get("text") === "true") {
      if (isFolder) throw new KeelsonError("InvalidFlag", `--text: "${path}" is a folder; name one template of it`);
      const rendered = folder.renderText(basename(path), data);
      if (rendered.kind === "text")
        host.stdout.write(host.stdout.isTerminal ? escapeLines(rendered.text) : rendered.text);
      else host.stderr.write(problemLine(rendered.problem));
      return rendered.kind === "text" ? EXIT.ok : EXIT.changes;
    }
    const { objects, problems } = folder.render(data, isFolder ? "" : basename(path));
    const { formatYaml } = await import("../print/report.ts");
    const { parseJson } = await import("../../../kubernetes/object/index.ts");
    host.stdout.write(objects.map(({ body }) => formatYaml(parseJson(body))).join("---\n"));
    for (const problem of problems) host.stderr.write(problemLine(problem));
    return problems.length === 0 ? EXIT.ok : EXIT.changes;
  },
};

/** Prints a package's objects, then its hooks. Returns the exit code, or undefined if the path is not a package. */
async function printPackage(
  path: string,
  { host, options, allOf }: Pick<Invocation, "host" | "options" | "allOf">,
): Promise<number | undefined> {
  const { describeOffline, renderPackage } = await import("../../operations/index.ts");
  const { environment, signal } = host;
  const given = ["overrides", "environment"].filter((name) => options.has(name));
  const flags = new Map(given.map((name) => [`--${name}`, allOf(name).join(",")]));
  const version = options.get("kube-version");
  if (version !== undefined) flags.set("--kube-version", version);
  if (options.has("api-versions")) flags.set("--api-versions", allOf("api-versions").join(","));
  const settings = (await host.loadBackend()).loadSettings({ command: "lint", flags, environment, facts: host.facts });
  const {
    helm,
    kustomize,
    registryConfig,
    registryCa,
    overrides,
    environment: selected,
    addonPath,
    kubeVersion,
    apiVersions,
  } = settings;
  const rendered = await renderPackage(
    path,
    {
      helm,
      kustomize,
      registryConfig,
      registryCa,
      overrides,
      selected,
      environment,
      addonPath,
      kubeVersion,
      apiVersions,
    },
    signal,
  );
  if (rendered === undefined && given.length > 0)
    throw new KeelsonError(
      "InvalidFlag",
      `${path} is not a package: use keelson plan --offline to see overrides of plain manifests`,
    );
  if (rendered === undefined) return undefined;
  if (options.has("values") || options.has("text"))
    throw new KeelsonError(
      "InvalidFlag",
      `${path} is a package: --values and --text are for templates; set values in its keelson.yaml`,
    );
  const { formatYaml } = await import("../print/report.ts");
  const { treeOf } = await import("../../../kubernetes/manifest/index.ts");
  const { maskFields, maskKeys } = await import("../../../kubernetes/object/index.ts");
  const { objects, hooks, problems, chart, unresolved } = rendered;
  const masked = [...objects, ...hooks].map((object) => maskKeys(maskFields(treeOf(object))));
  host.stdout.write(masked.map((object) => formatYaml(object)).join("---\n"));
  if (chart !== undefined) host.stderr.write(`keelson: rendered without a cluster: ${describeOffline(kubeVersion)}\n`);
  if (unresolved !== undefined) host.stderr.write(`keelson: ${unresolved}\n`);
  for (const problem of problems) host.stderr.write(problemLine(problem));
  return problems.length === 0 ? EXIT.ok : EXIT.changes;
}

function renderOptions(options: ReadonlyMap<string, string>): RenderOptions {
  const functions = FUNCTIONS.find((word) => word === options.get("functions"));
  const missingKey = MISSING_KEYS.find((word) => word === options.get("missingkey"));
  return { ...(functions && { functions }), ...(missingKey && { missingKey }) };
}

function problemLine({ file, line, message }: Problem): string {
  return `keelson: ${file}${line === undefined ? "" : `:${line}`}: ${message}\n`;
}

function isDirectory(path: string): boolean {
  try {
    return statSync(path).isDirectory();
  } catch (error) {
    throw new KeelsonError("Unreadable", `${path}: ${messageOf(error)}`, { object: path, cause: error });
  }
}

function readInput(file: string): Uint8Array {
  try {
    return readFileSync(file);
  } catch (error) {
    throw new KeelsonError("Unreadable", `${file}: ${messageOf(error)}`, { object: file, cause: error });
  }
}
