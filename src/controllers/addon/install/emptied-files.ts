import { posix } from "node:path";
import { KeelsonError } from "../../../errors/index.ts";
import type { Render } from "../../../history/index.ts";
import type { ValidPackage } from "../../../source/index.ts";

/**
 * Rejects an upgrade in which the chart's `values.yaml`, or a template that had objects, has become empty. A full disk leaves
 * such files, and Helm accepts them. Files in a chart archive are not checked, because a user could not remove them.
 *
 * @throws KeelsonError `InvalidTemplate`
 */
export function rejectEmptiedFiles(active: Render, next: Render, { tree, descriptor }: ValidPackage): void {
  const pathsIn = ({ folder }: Render, files: readonly string[] = []): readonly string[] =>
    files.map((file) => posix.relative(folder, file));
  const templates = [...active.objects, ...active.hooks].map(({ origin }) => origin.file);
  const needed = new Set([posix.join(descriptor.spec.chart ?? "", "values.yaml"), ...pathsIn(active, templates)]);
  const wereEmpty = pathsIn(active, active.blank);
  const path = pathsIn(next, next.blank).find(
    (each) => needed.has(each) && !wereEmpty.includes(each) && tree?.has(each),
  );
  if (path !== undefined)
    throw new KeelsonError("InvalidTemplate", `${path} has become empty: restore it, or remove it if that is intended`);
}
