// Warns of what the judge cannot see, and of what automatic rollback does not protect. Pure.
import { shellQuote } from "../../base/log/index.ts";
import { describeRef, parseRefKey } from "../../kubernetes/object/index.ts";
import { type Addon, isInstalled } from "../decide/index.ts";
import type { Facts, ObjectFacts } from "./judge/facts.ts";
import { baselineOf, describeNodes, standingIn } from "./judge/readiness.ts";
import type { Judgement, VersionRecord } from "./judge/record.ts";
import { NEVER_HEALTHY } from "./readers/upgrade-facts.ts";

const LISTS: Readonly<Record<string, string>> = {
  CronJob: "jobs.batch and pods",
  DaemonSet: "pods and controllerrevisions.apps",
};

/** @param judgement undefined for a plan */
export function warningsOf(record: VersionRecord, facts: Facts, judgement: Judgement | undefined): readonly string[] {
  const keys = new Set(record.subjects.map(({ key }) => key));
  const ofSubjects = [...keys].flatMap((key) => unreadWarningOf(facts.objectOf(key)) ?? []);
  if (facts.limitMs === 0 || !facts.version.isInstalled || facts.trial !== undefined) return ofSubjects;
  const unready = facts.objects.filter((object) => object.unready !== undefined);
  if (!facts.version.hasHealthy && judgement?.unready?.ref !== undefined)
    return [`it is not rolled back automatically: ${NEVER_HEALTHY}`, ...ofSubjects];
  const ofRollback = unready.flatMap((object) => {
    const name = describeRef(object.ref);
    if (object.unread?.isForbidden)
      return `automatic rollback sees neither lost nodes nor crashes of ${name}: apply the output of keelson rbac --rollback-after 5m`;
    if (object.unread !== undefined) return (keys.has(object.key) ? undefined : unreadWarningOf(object)) ?? [];
    const standing = standingIn(object, baselineOf(object, record, facts));
    if (standing.kind !== "ready" || standing.lostNodes.length === 0) return [];
    return `${name} counts as healthy without the lost ${describeNodes(standing.lostNodes)}; a rolling update may wait for lost nodes, and is then not rolled back`;
  });
  return [...ofRollback, ...ofSubjects];
}

function unreadWarningOf(object: ObjectFacts | undefined): string | undefined {
  if (object?.unread === undefined) return undefined;
  const { ref, unread } = object;
  const cause = unread.isForbidden
    ? `it may not list ${LISTS[ref.kind] ?? "pods"} in ${ref.namespace}: apply the output of keelson rbac`
    : `a read has failed, and is repeated: ${unread.why}`;
  return `Keelson cannot tell whether ${describeRef(ref)} ${ref.kind === "Service" ? "has Pods" : "runs"}, because ${cause}`;
}

/** A package that becomes `Unmanaged` is never written again, so a trial that was running cannot end. */
export function warningsOfAbandoned({ settings, history }: Addon): readonly string[] {
  const last = settings.mode === "Unmanaged" ? history.findLast(({ version }) => isInstalled(version)) : undefined;
  return [...(last?.version.manifests.members ?? [])].flatMap(([key, { stagedFrom }]) => {
    if (stagedFrom === undefined) return [];
    const ref = parseRefKey(key);
    const target = `daemonset ${shellQuote(ref.name)} -n ${shellQuote(ref.namespace)}`;
    const patch = shellQuote(JSON.stringify({ spec: { updateStrategy: { type: "RollingUpdate" } } }));
    return `${describeRef(ref)} was on trial when its package became Unmanaged. It keeps the strategy OnDelete and the untried template, which each new node gets. To let the rollout go on: kubectl patch ${target} -p ${patch}. To go back, first run: kubectl rollout undo ${target}`;
  });
}
