import type { DesiredSet, EngineMetrics } from "../../../engine/index.ts";
import type { JournalState } from "../../../history/index.ts";
import type { LeaderState } from "../../../leader-election/index.ts";
import type { ControllerMetrics, HistoryMetrics } from "../../../metrics/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import { activeArtifact } from "../revisions/artifacts.ts";
import type { Decisions } from "../versions/decide.ts";
import { activeChart } from "../versions/desired.ts";
import type { AddonRecords } from "../versions/records.ts";
import { problemReports } from "./status.ts";

/** The metrics before the engine exists. */
const NOTHING_YET: EngineMetrics = {
  isSynced: false,
  isReachable: false,
  isConverged: false,
  isHealthy: false,
  objects: [],
  converged: 0,
  blocked: 0,
  failed: [],
  steps: [],
  held: [],
  leftOver: 0,
  conflicts: 0,
  fights: 0,
  unavailableKinds: 0,
};

/** The parts of the controller that metrics are read from. */
export interface CountedParts {
  readonly engine: { readonly desired: Pick<DesiredSet, "remarks">; metricValues(): EngineMetrics };
  readonly revisions: { readonly newest: number | undefined; readonly made: number } | undefined;
  readonly records: Pick<AddonRecords, "pins">;
  readonly versions: { readonly decisions: Decisions };
  readonly pipeline: { readonly current: AddonSnapshot | undefined };
  readonly dependencies: { readonly reports: readonly { readonly addon: string }[] };
  readonly pauses: { readonly current: readonly unknown[] };
}

/** The controller's metrics. `parts` is undefined until the cluster has responded. */
export function controllerMetrics(of: {
  readonly parts: CountedParts | undefined;
  /** See `StatusInput.errors`. */
  readonly errors: readonly string[];
  readonly leader: LeaderState;
  readonly journal: JournalState | undefined;
}): ControllerMetrics {
  const { parts, errors, leader, journal } = of;
  const directory = parts?.pipeline.current;
  // Leave unavailable kinds out of the problem count, because they have their own metric.
  const withoutKinds = { remarks: parts?.engine.desired.remarks ?? [], unavailable: new Map<string, never>() };
  return {
    controller: "addon",
    isLeading: leader.kind === "leading",
    ...(parts?.engine.metricValues() ?? NOTHING_YET),
    problems: problemReports(directory?.snapshot, withoutKinds, errors).length,
    // Only the leader reports these metrics. A follower does not see rendered manifests that were stored after it started.
    ...(leader.kind === "leading" &&
      parts && {
        packages: directory?.packages.map((each) => ({
          ...each,
          chart: activeChart(each.name, { directory, decisions: parts.versions.decisions }),
        })),
        artifact: activeArtifact(directory && { directory, decisions: parts.versions.decisions, cause: undefined }),
        rolledBack: parts.versions.decisions.in("rolled-back"),
        waiting: parts.dependencies.reports.map(({ addon }) => addon),
      }),
    history: parts === undefined ? undefined : historyMetrics(parts, journal),
  };
}

function historyMetrics(parts: CountedParts, journal: JournalState | undefined): HistoryMetrics {
  const { revisions, records, pauses } = parts;
  return {
    revision: revisions?.newest,
    recorded: revisions?.made ?? 0,
    heldRevision: records.pins.get("")?.revision?.revision,
    pinnedAddons: records.pins.size - (records.pins.has("") ? 1 : 0),
    pauses: pauses.current.length,
    isJournalWritable: journal?.writeError === undefined,
    journalGaps: journal?.gaps ?? 0,
    journalLostLines: journal?.lost ?? 0,
  };
}
