// A chart's origin is the URL that it was downloaded from. It is recorded in an annotation in the package's `keelson.yaml`,
// and does not affect rendering.

import { existsSync } from "node:fs";
import { type ChartReference, helmRepositories, type RenderSettings, updateRepository } from "../../render/index.ts";

/**
 * The annotation for the URL that a chart was downloaded from: `https://HOST/PATH/CHART` or `oci://HOST/PATH/CHART`. The
 * key starts with `source.keelson.dev/`, because older Keelson releases reject unknown annotations that start with
 * `keelson.dev/`.
 */
export const ORIGIN_ANNOTATION = "source.keelson.dev/chart";

/**
 * Converts between a chart's origin URL and `helm pull` arguments. Lists Helm's repositories only once, and updates each
 * repository at most once.
 */
export class ChartOrigins {
  readonly #settings: RenderSettings;
  readonly #signal: AbortSignal;
  readonly #updates: Map<string, Promise<void>> = new Map();
  #repositories: Promise<ReadonlyMap<string, string>> | undefined;

  constructor(settings: RenderSettings, signal: AbortSignal) {
    [this.#settings, this.#signal] = [settings, signal];
  }

  /**
   * Returns a chart's origin, as a URL that works on other machines and contains no credentials. Returns undefined for a
   * local chart, or for a URL that points directly to an archive.
   */
  async originOf({ chart, repo }: ChartReference): Promise<string | undefined> {
    if (repo !== undefined) return `${plainUrl(repo)}/${chart}`;
    if (chart.startsWith("oci://")) return plainUrl(chart).replace(/(?::[^/:@]+)?(?:@sha256:\w+)?$/, "");
    const [alias = "", name, deeper] = chart.split("/");
    if (name === undefined || deeper !== undefined || existsSync(chart)) return undefined;
    const url = (await this.#known()).get(alias);
    return url === undefined ? undefined : `${plainUrl(url)}/${name}`;
  }

  /**
   * The `helm pull` arguments for a chart's origin URL; undefined if `origin` is not such a URL. If Helm has the repository
   * configured, the arguments use the repository's name, so that Helm uses the stored credentials.
   */
  async referenceOf(origin: string, version?: string): Promise<ChartReference | undefined> {
    if (/^oci:\/\/\S+$/.test(origin)) return { chart: origin, version };
    const [, repo, chart] = /^([a-z][a-z0-9+]*:\/\/\S+)\/([^\s/]+)$/.exec(origin) ?? [];
    if (repo === undefined || chart === undefined) return undefined;
    const [alias] = [...(await this.#known())].find(([, url]) => plainUrl(url) === plainUrl(repo)) ?? [];
    if (alias === undefined) return { chart, repo, version };
    const update = this.#updates.get(alias) ?? updateRepository(alias, this.#settings, this.#signal);
    this.#updates.set(alias, update);
    await update;
    return { chart: `${alias}/${chart}`, version };
  }

  #known(): Promise<ReadonlyMap<string, string>> {
    this.#repositories ??= helmRepositories(this.#settings, this.#signal);
    return this.#repositories;
  }
}

/** Removes the credentials and the query string from a URL. The query string may contain a token. */
function plainUrl(url: string): string {
  return url.replace(/\/\/[^/]*@/, "//").replace(/\/*(?:[?#].*)?$/, "");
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
