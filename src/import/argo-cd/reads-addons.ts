// Says whether Argo CD would read the add-on directory as part of an Application, and so apply its files or fail.

import { posix, relative } from "node:path";
import { globOf } from "../../source/index.ts";
import { type Clone, isInside } from "../clone.ts";
import { textAt, valueAt } from "../declaration.ts";
import type { Source } from "./application.ts";
import { managerSourceOf } from "./source.ts";

/** See `Unit.readsAddons`. Only a directory source has `recurse`. */
export async function readsAddons(source: Source, clone: Clone, addons: string): Promise<string | undefined> {
  const { spec } = source;
  if (valueAt(spec, "directory.recurse") !== true) return undefined;
  const { root, path } = await clone.locate(managerSourceOf(source), textAt(spec, "path") || ".");
  if (!isInside(addons, path)) return undefined;
  const folder = relative(path, addons);
  const exclude = textAt(spec, "directory.exclude");
  // An `include` may match any file of a package, so only an `exclude` rules it out.
  const isExcluded = (file: string): boolean => globOf(exclude, "directory").test(posix.join(folder, "any", file));
  if (exclude !== "" && ["keelson.yaml", "any/any.yaml"].every(isExcluded)) return undefined;
  const remedy = folder === "" ? "move it" : `add ${folder}/* to directory.exclude, or move it,`;
  return `it recurses into ${relative(root, path) || "."}, so Argo CD would read the files in the add-on directory: ${remedy} before you push`;
}
