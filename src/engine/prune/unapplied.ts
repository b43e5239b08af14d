import { addonOf, addonOfFile } from "../../manifest/index.ts";
import { compareText, describeRef, parseRefKey } from "../../object/index.ts";
import type { ObjectFacts } from "../decide.ts";
import type { DesiredObject, DesiredSet } from "../desired.ts";
import type { NotedFailure } from "../failures.ts";
import { takenAddress } from "../live/service-addresses.ts";
import type { PendingVersion } from "../removal-policy.ts";
import type { Decision } from "../step.ts";
import { type Changes, isWholePackage, packageKey, type Version } from "./changes.ts";
import { LASTING, type RemovalEvidence } from "./removal-source.ts";

/**
 * An object or package in the source that is not applied yet. Until it is applied, Keelson does not prune the objects that
 * were removed in the same source change.
 */
export interface Unapplied extends Version, Pick<PendingVersion, "mayDeclare"> {
  /** The object or package does not exist in the cluster yet, so it may be the replacement of any removed object. */
  readonly isNew: boolean;
  /** The object or package is not applied because it is waiting for a dependency. */
  readonly isDelayed?: boolean;
  /** The object is not desired, because its file is empty or unreadable. */
  readonly isHidden?: true;
  /** The file that declares the object. Undefined if this entry stands for a whole package. */
  readonly file: string | undefined;
  readonly package: string | undefined;
  /**
   * When the object or package will be applied. `soon`: in a moment. `waiting`: without user action, but it can take long.
   * `failed`: not until an error is fixed.
   */
  readonly state: "soon" | "waiting" | "failed";
  /** Text for use in messages. It names the object or package, and says why it is not applied. */
  readonly reason: string;
  /** For a rejected Service: the cluster IP or node port that another Service already has. */
  readonly takenAddress?: string | undefined;
}

/** The state of an object that is not in sync. */
interface OpenObject extends Pick<ObjectFacts, "desired" | "live" | "wasThere"> {
  readonly decision: Decision;
  readonly failure: NotedFailure | undefined;
}

const URGENCY: readonly Unapplied["state"][] = ["failed", "waiting", "soon"];

/**
 * The objects and packages that are not applied yet, failures first. Drifted objects are not included, because drift is not
 * caused by a source change. Has no side effects.
 */
export function unappliedOf(
  open: Iterable<OpenObject>,
  set: DesiredSet,
  { changes, source }: { readonly changes: Changes; readonly source: RemovalEvidence },
): readonly Unapplied[] {
  const unserved = new Set(set.remarks.filter(({ code }) => code === "NoMatch").map(({ key }) => key));
  const found = [...delayedOf(set), ...hiddenOf(set, changes, source)];
  for (const row of open) {
    const { desired, live, wasThere } = row;
    if (desired === undefined || (live === undefined ? wasThere : live.applied === desired.digest)) continue;
    const [state, why] = progressOf(row, unserved.has(desired.key));
    found.push({ ...versionOf(desired, why), isNew: live === undefined, state, takenAddress: takenAddress(why) });
  }
  for (const version of set.policies?.pending ?? [])
    found.push({ ...version, key: packageKey(version.addon), file: undefined, package: version.addon });
  return found.sort((a, b) => URGENCY.indexOf(a.state) - URGENCY.indexOf(b.state) || compareText(a.key, b.key));
}

/**
 * Returns a filter that selects the unapplied manifests that must be applied before a removed object is pruned:
 * - In other add-ons: the manifests that were edited in the source change that removed the object.
 * - In the object's own add-on: the manifests that were edited in that change or later.
 *
 * If the add-on of the object or of the manifest is unknown, the two are treated as being in the same add-on.
 */
export function sameChangeAs(
  { key, addon }: Pick<Version, "key" | "addon">,
  changes: Changes,
): (version: Version) => boolean {
  const removing = changes.thatRemoved(key);
  return (version) => {
    const isOwn = addon === undefined || (version.addon ?? addon) === addon;
    if (isOwn && changes.thatBrought(version) >= (removing[0] ?? 0)) return true;
    // Within the object's own add-on, an earlier edit counts only if `version` stands for the whole package. That edit may
    // be the one that removed the object: it can take effect late, for example after `keelson resume`.
    const mayBeEarlier = !isOwn || isWholePackage(version);
    return mayBeEarlier && changes.joinedBy(version).some((change) => removing.includes(change));
  };
}

function versionOf({ key, ref, digest, origin, manifest }: DesiredObject, why: string) {
  const reason = `${describeRef(ref)} (${origin.file}:${origin.line}) ${why}`;
  return { key, digest, addon: addonOf(manifest), file: origin.file, package: manifest.package?.name, reason };
}

function progressOf(
  { decision, failure, desired }: OpenObject,
  isUnserved: boolean,
): readonly [Unapplied["state"], string] {
  if (failure !== undefined && !failure.isQuick) {
    const subject = desired === undefined ? "" : `${describeRef(desired.ref)}: `;
    return ["failed", `failed: ${failure.error.message.replace(subject, "")}`];
  }
  if (decision.kind === "paused") return ["failed", "is paused"];
  if (decision.kind === "blocked") return [isUnserved ? "failed" : "waiting", `is not applied: ${decision.detail}`];
  return ["soon", "is being applied"];
}

/**
 * The objects that were still unapplied when their file became empty or unreadable. They are missing from the desired set,
 * but probably by accident. So they still delay the prunes of objects that were removed in the same source change.
 */
function hiddenOf({ objects, delayed }: DesiredSet, changes: Changes, source: RemovalEvidence): Unapplied[] {
  return [...changes.earlier].flatMap(([key, { digest, addon: known }]): Unapplied[] => {
    if (isWholePackage({ key }) || objects.has(key) || delayed?.has(key)) return [];
    const ref = parseRefKey(key);
    const doubt = source.doubtOf(ref, LASTING);
    if (doubt === undefined) return [];
    const [file, reason] = [source.fileOf?.(ref), `${describeRef(ref)} is not applied: ${doubt}`];
    const addon = known ?? (file === undefined ? undefined : addonOfFile(file));
    const version = { key, digest, addon, file: file ?? "", package: undefined, reason };
    return [{ ...version, isNew: true, isHidden: true, state: "failed" }];
  });
}

function delayedOf({ delayed, objects }: DesiredSet): Unapplied[] {
  return [...(delayed?.values() ?? [])].map((desired) => ({
    ...versionOf(desired, "waits for a dependency"),
    isNew: !objects.has(desired.key),
    isDelayed: true,
    state: "waiting",
  }));
}
