// One outage often affects many add-ons for the same reason. The short status prints a shared cause once, with the
// affected objects below it.
import type { Cause } from "../../../addons/index.ts";
import { describeRef } from "../../../kubernetes/object/index.ts";
import { append } from "./plan-groups.ts";

/** A cause that several add-ons have in common. */
export interface SharedCause {
  readonly title: string;
  readonly text: string;
  /** The affected objects or add-ons. */
  readonly subjects: readonly string[];
  readonly awaited: readonly string[];
  /** One of the add-ons. */
  readonly example: string;
}

/** Print a cause only once if at least this many add-ons share it. With fewer add-ons, separate blocks are shorter. */
const MIN_ADDONS = 3;
/** Matches `Pod NAME: REASON` at the start of an unready object's detail, and captures the reason. */
const POD = /^Pod \S+: ([^:]*)/;

/** Equal for the causes that can be printed as one. Undefined for a cause that only one add-on can have. */
export function groupOf({ kind, state, detail }: Cause): string | undefined {
  if (state === undefined) return undefined;
  return `${state}\n${kind === "unready" ? (POD.exec(detail)?.[1] ?? detail.replace(/\d+/g, "N")) : detail}`;
}

/** The causes that many add-ons share, by {@link groupOf}. */
export function sharedCauses(causes: readonly Cause[]): ReadonlyMap<string, SharedCause> {
  const groups = new Map<string, Cause[]>();
  for (const cause of causes) {
    const id = groupOf(cause);
    if (id !== undefined) append(groups, id, cause);
  }
  return new Map([...groups].flatMap(([id, group]) => sharedCause(group).map((shared) => [id, shared] as const)));
}

function sharedCause(group: readonly Cause[]): readonly SharedCause[] {
  const [first] = group;
  const addons = new Set(group.map(({ addon }) => addon));
  if (first === undefined || addons.size < MIN_ADDONS) return [];
  const isSame = group.every((cause) => withoutPod(cause) === withoutPod(first));
  const text = isSame ? withoutPod(first) : `For example, ${subjectOf(first)}: ${first.detail}`;
  const subjects = [...new Set(group.map(subjectOf))];
  return [
    {
      title: `${addons.size} add-ons: ${first.state}`,
      text,
      subjects,
      awaited: first.awaited ?? [],
      example: first.addon ?? "",
    },
  ];
}

function subjectOf({ object, addon = "" }: Cause): string {
  return object === undefined ? addon : describeRef(object);
}

function withoutPod({ detail }: Cause): string {
  return detail.replace(POD, "$1");
}
