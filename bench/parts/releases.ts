// "releases": applies the release manifests in KEELSON_BENCH_RELEASES, compared with kubectl.
import { execFileSync } from "node:child_process";
import { mkdtempSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { join, parse } from "node:path";
import { costTables, describeRounds, kubectlPath, mainFigures, measureBesideKubectl } from "../beside-kubectl.ts";
import { BenchError } from "../errors.ts";
import { MODE_LABEL } from "../load.ts";
import type { Settings } from "../options.ts";
import type { Section } from "../results.ts";

export async function measureReleases(settings: Settings): Promise<readonly Section[]> {
  const { workspace, rounds, progress } = settings;
  const folder = process.env.KEELSON_BENCH_RELEASES;
  if (!folder) {
    progress("releases: not measured, because KEELSON_BENCH_RELEASES is not set");
    return [];
  }
  const files = readdirSync(folder)
    .filter((name) => /\.ya?ml$/.test(name))
    .sort();
  if (files.length === 0) throw new BenchError(`KEELSON_BENCH_RELEASES: ${folder} has no YAML file`);
  const directory = mkdtempSync(join(workspace, "releases-"));
  let megabytes = 0;
  for (const name of files) {
    const text = withModeLabel(join(folder, name), workspace);
    writeFileSync(join(directory, name), text);
    megabytes += text.length / 1e6;
  }
  const outcome = await measureBesideKubectl({ directory, megabytes }, rounds, settings);
  const method = [
    `${megabytes.toFixed(1)} MB of YAML from \`KEELSON_BENCH_RELEASES\`, with the mode label added: ${files.map((name) => parse(name).name).join(", ")}.`,
    describeRounds(outcome, rounds),
    "The daemon runs with its HTTP server. An idle Node.js 24 alone uses 51 MB.",
  ].join("\n");
  return [
    {
      part: "releases",
      title: "Release manifests",
      method,
      figures: mainFigures(outcome),
      tables: costTables([outcome]),
      notes: [],
    },
  ];
}

/** A release manifest with the mode label on every object. */
export function withModeLabel(file: string, workspace: string): Buffer {
  const root = mkdtempSync(join(workspace, "kustomization-"));
  writeFileSync(join(root, "release.yaml"), readFileSync(file));
  const kustomization = { resources: ["release.yaml"], labels: [{ pairs: { [MODE_LABEL]: "Reconcile" } }] };
  writeFileSync(join(root, "kustomization.yaml"), JSON.stringify(kustomization));
  return execFileSync(kubectlPath(), ["kustomize", root], { maxBuffer: 2 ** 28 });
}
