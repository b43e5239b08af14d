import { Limiter } from "../../async/index.ts";
import type { Settings } from "../../config/index.ts";
import { describeAbsence, environmentError, type ProblemReport } from "../../controllers/addon/index.ts";
import { isAborted, KeelsonError, messageOf } from "../../errors/index.ts";
import { compareText } from "../../object/index.ts";
import { chartVersionOf, pullChart, readChartArchive } from "../../render/index.ts";
import { type OperationIo, renderSettings } from "../../setup/index.ts";
import { chartOfPackage, type FoundPackage } from "../../source/index.ts";
import { loadVariants } from "../offline/environment-files.ts";
import { ChartOrigins, isLaterVersion, ORIGIN_ANNOTATION } from "./chart-origin.ts";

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
  /** `chart` and `current` are absent if the chart is referenced by its digest. */
  readonly chart?: string;
  readonly current?: string;
  /** The newest stable version. */
  readonly newest?: string;
  readonly origin?: string;
  readonly state: "current" | "outdated" | "unknown-origin" | "unreachable";
  /** Explains the state `unknown-origin` or `unreachable`. */
  readonly message?: string;
}

/** The result of `keelson outdated`: the charts in the add-on directory, listed by add-on. */
export interface OutdatedReport {
  readonly charts: readonly OutdatedChart[];
  /** If there are problems, `charts` may be incomplete. */
  readonly problems: readonly ProblemReport[];
}

type Listed = Omit<OutdatedChart, "state">;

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
  const newestOf = newestVersions(settings, io);
  const charts = await Promise.all([...own, ...others].map((chart) => withState(chart, newestOf)));
  const invalid = [...packages, ...asked.flatMap((each) => each.packages)].flatMap((each) =>
    each.kind === "invalid" ? each.problems : [],
  );
  const problems = [
    ...new Map(invalid.map(({ key, file, line = 0, message }) => [key, { file, line, message }])).values(),
    ...asked
      .flatMap(({ unknown }) => unknown)
      .map((file) => ({ file, line: 0, message: "it cannot be read, and may name a chart: see keelson lint" })),
  ];
  return { charts: charts.toSorted((a, b) => compareText(a.addon, b.addon)), problems };
}

function listedChart(found: FoundPackage): readonly Listed[] {
  if (found.kind === "invalid" || found.descriptor.spec.chart === undefined) return [];
  const [chart, origin] = [chartOfPackage(found), found.descriptor.metadata.annotations?.[ORIGIN_ANNOTATION]];
  return [
    { addon: found.name, ...(chart && { chart: chart.name, current: chart.version }), ...(origin && { origin }) },
  ];
}

async function withState(
  listed: Listed,
  newestOf: (origin: string) => Promise<string | undefined>,
): Promise<OutdatedChart> {
  const { addon, origin, current } = listed;
  try {
    const newest = origin === undefined || current === undefined ? undefined : await newestOf(origin);
    if (newest === undefined || current === undefined)
      return {
        ...listed,
        state: "unknown-origin",
        message: `to record its origin, download it with keelson add ${addon} --chart REF`,
      };
    return { ...listed, newest, state: isLaterVersion(newest, current) ? "outdated" : "current" };
  } catch (error) {
    if (isAborted(error)) throw error;
    return { ...listed, state: "unreachable", message: messageOf(error) };
  }
}

/**
 * Returns a function that finds the newest stable version of the chart at a URL, and caches the result. The function pulls
 * the chart without a version, because Helm then chooses the newest stable one.
 */
function newestVersions(settings: Settings, io: OperationIo): (origin: string) => Promise<string | undefined> {
  const helm = renderSettings(settings, io);
  const [origins, limiter] = [new ChartOrigins(helm, io.signal), new Limiter(REQUESTS_AT_ONCE)];
  const answers = new Map<string, Promise<string | undefined>>();
  const ask = async (origin: string): Promise<string | undefined> => {
    const reference = await origins.referenceOf(origin);
    if (reference === undefined) return undefined;
    return chartVersionOf(readChartArchive(await pullChart(reference, helm, io.signal), origin).get("Chart.yaml"))
      .version;
  };
  return (origin) => {
    const answer = answers.get(origin) ?? limiter.run(() => ask(origin), io.signal);
    answers.set(origin, answer);
    return answer;
  };
}
