// What a new version has to prove: the objects that it changes, and the open questions of the version that it replaces.

import { selectorText } from "../../../kubernetes/client/index.ts";
import { type ManifestObject, treeOf } from "../../../kubernetes/manifest/index.ts";
import {
  equalJson,
  fieldOf,
  groupKindKey,
  groupVersionKindOf,
  isJsonObject,
  type JsonObject,
  type ObjectRef,
  parseRefKey,
  pathOf,
} from "../../../kubernetes/object/index.ts";
import { operatorRulesOf } from "../../../kubernetes/readiness/index.ts";
import {
  activeOf,
  type Entry,
  entryAt,
  type Member,
  memberOf,
  type Named,
  NO_VERSION,
  type State,
} from "../../decide/index.ts";
import { configChangesOf, isRolling, usesOf } from "../../situation/config-changes.ts";
import { changesNodes } from "../../situation/staged-manifests.ts";
import type { SetView } from "../../situation/view.ts";
import type { ConfigSubject, Subject } from "../../state/config-maps/saved-watches.ts";

/** An add-on's step from one version to its active version. */
export interface VersionChange extends Named {
  /** Undefined for the first version. */
  readonly previous: Entry | undefined;
  /** The inventory before the step. It has the objects that come from other add-ons. */
  readonly inventory: State["inventory"];
  /** The subjects of the previous version's watch. */
  readonly open: readonly Subject[];
  readonly now: number;
}

type View = Pick<SetView, "state" | "bodies" | "rowOf">;

export type Workload = { readonly key: string; readonly ref: ObjectRef; readonly member: Member };

/** One state can begin thousands of add-ons. */
const WORKLOADS = new WeakMap<State["inventory"], readonly Workload[]>();

/** The subjects of the active version's watch. A manifest that is not in memory counts as changed. */
export function subjectsOf(view: View, change: VersionChange): readonly Subject[] {
  const { addon, open } = change;
  const own = [...activeOf(addon).manifests.members].flatMap(
    ([key, member]) => subjectOf(view, change, [key, member]) ?? [],
  );
  const found = [...open, ...own, ...configSubjects(view, change), ...serviceSubjects(view, change)];
  const all = new Map(found.map((each) => [idOf(each), each]));
  return [...all.values()].filter((each) => each.kind !== "config" || !isUndone(each, change));
}

function idOf(subject: Subject): string {
  return `${subject.key} ${subject.kind === "config" ? subject.config : ""}`;
}

function subjectOf(
  view: View,
  { addon, previous, inventory, open, now }: VersionChange,
  [key, member]: readonly [string, Member],
): Subject | undefined {
  const earlier = previous?.version.manifests.members.get(key) ?? inventory.get(key)?.member;
  if (earlier?.digest === member.digest || member.isEnsureExists === true) return undefined;
  const ref = parseRefKey(key);
  const changed = {
    key,
    revision: addon.history.at(-1)?.revision,
    since: now,
    ...(earlier === undefined && { isNew: true as const }),
  };
  const differs = (field: string): boolean => {
    const [before, after] = [earlier, member].map((each) => view.bodies.get(each));
    return before === undefined || after === undefined || !equalJson(partOf(before, field), partOf(after, field));
  };
  if (groupKindKey(ref) === "CronJob.batch")
    return differs("jobTemplate") ? { ...changed, kind: "cron-job" } : undefined;
  if (!isRolling(ref)) return operatorRulesOf(ref).length > 0 ? { ...changed, kind: "resource" } : undefined;
  if (!differs("template")) return undefined;
  const inherited = open.find((each) => each.kind === "workload" && each.key === key);
  const { crashedBefore, unreadyOn, ranOn, isEmptied } =
    inherited?.kind === "workload" ? inherited : ({} as Record<string, undefined>);
  const hasPods = ref.kind === "DaemonSet" && earlier !== undefined && (view.rowOf(key)?.live?.pods?.wanted ?? 0) > 0;
  const isMoved = hasPods && changesNodes(view.bodies.get(earlier), view.bodies.get(member));
  return {
    ...changed,
    kind: "workload",
    crashedBefore,
    unreadyOn,
    isEmptied,
    ranOn: ranOn ?? (isMoved ? [] : undefined),
  };
}

function partOf(manifest: ManifestObject, field: string): unknown {
  return fieldOf(treeOf(manifest).spec, field) ?? null;
}

