import type { Settings } from "../../config/index.ts";
import { SYSTEM_NAMESPACE } from "../../controllers/addon/index.ts";
import { diffRevisions as changesBetween, maskOfRevisions, RenderStore, type Revision } from "../../history/index.ts";
import { describeRef, refKey } from "../../object/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import { addonsOfRevision, requireAddon, revisionOfAddon } from "../status/addon-name.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import { readRollbackScope } from "./addon-lineage.ts";
import type { HistoryPorts } from "./history-ports.ts";
import { historyPorts, storeOf } from "./history-ports.ts";
import type { RevisionDiffReport } from "./reports.ts";
import { requireRestorable } from "./restorable.ts";
import { pauseWarnings, pruneWarnings } from "./rollback-effect.ts";
import { readUntouched } from "./rollback-preview.ts";

/** Which revisions to compare. */
export interface DiffQuery {
  readonly from: number;
  /** Default: the newest. */
  readonly to?: number | undefined;
  readonly addon?: string | undefined;
  /** Preview a rollback from `from` to `to`, which leaves EnsureExists objects and the CRDs of packages as they are. */
  readonly isRollback?: boolean;
}

/** Compares two revisions. */
export function diffRevisions(settings: Settings, between: DiffQuery, io: OperationIo): Promise<RevisionDiffReport> {
  return withClient(settings, io, (client) => readRevisionDiff(historyPorts(settings, client, io), between));
}

/** The differences from one revision to another (default: the newest), with Secret values masked. */
export async function readRevisionDiff(ports: HistoryPorts, between: DiffQuery): Promise<RevisionDiffReport> {
  const store = storeOf(ports);
  const { from } = between;
  const to = between.to ?? (await store.list(ports.signal)).at(-1)?.revision ?? from;
  const before = await store.load(from, ports.signal);
  const after = await store.load(to, ports.signal);
  const { isRollback = false } = between;
  const names = (isRollback ? [after] : [before, after]).flatMap(addonsOfRevision);
  const { addon } = between;
  const scope = isRollback && addon !== undefined ? await readRollbackScope(ports, addon, to) : undefined;
  const select = scope === undefined ? ofAddon(addon, names, to) : ofKeys(new Set(scope.objects));
  if (isRollback) await requireRestorable(ports, select(after), scope?.addon);
  const all = changesBetween(select(before), select(after), maskOfRevisions(before, after));
  const staying = before.contents.filter(
    ({ ref, manifest }) => ref.kind === "CustomResourceDefinition" && names.includes(manifest.package?.name ?? ""),
  );
  const kept = new Set(isRollback ? staying.map(({ ref }) => refKey(ref)) : []);
  const keptCrds = all.filter(({ ref }) => kept.has(refKey(ref))).map(({ ref }) => ref.name);
  const status = isRollback ? (await findStatusIfReadable(ports)).report : undefined;
  const objects = new Map([...after.contents, ...before.contents].map((each) => [each.key, each]));
  const differing = all.flatMap(({ ref }) => objects.get(refKey(ref)) ?? []).filter(({ key }) => !kept.has(key));
  const untouched = await readUntouched(ports, isRollback ? differing : [], { target: after, status });
  const changes = all
    .filter(({ ref }) => !kept.has(refKey(ref)) && !untouched.keys.has(refKey(ref)))
    .map(({ action, ref, file, line, fields }) => ({
      action,
      object: ref,
      file,
      line,
      diff: fields.map(({ path, before: was, after: is }) => ({
        path,
        ...(was === undefined ? {} : { before: was }),
        ...(is === undefined ? {} : { after: is }),
      })),
    }));
  const changed = new Set(changes.map(({ object }) => refKey(object)));
  const packages = [...before.contents, ...after.contents].flatMap(({ key, manifest }) =>
    isRollback && changed.has(key) && manifest.package?.isChart ? manifest.package.name : [],
  );
  const skippedHooks = await rollbackHooksOf(new Set(packages), ports);
  const warnings = [
    ...untouched.warnings,
    ...(scope === undefined ? [] : valuesWarnings(changes, before)),
    ...pruneWarnings(status, [select(before), select(after)]),
    ...pauseWarnings(status, differing),
  ];
  return {
    from,
    to,
    changes,
    ...(keptCrds.length > 0 && { keptCrds }),
    ...(skippedHooks.length > 0 && { skippedHooks }),
    ...(warnings.length > 0 && { warnings }),
  };
}

/**
 * Warns that a rollback may change the values of a chart in `revision`. The cluster does not store which objects a chart
 * names in `valuesFrom`, so this warns about every ConfigMap and Secret in keelson-system.
 */
function valuesWarnings(changes: RevisionDiffReport["changes"], { contents }: Revision): readonly string[] {
  if (!contents.some(({ manifest }) => manifest.package?.isChart)) return [];
  return changes.flatMap(({ action, object }) => {
    if (object.namespace !== SYSTEM_NAMESPACE || !["ConfigMap", "Secret"].includes(object.kind)) return [];
    const effect =
      action === "removed"
        ? "it fails, unless those values are optional"
        : "it is upgraded, unless it is pinned or paused. That runs its hooks, and can replace generated values";
    return `If a chart takes values from ${describeRef(object)}, ${effect}.`;
  });
}

/** Returns a function that reduces a revision to the objects of the requested add-on. */
function ofAddon(addon: string | undefined, names: readonly string[], to: number): (revision: Revision) => Revision {
  if (addon === undefined) return (revision) => revision;
  return (revision) => revisionOfAddon(revision, requireAddon(addon, names, `revision ${to}`));
}

/** Filters a revision to the objects with these keys. A rollback uses this to omit objects that moved to another add-on. */
function ofKeys(keys: ReadonlySet<string>): (revision: Revision) => Revision {
  return (revision) => ({ ...revision, contents: revision.contents.filter(({ key }) => keys.has(key)) });
}

async function rollbackHooksOf(
  packages: ReadonlySet<string>,
  { client, set, signal }: HistoryPorts,
): Promise<readonly string[]> {
  if (packages.size === 0) return [];
  const all = await new RenderStore({ client, set, namespace: SYSTEM_NAMESPACE }).outlines(signal);
  return all
    .filter(({ name }) => packages.has(name))
    .flatMap(({ name, active }) => active?.rollbackHooks?.map((hook) => `${hook} of ${name}`) ?? []);
}
