// The control ConfigMap remembers a cluster's environment, so every daemon sees a change at once.

import type { Term } from "../../../runtime/index.ts";
import { CONTROL_KEYS } from "./control.ts";
import type { SetNames } from "./identity.ts";
import { writeOwn } from "./own-config-map.ts";

/** Folders of `_environments`, in the order of merging. Empty if the user chose none. */
export type Environment = readonly string[];

/** `production,eu-west`, or `none`. */
export function formatEnvironment(environment: Environment): string {
  return environment.join(",") || "none";
}

/**
 * The inverse of {@link formatEnvironment}. A name that was mistyped in a manual edit is reported as a missing
 * environment.
 */
export function parseEnvironment(text: string | undefined): Environment | undefined {
  if (text === undefined) return undefined;
  return text.trim() === "none" ? [] : text.split(",").map((name) => name.trim());
}

/** Stores the cluster's environment in the control ConfigMap. */
export async function writeEnvironment(
  { client, signal }: Term,
  names: SetNames,
  environment: Environment,
): Promise<void> {
  const data = { [CONTROL_KEYS.environment]: formatEnvironment(environment) };
  await writeOwn(client, names.controlConfigMap, { data, manager: `${names.manager}-environment`, signal });
}
