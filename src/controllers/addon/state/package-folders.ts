// The status ConfigMap lists the folders of the packages that have a stored render. The list has two uses:
// - If it is empty, no request is needed to list the stored renders.
// - If a package loses both its `keelson.yaml` and its stored render, its folder is still not read as plain manifests.

import * as v from "valibot";
import type { Term } from "../../../runtime/index.ts";
import type { SetNames } from "./identity.ts";
import type { OwnConfigMap } from "./own-config-map.ts";
import { writeOwn } from "./own-config-map.ts";

const ANNOTATION = "keelson.dev/packages";
const FOLDERS = v.pipe(v.string(), v.parseJson(), v.array(v.tuple([v.string(), v.string()])));

/** Folders by package name. */
export type PackageFolders = ReadonlyMap<string, string>;

/** Reads the package folders from the status ConfigMap. */
export function packageFoldersOf(status: OwnConfigMap | undefined): PackageFolders {
  const parsed = v.safeParse(FOLDERS, status?.annotations[ANNOTATION]);
  return new Map(parsed.success ? parsed.output : []);
}

/** Writes the package folders to the status ConfigMap. */
export async function writePackageFolders(
  { client, signal }: Term,
  names: SetNames,
  folders: PackageFolders,
): Promise<void> {
  const annotations = { [ANNOTATION]: folders.size === 0 ? null : JSON.stringify([...folders]) };
  await writeOwn(client, names.statusConfigMap, { annotations, manager: `${names.manager}-status`, signal });
}
