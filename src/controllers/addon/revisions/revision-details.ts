import type { DesiredSet } from "../../../engine/index.ts";
import type { RevisionDraft, RevisionSummary, SetDifference } from "../../../history/index.ts";
import { describeChange, FIRST_REVISION, sourceName } from "../../../history/index.ts";
import { addonOf } from "../../../manifest/index.ts";
import { errorDigests } from "../candidates/error-digests.ts";
import { isUnderWay } from "../versions/decide.ts";
import { activeChart, activeRender, type Decided } from "../versions/desired.ts";
import { versionsOf } from "../versions/digests.ts";
import { activeArtifact } from "./artifacts.ts";

/** Limits for the lists of add-ons in a revision's summary, which must fit into an annotation. */
const MAX_FAILED_ADDONS = 20;
const MAX_DIGESTS = 200;

type Details = Pick<
  RevisionDraft,
  "cause" | "failedAddons" | "unserved" | "rollbackTo" | "charts" | "details" | "isRequested" | "artifact"
>;

/** The fields of a revision that describe each add-on's chosen version. `known` is copied to `details`. */
export function describeVersions(desired: DesiredSet, decided: Decided, known: RevisionDraft["details"]): Details {
  const { stage, version } = decided.decisions.of();
  const names = [
    ...decided.decisions.all.keys(),
    ...Object.keys((version.kind === "revision" && version.revision.charts) || {}),
  ];
  const charts = names.flatMap((name) =>
    [activeChart(name, decided) ?? []].flat().map((chart) => [name, chart] as const),
  );
  const ofRenders = (field: "id" | "input"): Readonly<Record<string, string>> =>
    Object.fromEntries(
      charts.flatMap(([name]) => [activeRender(name, decided)[field] ?? []].flat().map((each) => [name, each])),
    );
  const isUnfinished = decided.decisions.some(isUnderWay) || (desired.delayed?.size ?? 0) > 0;
  const errors = [...errorDigests(decided.directory, desired.remarks)].slice(0, MAX_DIGESTS);
  const rollbackTo = stage === "pinned" && version.kind === "revision" ? version.revision.revision : undefined;
  return {
    cause: (difference: SetDifference, before: RevisionSummary | undefined) => {
      // While the whole set is pinned, a file change can create a revision with the same objects. Do not describe that
      // revision as another rollback.
      const isRepeated = rollbackTo !== undefined && before?.rollbackTo === rollbackTo && isUnchanged(difference);
      return (isRepeated ? undefined : decided.cause) ?? causeOf(desired, difference, before);
    },
    failedAddons: [...decided.decisions.in("failed")]
      .filter((name) => name !== "")
      .sort()
      .slice(0, MAX_FAILED_ADDONS),
    unserved: unservedOf(desired),
    rollbackTo,
    charts: charts.length === 0 ? undefined : Object.fromEntries(charts),
    details: {
      ...known,
      ...(charts.length > 0 && { renders: ofRenders("id"), inputs: ofRenders("input") }),
      ...otherInputsOf(decided),
      ...awaitedOf(desired),
      ...(errors.length > 0 && { errorDigests: Object.fromEntries(errors) }),
      ...(isUnfinished && { isUnfinished }),
    },
    isRequested: decided.cause !== undefined,
    artifact: activeArtifact(decided),
  };
}

function awaitedOf({ objects, delayed }: DesiredSet): Pick<RevisionSummary, "awaited"> {
  if (!delayed?.size) return {};
  const waiting = new Set([...delayed.values()].map(({ manifest }) => addonOf(manifest)));
  const wanted = [...new Map([...objects, ...delayed]).values()].filter(({ manifest }) =>
    waiting.has(addonOf(manifest)),
  );
  return { awaited: Object.fromEntries([...versionsOf(wanted)].slice(0, MAX_DIGESTS)) };
}

function otherInputsOf(decided: Decided): Pick<RevisionSummary, "otherInputs"> {
  const { packages, overrideRoots } = decided.directory;
  const inputs = (overrideRoots === undefined ? [] : packages).flatMap(({ name, chart }) => {
    const { input } = activeRender(name, decided);
    return chart === undefined && input !== undefined ? [[name, input] as const] : [];
  });
  return inputs.length === 0 ? {} : { otherInputs: Object.fromEntries(inputs) };
}

function isUnchanged({ added, changed, removed }: SetDifference): boolean {
  return added.length + changed.length + removed.length === 0;
}

function unservedOf({ objects }: DesiredSet): readonly string[] {
  const unserved = [...objects.values()].filter(({ resource }) => resource === undefined);
  return [...new Set(unserved.map(({ apiVersion, ref }) => `${apiVersion} ${ref.kind}`))].sort();
}

/** Describes the change in the source that led to a new revision. */
function causeOf(desired: DesiredSet, difference: SetDifference, before: RevisionSummary | undefined): string {
  if (before === undefined) return FIRST_REVISION;
  const objects = [...difference.changed, ...difference.added].flatMap((key) => desired.objects.get(key) ?? []);
  const files = objects.map(({ origin, manifest }) => sourceName({ file: origin.file, package: manifest.package }));
  return describeChange(
    { files, removed: difference.removed },
    objects.some(({ manifest }) => manifest.overridden),
  );
}
