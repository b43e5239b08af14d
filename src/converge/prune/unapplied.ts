import type { Digest } from "../../object/index.ts";
import { compareText, describeRef, parseRefKey } from "../../object/index.ts";
import type { ObjectFacts } from "../decide.ts";
import type { DesiredSet } from "../desired.ts";
import type { NotedFailure } from "../failures.ts";
import { takenAddress } from "../live/service-addresses.ts";
import type { Decision } from "../step.ts";
import type { Changes } from "./changes.ts";
import type { RemovalEvidence } from "./removal-source.ts";

/** An object or package of the source that is not applied yet. Removals that came with it wait for it. */
export interface Unapplied {
  readonly key: string;
  readonly digest: Digest;
  /** See {@link Changes}. */
  readonly change: number;
  /** It has no live predecessor, so it may replace anything. */
  readonly isNew: boolean;
  /** It waits for a dependency. */
  readonly isDelayed?: boolean;
  /** Undefined for a package as a whole. */
  readonly file: string | undefined;
  readonly package: string | undefined;
  /** `soon`: in a moment; `waiting`: by itself, but it can take long; `failed`: not until something is fixed. */
  readonly state: "soon" | "waiting" | "failed";
  /** A clause that names it and its error. */
  readonly reason: string;
  /** It is a Service that was rejected because another one has this cluster IP or node port. */
  readonly takenAddress?: string | undefined;
}

/** What is known of an object that is not in sync. */
interface OpenObject extends Pick<ObjectFacts, "desired" | "live" | "wasThere"> {
  readonly decision: Decision;
  readonly failure: NotedFailure | undefined;
}

const PACKAGE = "package ";
const URGENCY: readonly Unapplied["state"][] = ["failed", "waiting", "soon"];

/** What is not applied yet, failures first. Drift does not count: it is no part of a change. Pure. */
export function unappliedOf(
  open: Iterable<OpenObject>,
  set: DesiredSet,
  changes: Changes,
  source?: RemovalEvidence,
): readonly Unapplied[] {
  const unserved = new Set(set.remarks.filter(({ code }) => code === "NoMatch").map(({ key }) => key));
  const found = [...delayedOf(set, changes), ...hiddenOf(set, changes, source)];
  for (const row of open) {
    const { desired, live, wasThere } = row;
    if (desired === undefined || (live === undefined ? wasThere : live.applied === desired.digest)) continue;
    const { key, digest, origin, manifest } = desired;
    const [state, why] = progressOf(row, unserved.has(key));
    const reason = `${describeRef(desired.ref)} (${origin.file}:${origin.line}) ${why}`;
    const change = changes.thatBrought(key, digest);
    found.push({
      key,
      digest,
      change,
      isNew: live === undefined,
      file: origin.file,
      package: manifest.package?.name,
      state,
      reason,
      takenAddress: takenAddress(why),
    });
  }
  for (const { addon, ...version } of set.policies?.pending ?? []) {
    // The key is stored with its change.
    const key = PACKAGE + addon;
    found.push({ ...version, key, change: changes.thatBrought(key, version.digest), file: undefined, package: addon });
  }
  return found.sort((a, b) => URGENCY.indexOf(a.state) - URGENCY.indexOf(b.state) || compareText(a.key, b.key));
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

/** An object that was never applied has not left the change just because its file is empty or unreadable now. */
function hiddenOf(
  { objects, delayed }: DesiredSet,
  changes: Changes,
  source: RemovalEvidence | undefined,
): Unapplied[] {
  return [...changes.earlier].flatMap(([key, version]): Unapplied[] => {
    if (key.startsWith(PACKAGE) || objects.has(key) || delayed?.has(key)) return [];
    const ref = parseRefKey(key);
    const doubt = source?.doubtOf(ref, ["was empty", "other source"]);
    if (doubt === undefined) return [];
    const reason = `${describeRef(ref)} is not applied: ${doubt}`;
    return [
      { ...version, key, isNew: true, file: source?.fileOf?.(ref) ?? "", package: undefined, state: "failed", reason },
    ];
  });
}

function delayedOf({ delayed, objects }: DesiredSet, changes: Changes): Unapplied[] {
  return [...(delayed?.values() ?? [])].map(({ key, ref, digest, origin, manifest }) => ({
    key,
    digest,
    change: changes.thatBrought(key, digest),
    isNew: !objects.has(key),
    isDelayed: true,
    file: origin.file,
    package: manifest.package?.name,
    state: "waiting",
    reason: `${describeRef(ref)} (${origin.file}:${origin.line}) waits for a dependency`,
  }));
}
