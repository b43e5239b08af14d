import { Limiter } from "../../async/index.ts";
import type { Settings } from "../../config/index.ts";
import { describeAbsence, environmentError, type ProblemReport } from "../../controllers/addon/index.ts";
import { isAborted, KeelsonError, messageOf } from "../../errors/index.ts";
import { documentsOf } from "../../manifest/index.ts";
import { compareText, fieldOf } from "../../object/index.ts";
import { type OperationIo, renderSettings } from "../../setup/index.ts";
import type { FoundPackage } from "../../source/index.ts";
import { loadVariants } from "../offline/environment-files.ts";
import { ChartOrigins, type OfferedVersions } from "./chart-origin.ts";
import { isLaterVersion, newestOfMajor } from "./chart-versions.ts";
import { type CurrentChart, currentChart, currentVersion } from "./current-chart.ts";
import { downloadOf } from "./origin-record.ts";

/**
 * The result of checking one chart for a newer version. This is either the add-on's default chart, or a chart that an
 * environment's override selects instead.
 */
export interface OutdatedChart {
  readonly addon: string;
  /**
   * The environment that overrides the chart; absent for the add-on's default chart. Environments that use the default
   * chart are not listed.
   */
  readonly environment?: string;
  /** `chart` and `current` are absent if the chart cannot be read. */
  readonly chart?: string;
  readonly current?: string;
  /** The newest stable version, or the newest prerelease of a chart that has no stable version. */
  readonly newest?: string;
  /** The newest stable version of the current major version. Present only if it is newer than `current`. */
  readonly newestOfMajor?: string;
  /** True if the chart's maintainers have marked its newest version as deprecated. */
  readonly deprecated?: true;
  readonly origin?: string;
  readonly state: "current" | "outdated" | "deprecated" | "unknown-origin" | "unreachable";
  /** Explains `deprecated`, and the states `unknown-origin` and `unreachable`. */
  readonly message?: string;
}

/** The result of `keelson outdated`: the charts in the add-on directory, listed by add-on. */
export interface OutdatedReport {
  readonly charts: readonly OutdatedChart[];
  /**
   * The charts that `helmCharts` or a chart's dependencies name, if Keelson has downloaded them. They are upgraded by an
   * edit of their version, not by `keelson add --version`. Absent if there are none.
   */
  readonly nestedCharts?: readonly OutdatedChart[];
  /** If there are problems, `charts` may be incomplete. */
  readonly problems: readonly ProblemReport[];
}

type Listed = Pick<OutdatedChart, "addon" | "environment"> & CurrentChart;
type Lookup = (origin: string) => Promise<OfferedVersions | undefined>;

const REQUESTS_AT_ONCE = 4;

/**
 * Uses the user's Helm to look up the newest version of each chart in its repository. Needs no cluster, and changes no
 * add-on.
 */
export async function outdated(settings: Settings, io: OperationIo): Promise<OutdatedReport> {
  const { snapshot, packages, variants } = await loadVariants({ ...settings, overrides: [] }, io);
  const error = describeAbsence(snapshot) ?? environmentError(snapshot, settings.environment ?? []);
  if (error !== undefined) throw new KeelsonError("Unreadable", error);
  const asked = variants.filter(({ environment = "" }) => settings.environment?.includes(environment) ?? true);
  const own = packages.flatMap(listedChart);
  const others = asked.flatMap(({ environment = "", packages: found }) =>
    found
      .flatMap(listedChart)
      .filter((chart) => !own.some((each) => JSON.stringify(each) === JSON.stringify(chart)))
      .map((chart) => ({ ...chart, environment })),
  );
  const [origins, limiter] = [new ChartOrigins(renderSettings(settings, io), io.signal), new Limiter(REQUESTS_AT_ONCE)];
  const lookUp = lookupIn(origins);
  const check = async (listed: readonly Listed[]): Promise<readonly OutdatedChart[]> => {
    const all = await Promise.all(
      listed.map((chart) => limiter.run(() => withState(chart, origins, lookUp), io.signal)),
    );
    return all.toSorted((a, b) => compareText(a.addon, b.addon));
  };
  const charts = await check([...own, ...others]);
  const nestedCharts = await check(packages.flatMap(downloadedCharts));
  const invalid = [...packages, ...asked.flatMap((each) => each.packages)].flatMap((each) =>
    each.kind === "invalid" ? each.problems : [],
  );
  const problems = [
    ...new Map(invalid.map(({ key, file, line = 0, message }) => [key, { file, line, message }])).values(),
    ...asked
      .flatMap(({ unknown }) => unknown)
      .map((file) => ({ file, line: 0, message: "it cannot be read, and may name a chart: see keelson lint" })),
  ];
  return { charts, ...(nestedCharts.length > 0 && { nestedCharts }), problems };
}

function downloadedCharts(found: FoundPackage): readonly Listed[] {
  if (found.kind !== "valid" || found.tree === undefined) return [];
  const { name: addon, tree } = found;
  return [...tree].flatMap(([path, file]) => {
    const [record] = tree.has(downloadOf(path) ?? "") ? documentsOf(file.read()) : [];
    const [name, version, origin] = ["chart", "version", "origin"].map((key) => fieldOf(record, key)?.toString());
    return name === undefined ? [] : { addon, name, version, origin };
  });
}

function listedChart(found: FoundPackage): readonly Listed[] {
  const chart = currentChart(found);
  return chart === undefined || found.name === undefined ? [] : [{ addon: found.name, ...chart }];
}

async function withState(listed: Listed, origins: ChartOrigins, lookUp: Lookup): Promise<OutdatedChart> {
  const { addon, environment, name, version, origin } = listed;
  const known = {
    addon,
    ...(environment && { environment }),
    ...(name && { chart: name }),
    ...(version && { current: version }),
    ...(origin && { origin }),
  };
  try {
    const current = await currentVersion(listed, origins);
    const offered = origin === undefined || current === undefined ? undefined : await lookUp(origin);
    if (offered !== undefined && current !== undefined) return { ...known, current, ...compare(current, offered) };
    const message = `to record its origin, download it with keelson add ${addon} --chart REF`;
    return { ...known, state: "unknown-origin", message };
  } catch (error) {
    if (isAborted(error)) throw error;
    return { ...known, state: "unreachable", message: messageOf(error) };
  }
}

function compare(current: string, { versions, newest, isDeprecated }: OfferedVersions): Omit<OutdatedChart, "addon"> {
  const ofMajor = newestOfMajor(versions, current);
  return {
    newest,
    ...(ofMajor !== undefined && isLaterVersion(ofMajor, current) && { newestOfMajor: ofMajor }),
    state: isLaterVersion(newest, current) ? "outdated" : isDeprecated ? "deprecated" : "current",
    ...(isDeprecated && { deprecated: true, message: "the chart is deprecated: see its README for a successor" }),
  };
}

/** Returns a function that finds the versions of the chart at a URL, and caches the result. */
function lookupIn(origins: ChartOrigins): Lookup {
  const answers = new Map<string, ReturnType<Lookup>>();
  return (origin) => {
    const answer =
      answers.get(origin) ??
      origins.referenceOf(origin).then((reference) => reference && origins.versionsOf(reference));
    answers.set(origin, answer);
    return answer;
  };
}
