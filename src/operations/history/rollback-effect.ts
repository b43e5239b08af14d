// Finds the effects of a rollback that the difference between two revisions does not show.
import { Limiter, throwIfAborted, withTimeout } from "../../async/index.ts";
import type { PinReport, StatusReport } from "../../controllers/addon/index.ts";
import type { Revision, RevisionObject } from "../../history/index.ts";
import { addonOf } from "../../manifest/index.ts";
import { APPLIED_ANNOTATION, describeRef, refKey } from "../../object/index.ts";
import { addonsOfRevision } from "../status/addon-name.ts";
import { findStatusIfReadable } from "../status/stored-status.ts";
import type { RollbackScope } from "./addon-lineage.ts";
import type { HistoryPorts } from "./history-ports.ts";
import { listsAllPrunes, PARALLEL, READ_WITHIN_MS, readMetadata } from "./rollback-preview.ts";

/**
 * What a user should know about a rollback to `target`. Call this before the pin is stored, because the leader then changes
 * the objects. `scope` is undefined for the whole set.
 */
export async function readEffect(
  ports: HistoryPorts,
  target: Revision,
  scope: RollbackScope | undefined,
): Promise<Pick<PinReport, "wasRunning" | "warnings">> {
  const { report: status } = await findStatusIfReadable(ports);
  const prunes = pruneWarnings(status, [target]);
  const restored = new Set(target.contents.map(({ key }) => key));
  const deletesNothing =
    listsAllPrunes(status) && prunes.length === 0 && scope?.objects.every((key) => restored.has(key));
  if (deletesNothing && (await areApplied(ports, target.contents))) return { wasRunning: true };
  const warnings = [...prunes, ...pauseWarnings(status, target.contents)];
  return warnings.length > 0 ? { warnings } : {};
}

/**
 * Whether each live object was last applied from this manifest. The newest revision cannot tell: a pause, a dependency or the
 * API server may have kept it from being applied. False if an object cannot be read.
 */
async function areApplied(ports: HistoryPorts, objects: readonly RevisionObject[]): Promise<boolean> {
  const [signal, limiter] = [withTimeout(ports.signal, READ_WITHIN_MS), new Limiter(PARALLEL)];
  let isSame = true;
  const compare = async (object: RevisionObject): Promise<void> => {
    if (!isSame) return;
    const { uid, annotations } = await readMetadata({ ...ports, signal }, object);
    const isApplied = annotations?.[APPLIED_ANNOTATION]?.startsWith(object.manifest.digest);
    if (uid === undefined || !(isApplied || object.mode === "EnsureExists")) isSame = false;
  };
  await Promise.all(objects.map((each) => limiter.run(() => compare(each))));
  throwIfAborted(ports.signal);
  return isSame;
}

/**
 * Warns of the prunes that wait for a condition, because the rollback may meet it. For example, it may remove a volume from
 * a Pod template. The difference between the `compared` revisions does not show objects that neither has.
 */
export function pruneWarnings(status: StatusReport | undefined, compared: readonly Revision[]): readonly string[] {
  const { objects = [], waiting = [], findings = [] } = status?.held ?? {};
  const shown = new Set(compared.flatMap(({ contents }) => contents.map(({ key }) => key)));
  const addons = new Set(compared.flatMap(addonsOfRevision));
  return [...objects, ...waiting].flatMap(({ object, addon = "", findings: places = [] }) => {
    const own = places.flatMap((at) => findings[at] ?? []);
    const isWaiting = own.length > 0 && own.every(({ effect, hidden }) => effect === "wait" && !hidden);
    const isConcerned = addons.has(addon) || own.some(({ about = "" }) => shown.has(about));
    if (!isWaiting || !isConcerned || shown.has(refKey(object))) return [];
    const conditions = [...new Set(own.flatMap(({ until }) => until ?? []))].join(" and ") || "its wait ends";
    return `${describeRef(object)} will be deleted when ${conditions}. The rollback may cause that.`;
  });
}

/** Names the pauses that delay the rollback of some of these objects. */
export function pauseWarnings(status: StatusReport | undefined, objects: Revision["contents"]): readonly string[] {
  return (status?.pauses ?? []).flatMap(({ addon, file, object, until }) => {
    const isDelayed = objects.some(
      ({ key, manifest }) =>
        addonOf(manifest) === addon || manifest.origin.file === file || key === (object && refKey(object)),
    );
    const name = object === undefined ? (addon ?? file) : describeRef(object);
    return isDelayed ? `${name} is paused until ${until}, and is rolled back only after the pause.` : [];
  });
}
