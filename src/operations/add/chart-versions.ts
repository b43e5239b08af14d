// Compares the versions of charts.

const VERSION = /^v?\d+(?:\.\d+){0,2}(?:-[\w.-]+)?(?:\+[\w.-]+)?$/;
/** Helm requires all three numbers in a tag, so that a date or a commit is not taken for a version. */
const TAG = /^v?\d+\.\d+\.\d+/;

/** Whether Helm accepts a text as the version of a chart. */
export function isVersion(text: string): boolean {
  return VERSION.test(text);
}

/** The version that an OCI tag stands for, if any. A tag has `_` in place of `+`. */
export function versionOfTag(tag: string): string | undefined {
  const version = tag.replace("_", "+");
  return TAG.test(version) && isVersion(version) ? version : undefined;
}

/** The newest stable version, or the newest prerelease if there is no stable one. */
export function newestOf(versions: readonly string[]): string | undefined {
  const stable = versions.filter(isStable);
  return (stable.length > 0 ? stable : versions).reduce<string | undefined>(
    (newest, version) => (newest === undefined || isLaterVersion(version, newest) ? version : newest),
    undefined,
  );
}

/** The newest stable version that has the same major version as `current`. */
export function newestOfMajor(versions: readonly string[], current: string): string | undefined {
  return newestOf(versions.filter((version) => isStable(version) && majorOf(version) === majorOf(current)));
}

/** Whether `version` is older than `previous`. False if either is unknown or no version number. */
export function isDowngrade(previous: string | undefined, version: string | undefined): boolean {
  if (previous === undefined || version === undefined) return false;
  return isVersion(previous) && isVersion(version) && isLaterVersion(previous, version);
}

function isStable(version: string): boolean {
  return !/^[^+]*-/.test(version);
}

function majorOf(version: string): number {
  return Number.parseInt(version.replace(/^v/, ""), 10);
}

/** Whether a version is later than another, by the rules of semantic versioning. */
export function isLaterVersion(version: string, than: string): boolean {
  const partsOf = (text: string): { readonly core: readonly number[]; readonly preRelease: string | undefined } => {
    const [, core = "", preRelease] = /^v?([^-+]*)(?:-([^+]*))?/.exec(text) ?? [];
    return { core: core.split(".").map(Number), preRelease };
  };
  const [a, b] = [partsOf(version), partsOf(than)];
  const difference = [0, 1, 2].map((at) => (a.core[at] ?? 0) - (b.core[at] ?? 0)).find((each) => each !== 0);
  if (difference !== undefined) return difference > 0;
  if (a.preRelease === undefined || b.preRelease === undefined) return b.preRelease !== undefined;
  return a.preRelease.localeCompare(b.preRelease, "en", { numeric: true }) > 0;
}
