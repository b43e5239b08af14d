// The status ConfigMap lists the folders of the packages that have a stored render. The list has two uses:
// - If it is empty, no request is needed to list the stored renders.
// - It identifies a folder as a package even if both its `keelson.yaml` and its stored render are lost. The folder's files
//   would otherwise be read as plain manifests.

import * as v from "valibot";
import { Limiter } from "../../../async/index.ts";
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

async function writePackageFolders({ client, signal }: Term, names: SetNames, folders: PackageFolders): Promise<void> {
  const annotations = { [ANNOTATION]: folders.size === 0 ? null : JSON.stringify([...folders]) };
  await writeOwn(client, names.statusConfigMap, { annotations, manager: `${names.manager}-status`, signal });
}

/** The package folders in the status ConfigMap. Writes them one change at a time. */
export class FolderList {
  readonly #names: SetNames;
  readonly #writes: Limiter = new Limiter(1);
  #all: PackageFolders = new Map();

  constructor(names: SetNames) {
    this.#names = names;
  }

  get all(): PackageFolders {
    return this.#all;
  }

  restore(stored: PackageFolders): void {
    this.#all = stored;
  }

  /** Stores a package's folder. An undefined folder removes the package from the list. */
  set(name: string, folder: string | undefined, term: Term): Promise<void> {
    return this.#writes.run(async () => {
      if (this.#all.get(name) === folder) return;
      const folders = new Map(this.#all);
      if (folder === undefined) folders.delete(name);
      else folders.set(name, folder);
      await writePackageFolders(term, this.#names, folders);
      this.#all = folders;
    }, term.signal);
  }

  /** Writes the list again after the status ConfigMap was lost. */
  storeAgain(term: Term): Promise<void> {
    return this.#writes.run(() => writePackageFolders(term, this.#names, this.#all), term.signal);
  }
}
