import { cpSync } from "node:fs";
import { join } from "node:path";

/**
 * Copies the GCE add-ons of KEELSON_CORPUS so that each of their folders is an add-on, as on a control-plane node. Some have
 * unreadable files, and an add-on with an error removes no object.
 */
export function copyGceAddons(corpus: string, directory: string): void {
  for (const part of ["addons", "gce/addons"]) cpSync(join(corpus, "gce-addons", part), directory, { recursive: true });
}
