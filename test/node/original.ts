import { execFileSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "../control-plane/binaries.ts";
import { IMAGE_TAG } from "./add-ons.ts";

/**
 * Returns the path of the `cluster` folder of the Kubernetes sources in Go's module cache. That folder contains
 * kube-addon-manager's manifest and scripts.
 */
export function originalFolder(): string {
  const env = { ...process.env, PATH: `${process.env.PATH}:/usr/local/go/bin` };
  const at = { cwd: join(repositoryRoot, "tools/control-plane"), env, encoding: "utf8" } as const;
  execFileSync("go", ["mod", "download", "k8s.io/kubernetes"], at);
  return join(execFileSync("go", ["list", "-m", "-f", "{{.Dir}}", "k8s.io/kubernetes"], at).trim(), "cluster");
}

/** kube-addon-manager's manifest, with Keelson's image. */
export function originalManifest(): string {
  return readFileSync(join(originalFolder(), "gce/manifests/kube-addon-manager.yaml"), "utf8")
    .replace(/image: .*/, `image: localhost/kube-addon-manager:${IMAGE_TAG}`)
    .replace(/\{\{runAs\w+\}\}/g, "2002")
    .replace(/\{\{\w+\}\}/g, '""');
}
