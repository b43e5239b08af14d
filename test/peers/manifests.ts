import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { type ApiObject, type ControlPlane, eventually } from "../control-plane/index.ts";

/** An object as a test declares it. */
export interface Manifest {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: { readonly name: string; readonly namespace?: string; readonly [field: string]: unknown };
  readonly [field: string]: unknown;
}

/** Contents by path. An object is written as JSON, and null removes the file or folder. */
export type Files = Readonly<Record<string, string | object | null>>;

export function writeFiles(root: string, files: Files): void {
  for (const [name, content] of Object.entries(files)) {
    const path = join(root, name);
    if (content === null) {
      rmSync(path, { recursive: true });
      continue;
    }
    mkdirSync(dirname(path), { recursive: true });
    writeFileSync(path, typeof content === "string" ? content : `${JSON.stringify(content, undefined, 2)}\n`);
  }
}

/** Applies objects as the administrator, with a field manager that neither Flux nor Keelson knows. */
export async function applyAll(plane: ControlPlane, items: readonly Manifest[]): Promise<void> {
  const input = JSON.stringify({ apiVersion: "v1", kind: "List", items });
  await plane.kubectl("apply", "--server-side", "--force-conflicts", "--field-manager=test", "-f", "-", { input });
}

/** The live object, or undefined. `kind` is anything that kubectl accepts. */
export async function find<T = ApiObject>(
  plane: ControlPlane,
  kind: string,
  { name, namespace = "default" }: Manifest["metadata"],
): Promise<T | undefined> {
  const flags = ["--ignore-not-found", "--show-managed-fields", "--output=json"] as const;
  const { stdout } = await plane.kubectl("get", kind, name, "-n", namespace, ...flags);
  return stdout === "" ? undefined : (JSON.parse(stdout) as T);
}

/** Creates a peer's Namespace and CRDs, and waits until they are served. */
export async function installCrds(plane: ControlPlane, namespace: string, file: string): Promise<void> {
  await applyAll(plane, [{ apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } }]);
  await plane.kubectl("apply", "--server-side", "-f", file);
  // kubectl fails on a CRD that has no conditions yet.
  await eventually("the CRDs are established", () => plane.kubectl("wait", "--for=condition=Established", "-f", file));
}
