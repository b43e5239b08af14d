import { existsSync } from "node:fs";
import { isGitPath, parseGitReference } from "../../addons/source/index.ts";
import { KeelsonError } from "../../base/errors/index.ts";
import type { Facts, Setting, SettingsCommand } from "./setting.ts";
import type { Settings } from "./settings.ts";
import { type KubectlFlagInput, parseKubectlFlags } from "./settings-kubectl.ts";
import { SETTINGS } from "./settings-table.ts";
import { parseDuration } from "./settings-values.ts";

/** The inputs from which settings are read. */
export interface SettingsSource {
  /** The command being run. A setting that this command does not use keeps its default, even if its variable is set. */
  readonly command: SettingsCommand;
  /** The value of each flag (such as `--interval`), or true for a boolean flag. */
  readonly flags: ReadonlyMap<string, string | true>;
  /** kubectl's global flags that were given on the command line. */
  readonly kubectlFlags?: readonly KubectlFlagInput[];
  readonly environment: Readonly<Record<string, string | undefined>>;
  readonly facts: Facts;
}

/**
 * Reads every setting from its flag, else its environment variable, else its default. An empty variable counts as unset.
 * Throws `InvalidFlag`, naming the flag or variable, its value and the accepted values.
 */
export function loadSettings(source: SettingsSource): Settings {
  const rows: readonly (readonly [string, Setting<unknown>])[] = Object.entries(SETTINGS);
  const settings = Object.fromEntries(rows.map(([key, setting]) => [key, readSetting(setting, source)])) as Settings;
  // Reject a bad address before anything logs it, because it may contain a password.
  const git = isGitPath(settings.addonPath) ? withoutLogin(settings) : {};
  if (settings.rollbackAfterMs > 0 && settings.revisions === 0)
    throw new KeelsonError("InvalidFlag", "--rollback-after needs revisions to go back to: remove --revisions 0", {
      object: "--rollback-after",
    });
  requireLeaseOrder(settings);
  return { ...settings, ...git, kubectl: { ...settings.kubectl, ...parseKubectlFlags(source.kubectlFlags ?? []) } };
}

/** A leader that goes on after its Lease has expired would write beside the next one. */
function requireLeaseOrder({ leaseDurationMs, renewDeadlineMs, retryPeriodMs }: Settings): void {
  if (leaseDurationMs > renewDeadlineMs && renewDeadlineMs > retryPeriodMs && retryPeriodMs > 0) return;
  const message =
    "--leader-elect-lease-duration must be longer than --leader-elect-renew-deadline, and that longer than --leader-elect-retry-period, which must be above 0: for example 60s, 40s and 5s";
  throw new KeelsonError("InvalidFlag", message, { object: "--leader-elect-lease-duration" });
}

/** Moves the login out of a Git address. Beside a password it is the user, as in the addresses of Azure DevOps. */
function withoutLogin({ addonPath, gitPasswordFile, gitUsername }: Settings): Partial<Settings> {
  const { text, login } = parseGitReference(addonPath);
  if (login === undefined) return {};
  if (gitPasswordFile === undefined) return { addonPath: text, gitToken: login };
  if ([SETTINGS.gitUsername.default, login].includes(gitUsername)) return { addonPath: text, gitUsername: login };
  throw new KeelsonError("InvalidFlag", "--addon-path: the address and --git-username name different users: keep one", {
    object: "--addon-path",
  });
}

/** Parses a duration flag that is not in the settings table, in milliseconds. Throws `InvalidFlag`. */
export function durationMs(flag: string, text: string): number {
  const parsed = parseDuration(text);
  if (parsed.kind === "ok") return parsed.value;
  const message = `${flag}="${text}": ${parsed.why}; expected a duration such as 250ms, 2s, 1m30s`;
  throw new KeelsonError("InvalidFlag", message, { object: flag });
}

function readSetting<T>(setting: Setting<T>, source: SettingsSource): T {
  const given = setting.commands.includes(source.command) ? givenText(setting, source) : undefined;
  if (given === undefined && setting.fallback !== undefined) return setting.fallback(source.facts, source.command);
  const { from, text } = given ?? { from: "default", text: setting.default };
  const parsed = setting.parse(trimmed(text));
  if (parsed.kind === "ok") return parsed.value;
  const shown = setting.secret === true ? "" : `="${text}"`;
  throw new KeelsonError("InvalidFlag", `${from}${shown}: ${parsed.why}; expected ${setting.accepts}`, {
    object: from,
  });
}

/**
 * Trims the whitespace that systemd unit files and YAML block scalars add around a value. If the untrimmed value is an
 * existing path, it is returned unchanged.
 */
function trimmed(text: string): string {
  const short = text.trim();
  return short === text || short === "" || existsSync(text) ? text : short;
}

function givenText<T>(setting: Setting<T>, source: SettingsSource): { from: string; text: string } | undefined {
  const flag = setting.flag === undefined ? undefined : source.flags.get(setting.flag);
  if (setting.flag !== undefined && flag !== undefined) {
    return { from: setting.flag, text: flag === true ? "true" : flag };
  }
  for (const variable of setting.environment) {
    const text = source.environment[variable];
    if (text !== undefined && text !== "") return { from: variable, text };
  }
  return undefined;
}
