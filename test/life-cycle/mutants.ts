// Switches off one rule of the core at a time. Each rule is a function, so a mutant replaces its result: by true or false
// for a predicate, and by undefined if the function returns nothing or may do so.
import { readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { buildSync } from "esbuild";
import type { play } from "./history.ts";

/** Has the seed of a history that fails for each mutant. `tools/life-cycle --rules` writes it. */
export const RECORD = "test/life-cycle/mutants.json";

export function readRecord(): Record<string, number> {
  return JSON.parse(readFileSync(RECORD, "utf8"));
}

/** The results that replace those of each function in a source file. */
function resultsIn(file: string): Map<string, string[]> {
  const signatures = readFileSync(file, "utf8").matchAll(/^(?:export )?function (\w+)[\s\S]*?\)(?:: ([^\n]*))? \{$/gm);
  const resultsOf = (type = "") =>
    type === "boolean" ? ["true", "false"] : /^void$|\| undefined$/.test(type) ? ["undefined"] : [];
  return new Map([...signatures].map(([, name, type]) => [name!, resultsOf(type)]));
}

/** Bundles a generator with a core in which each function can be replaced. */
export function buildMutants<Play extends (seed: number) => unknown = typeof play>(
  core = "src/addons/decide",
  generator = "test/life-cycle/history.ts",
): { mutants: string[]; playWith: (mutant: string, seed: number) => ReturnType<Play> } {
  const { outputFiles } = buildSync({
    entryPoints: [generator],
    bundle: true,
    write: false,
    platform: "node",
    format: "cjs",
    packages: "external",
    treeShaking: false,
  });
  const mutants: string[] = [];
  // esbuild begins the code of each file with its path, and appends a number to a name that is taken.
  const parts = outputFiles[0]!.text.split(/^(?=\/\/ \S+\.ts$)/m).map((part) => {
    const file = /^\/\/ (\S+)/.exec(part)?.[1];
    if (!file?.startsWith(core)) return part;
    const results = resultsIn(file);
    return part.replace(/^function ([A-Za-z]+)\d*\([\s\S]*?\) \{$/gm, (head, name: string) => {
      const switches = results.get(name)!.map((result) => {
        const index = mutants.push(`${file.slice(core.length + 1, -3)}/${name}: ${result}`) - 1;
        return `if (switchedOff.index === ${index}) return ${result};`;
      });
      return head + switches.join("");
    });
  });
  const module = { exports: {} as { play: (seed: number) => ReturnType<Play> } };
  const switchedOff = { index: -1 };
  new Function("module", "require", "switchedOff", parts.join(""))(module, createRequire(import.meta.url), switchedOff);
  const playWith = (mutant: string, seed: number) => {
    switchedOff.index = mutants.indexOf(mutant);
    return module.exports.play(seed);
  };
  return { mutants, playWith };
}
