// What a rollback would change. It leaves some objects as they are, although its two revisions differ in them.
import { activeOf, isMentioned, renderOf, SYSTEM_NAMESPACE } from "../../addons/index.ts";
import {
  diffRevisions,
  type maskOfRevisions,
  type Revision,
  type RevisionChange,
  type RevisionObject,
} from "../../history/index.ts";
import { describeRef, hasProtection, MODE_LABEL, refKey } from "../../object/index.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import type { HistoryPorts, HistorySet } from "./history-ports.ts";
import type { RevisionDiffReport } from "./reports.ts";
import type { Restored } from "./restorable.ts";
import { type Metadata, pauseWarnings, pruneWarnings, readMetadata } from "./rollback-effect.ts";

const REASONS = {
  ensured: "These EnsureExists objects stay as they are",
  protected: "These objects are protected from pruning, and stay",
  older: "These objects are older than the revision, and stay",
  moved: "These objects have come from another add-on, and stay",
} as const;

/** A rollback from the revision `current`. */
interface Rollback extends Restored {
  readonly current: Revision;
  readonly mask: ReturnType<typeof maskOfRevisions>;
}

/** The changes of a rollback, and what else a user should know. */
export async function readPreview(
  ports: HistoryPorts,
  set: HistorySet,
  rollback: Rollback,
): Promise<Omit<RevisionDiffReport, "from" | "to" | "changes"> & { readonly changes: readonly RevisionChange[] }> {
  const { addon, target, current, mask } = rollback;
  const restored = new Set(target.contents.map(({ key }) => key));
  const isOwn = (key: string): boolean => restored.has(key) || set.state.inventory.get(key)?.addon === addon;
  const before = { ...current, contents: current.contents.filter(({ key }) => addon === undefined || isOwn(key)) };
  const objects = new Map([...target.contents, ...before.contents].map((each) => [each.key, each]));
  const all = diffRevisions(before, target, mask).map((change) => ({ ...change, key: refKey(change.ref) }));
  const packages = new Set(target.contents.map(({ manifest }) => manifest.package?.name ?? ""));
  const crds = all.filter(
    ({ key, ref, action }) =>
      ref.kind === "CustomResourceDefinition" &&
      action !== "added" &&
      packages.has(objects.get(key)?.manifest.package?.name ?? "/"),
  );
  const differing = all.flatMap((change) => (crds.includes(change) ? [] : (objects.get(change.key) ?? [])));
  const live = await readMetadata(ports, differing);
  const reasons = new Map(
    differing.map((each, at) => [
      each.key,
      whyUntouched(set, { ...each, live: live[at] ?? {} }, { ...rollback, restored }),
    ]),
  );
  const changes = all.filter(({ key }) => reasons.has(key) && reasons.get(key) === undefined);
  const { report: status } = await findStatusIfReadable(ports);
  const skippedHooks = rollbackHooksOf(set, changes);
  const warnings = [
    ...Object.values(REASONS).flatMap((reason) => {
      const names = differing.flatMap(({ key, ref }) => (reasons.get(key) === reason ? describeRef(ref) : []));
      return names.length === 0 ? [] : `${reason}: ${names.join(", ")}`;
    }),
    ...(addon === undefined ? [] : valuesWarnings(changes, current)),
    ...pruneWarnings(status, [before, target]),
    ...pauseWarnings(status, differing),
  ];
  return {
    changes,
    ...(crds.length > 0 && { keptCrds: crds.map(({ ref }) => ref.name) }),
    ...(skippedHooks.length > 0 && { skippedHooks }),
    ...(warnings.length > 0 && { warnings }),
  };
}

/** Why the rollback neither updates nor deletes an object. */
function whyUntouched(
  { state }: HistorySet,
  { key, live: { labels = {}, annotations = {} } }: RevisionObject & { readonly live: Metadata },
  { addon, target, restored }: Restored & { readonly restored: ReadonlySet<string> },
): string | undefined {
  if (labels[MODE_LABEL] === "EnsureExists") return REASONS.ensured;
  if (restored.has(key)) return undefined;
  if (hasProtection({ labels, annotations })) return REASONS.protected;
  const item = state.inventory.get(key);
  const owner = item && state.addons.get(item.addon);
  // An object that the files have dropped is pruned, however old it is.
  if (
    item === undefined ||
    owner?.source === undefined ||
    (owner.source.plain !== undefined && !isMentioned(owner, key))
  )
    return undefined;
  if (item.hasMoved === true && addon !== undefined) return REASONS.moved;
  return item.wasCreated && item.since > target.revision ? undefined : REASONS.older;
}

/**
 * Warns that a rollback may change the values of a chart in `revision`. The cluster does not store which objects a chart
 * names in `valuesFrom`, so this warns about every ConfigMap and Secret in keelson-system.
 */
function valuesWarnings(changes: readonly RevisionChange[], { charts }: Revision): readonly string[] {
  if (charts === undefined) return [];
  return changes.flatMap(({ action, ref }) => {
    if (ref.namespace !== SYSTEM_NAMESPACE || !["ConfigMap", "Secret"].includes(ref.kind)) return [];
    const effect =
      action === "removed"
        ? "it fails, unless those values are optional"
        : "it is upgraded, unless it is pinned or paused. That runs its hooks, and can replace generated values";
    return `If a chart takes values from ${describeRef(ref)}, ${effect}.`;
  });
}

function rollbackHooksOf({ state }: HistorySet, changes: readonly RevisionChange[]): readonly string[] {
  const names = new Set(changes.flatMap(({ ref }) => state.inventory.get(refKey(ref))?.addon ?? []));
  return [...names].flatMap((name) => {
    const addon = state.addons.get(name);
    const hooks = addon && renderOf(addon, activeOf(addon).render)?.details?.rollbackHooks;
    return hooks?.map((hook) => `${hook} of ${name}`) ?? [];
  });
}
