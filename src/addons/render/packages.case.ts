import { execFileSync, spawnSync } from "node:child_process";
import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";
import { fileURLToPath } from "node:url";
import { onTestFinished } from "vitest";
import { KeelsonError } from "../../base/errors/index.ts";
import { findPackages, loadDirectoryOnce, type ValidPackage } from "../source/index.ts";
import type { RenderSettings } from "./workspace.ts";

/** File contents by path. */
export type Files = Readonly<Record<string, string | Uint8Array>>;

function program(name: string): string {
  return spawnSync(fileURLToPath(new URL("../../../tools/programs", import.meta.url)), [name], {
    encoding: "utf8",
  }).stdout.trim();
}

/** The paths of the real Helm and kustomize binaries. */
export const PROGRAMS: RenderSettings & { readonly helm: string; readonly kustomize: string } = {
  helm: program("helm"),
  kustomize: program("kustomize"),
  environment: {},
};

/** True if Helm or kustomize could not be installed. Tests that need them are then skipped. */
export const LACKS_PROGRAMS: boolean = PROGRAMS.helm === "" || PROGRAMS.kustomize === "";

/** Writes files below a folder. */
export function writeFiles(root: string, files: Files): void {
  for (const [path, content] of Object.entries(files)) {
    mkdirSync(dirname(join(root, path)), { recursive: true });
    writeFileSync(join(root, path), content);
  }
}

/** Creates a temporary folder with these files. The folder is removed when the test ends. */
export function folderOf(files: Files = {}): string {
  const root = mkdtempSync(join(tmpdir(), "keelson-packages-"));
  onTestFinished(() => rmSync(root, { recursive: true, force: true }));
  writeFiles(root, files);
  return root;
}

/** The text of a keelson.yaml. */
export function descriptor(spec: unknown, name = "p", namespace = "kube-system"): string {
  return JSON.stringify(
    { apiVersion: "keelson.dev/v1alpha1", kind: "Addon", metadata: { name, namespace }, spec },
    null,
    1,
  );
}

/** Writes a package named `p` with this `spec` and these files, and returns it as loaded from disk. */
export async function packageOf(spec: object, files: Files): Promise<ValidPackage> {
  const root = folderOf();
  writeFiles(join(root, "p"), { "keelson.yaml": descriptor(spec), ...files });
  const [found] = findPackages(await loadDirectoryOnce(root, new AbortController().signal));
  if (found?.kind !== "valid") throw new KeelsonError("Internal", JSON.stringify(found));
  return found;
}

/** The files of the chart `tiny` in the folder `chart`. */
export function chartOf(template: string, version = "1.0.0"): Files {
  return {
    "chart/Chart.yaml": `apiVersion: v2\nname: tiny\nversion: ${version}\nappVersion: "7"\n`,
    "chart/templates/all.yaml": template,
  };
}

/** Packs the files below `chart/` into a gzipped tar archive. `flags` are passed to `tar`. */
export function archiveOf(files: Files, ...flags: readonly string[]): Uint8Array {
  return execFileSync("tar", ["-cz", ...flags, "-C", folderOf(files), "chart"], { stdio: "pipe" });
}

/** A ConfigMap document with the key `v`. */
export function configMap(name: string, value = "1", annotations = ""): string {
  return `---\napiVersion: v1\nkind: ConfigMap\nmetadata:\n  name: ${name}\n  annotations: {${annotations}}\ndata:\n  v: '${value}'\n`;
}

/** The same files, moved into a folder. */
export function inFolder(folder: string, files: Files): Files {
  return Object.fromEntries(Object.entries(files).map(([path, text]) => [`${folder}/${path}`, text]));
}

/** A template's text for a value that each render generates again: the hash of a certificate that no field shows. */
export const RENEWED = "{{ (genCAWithKey `ca` 1 (genPrivateKey `ecdsa`)).Cert | sha256sum | printf `x%.15s` }}";