/** One subject for each workload of the set that reads changed data. A CronJob's next Job reads it anyway. */
function configSubjects({ state, bodies }: View, change: VersionChange): readonly Subject[] {
  const { addon, previous, inventory, open, now } = change;
  const versions = [previous?.version ?? NO_VERSION, activeOf(addon)] as const;
  const changes = configChangesOf(addon, versions, bodies, (key) => inventory.has(key));
  if (changes.length === 0) return [];
  const bases = new Map(
    open.flatMap((each) => (each.kind === "config" && !each.hasRun ? [[idOf(each), each.base]] : [])),
  );
  return workloadsOf(state).flatMap(({ key, ref, member }): readonly Subject[] => {
    const manifest = bodies.get(member);
    const owner = state.addons.get(state.inventory.get(key)?.addon ?? "");
    const read = manifest === undefined ? [] : changes.filter((each) => usesOf(each, ref, manifest, owner).length > 0);
    if (!isRolling(ref)) {
      // A CronJob that is new itself has its subject already, and may only have been taken over.
      const isChanged = read.length > 0 && inventory.has(key) && member.isEnsureExists !== true;
      return isChanged
        ? [{ kind: "cron-job", key, revision: addon.history.at(-1)?.revision, since: now } as const]
        : [];
    }
    return read.map(({ key: config, presence }): Subject => {
      const base = bases.get(`${key} ${config}`) ?? previous?.revision ?? 0;
      return {
        ...{ kind: "config", key, config, since: now, base },
        revision: addon.history.find(({ revision }) => revision > base)?.revision,
        ...(presence === "added" && { isNew: true }),
        ...(presence === "removed" && { isRemoved: true }),
      };
    });
  });
}

/** One subject for each Service of the set whose selector has changed, or that selected Pods whose labels have. */
function serviceSubjects(view: View, change: VersionChange): readonly Subject[] {
  const { addon, previous, open, now } = change;
  if (previous === undefined) return [];
  const before = (key: string): ManifestObject | undefined =>
    view.bodies.get(previous.version.manifests.members.get(key));
  const changed = [...activeOf(addon).manifests.members].filter(([key, { digest, isEnsureExists }]) => {
    const earlier = previous.version.manifests.members.get(key);
    return earlier !== undefined && earlier.digest !== digest && isEnsureExists !== true;
  });
  const hasOther = (partOf: typeof selectorOf): boolean =>
    changed.some(([key, member]) => !equalJson(partOf(before(key)), partOf(view.bodies.get(member))));
  if (!hasOther(selectorOf) && !hasOther(podLabelsOf)) return [];
  return [...view.state.inventory].flatMap(([key, item]): Subject | [] => {
    const ref = parseRefKey(key);
    const manifest = groupKindKey(ref) === "Service" ? view.bodies.get(memberOf(item)) : undefined;
    const selector = selectorOf(before(key) ?? manifest);
    if (selector === null || selectorOf(manifest) === null) return [];
    const selected = workloadsOf(view.state).filter(
      (each) =>
        each.ref.namespace === ref.namespace && selects(selector, before(each.key) ?? view.bodies.get(each.member)),
    );
    const hasLostOne = selected.some(({ member }) => !selects(selector, view.bodies.get(member)));
    if (equalJson(selector, selectorOf(manifest)) && !hasLostOne) return [];
    const inherited = open.find((each) => each.kind === "resource" && each.key === key);
    const hadPod = selected.some((each) => (view.rowOf(each.key)?.live?.pods?.ready ?? 0) > 0);
    const service = { selector: selectorText({ matchLabels: selector }), ...(hadPod && { hadPod }) };
    return inherited ?? { kind: "resource", key, revision: addon.history.at(-1)?.revision, since: now, service };
  });
}

/** A Service's selector. Null for another kind, and for a Service whose endpoints someone else writes. */
export function selectorOf(manifest: ManifestObject | undefined): JsonObject | null {
  const selector = manifest?.kind === "Service" ? partOf(manifest, "selector") : undefined;
  return isJsonObject(selector) && Object.keys(selector).length > 0 ? selector : null;
}

function podLabelsOf(manifest: ManifestObject | undefined): JsonObject | null {
  const hasTemplate = manifest !== undefined && isRolling(groupVersionKindOf(manifest));
  const labels = hasTemplate ? pathOf(partOf(manifest, "template"), "metadata", "labels") : undefined;
  return isJsonObject(labels) ? labels : null;
}

/** Whether a selector matches a workload's Pod template. */
export function selects(selector: JsonObject, workload: ManifestObject | undefined): boolean {
  const labels = podLabelsOf(workload);
  return labels !== null && Object.entries(selector).every(([name, value]) => labels[name] === value);
}

/** The workloads and CronJobs of a set. */
export function workloadsOf({ inventory }: State): readonly Workload[] {
  const workloads =
    WORKLOADS.get(inventory) ??
    [...inventory].flatMap(([key, item]) => {
      const member = memberOf(item);
      const ref = member?.role === "workload" ? parseRefKey(key) : undefined;
      const isJudged = ref !== undefined && (isRolling(ref) || groupKindKey(ref) === "CronJob.batch");
      return isJudged && member !== undefined ? { key, ref, member } : [];
    });
  WORKLOADS.set(inventory, workloads);
  return workloads;
}

/** Whether the data is again what the Pods have started with. */
function isUndone({ config, base, hasRun }: ConfigSubject, { addon }: VersionChange): boolean {
  if (hasRun) return false;
  const digestIn = (entry: Entry | undefined): string | undefined =>
    entry?.version.manifests.members.get(config)?.digest;
  return digestIn(entryAt(addon, base)) === digestIn(addon.history.at(-1));
}
