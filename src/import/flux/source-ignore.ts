// Says which files of a clone Flux's artifact lacks.
//
// The patterns look like Git's, but Flux decides for each file alone: the last pattern that matches the file or one of its
// folders wins. So `/*` and `!/apps/base/` keep a folder that Git would ignore.

import { posix } from "node:path";
import type { KubeObject } from "../../object/index.ts";
import type { FileRoot } from "../../operations/index.ts";
import { listAt, textAt } from "../declaration.ts";

const FILE = ".sourceignore";
/** The defaults that can hide a YAML file. Any pattern of the user's replaces them. */
const DEFAULTS = [
  ...[".github/", ".circleci/", ".travis.yml", ".gitlab-ci.yml", "appveyor.yml", ".drone.yml", "cloudbuild.yaml"],
  ...["codeship-services.yml", "codeship-steps.yml", ".goreleaser.yml", ".sops.yaml", ".flux.yaml"],
];

interface Pattern {
  readonly folder: string;
  readonly matches: RegExp;
  readonly ignores: boolean;
}

/** Whether the artifact of a source lacks a file. */
export function isIgnored(root: FileRoot, source: KubeObject | undefined, file: string): boolean {
  const sparse = listAt(source, "spec.sparseCheckout").map((each) => posix.join("/", String(each), "/"));
  if (sparse.length > 0 && !sparse.some((each) => `/${file}`.startsWith(each))) return true;
  const folders = file.split("/").map((_, at, names) => posix.join(".", ...names.slice(0, at)));
  const own = [
    ...folders.flatMap((folder) => {
      const path = posix.join(folder, FILE);
      return root.has(path) ? patternsIn(String(root.read(path)), folder) : [];
    }),
    ...patternsIn(textAt(source, "spec.ignore"), "."),
  ];
  const patterns = own.length > 0 ? own : patternsIn(DEFAULTS.join("\n"), ".");
  return (
    patterns.findLast(({ folder, matches }) => matches.test(posix.relative(`/${folder}`, `/${file}`)))?.ignores ?? false
  );
}

function patternsIn(text: string, folder: string): readonly Pattern[] {
  const lines = text.split("\n").map((line) => line.trimEnd());
  return lines
    .filter((line) => line !== "" && !line.startsWith("#"))
    .map((line) => {
      const glob = line.replace(/^!/, "").replace(/\/$/, "");
      const start = glob.includes("/") ? "^" : "(?:^|/)";
      const end = line.endsWith("/") ? "/" : "(?:/|$)";
      return {
        folder,
        matches: new RegExp(start + expressionOf(glob.replace(/^\//, "")) + end),
        ignores: line[0] !== "!",
      };
    });
}

function expressionOf(glob: string): string {
  return glob.replace(/\*\*\/|\*+|\?|\[[!^]?(?:a-z|A-Z|0-9|[\w.])+\]|\\?./g, (token) => {
    if (token === "**/") return "(?:[^/]+/)*";
    if (token.startsWith("*")) return "[^/]*";
    if (token === "?") return "[^/]";
    if (token.length > 2) return token.replace("[!", "[^");
    return token.slice(-1).replace(/\W/, "\\$&");
  });
}
