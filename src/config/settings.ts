import type { Setting } from "./setting.ts";
import type { SettingsTable } from "./settings-table.ts";

/** Every setting, parsed: what the rows of {@link SettingsTable} say. Durations are milliseconds. */
export type Settings = {
  readonly [K in keyof SettingsTable]: SettingsTable[K] extends Setting<infer T> ? T : never;
};
