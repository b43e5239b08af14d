import { adviceOn, failureText } from "../../addons/index.ts";
import type { ObjectState } from "../../appearance/index.ts";
import {
  type DesiredObject,
  describeConflict,
  describeReason,
  type Engine,
  isHeld,
  type ObjectRow as Known,
  type ObjectStatus,
  readinessIn,
} from "../../engine/index.ts";
import { addonOf } from "../../manifest/index.ts";
import { type ObjectRef, parseRefKey } from "../../object/index.ts";
import type { ObjectName, ObjectRowView } from "../api/object-types.ts";
import { shortText } from "./texts.ts";

/** Returns who paused an object and why, or undefined if it is not paused. */
export type PauseOf = (desired: DesiredObject) => string | undefined;

/** One row for each desired object, and for each managed live object that is no longer desired. */
export function rowsOf(engine: Pick<Engine, "objects" | "statusOfObject">, pauseOf: PauseOf): readonly ObjectRowView[] {
  const rows: ObjectRowView[] = [];
  const left: ObjectRowView[] = [];
  for (const known of engine.objects) {
    const { key, desired } = known;
    const objectStatus = engine.statusOfObject(key);
    if (desired !== undefined) rows.push(rowOf(known, shownAs(key, objectStatus, pauseOf(desired))));
    else if (objectStatus.kind !== "ignored") left.push(rowOf(known, shownAs(key, objectStatus)));
  }
  return [...rows, ...left];
}

interface Shown {
  readonly state: ObjectState;
  readonly message: string;
}

function rowOf(known: Known, { state, message }: Shown): ObjectRowView {
  const { key, desired, live } = known;
  const { group, kind, namespace, name } = desired?.ref ?? live?.ref ?? EMPTY_REF;
  const shownMessage = message === "" && desired !== undefined ? (live?.unready ?? "") : message;
  // A literal that begins with a spread is several times slower to build, and each request builds one for every object.
  return {
    group,
    kind,
    namespace,
    name,
    key,
    state,
    readiness: readinessIn(known) ?? "Unknown",
    ...(desired === undefined ? {} : { mode: desired.mode, addon: addonOf(desired.manifest) }),
    ...(shownMessage === "" ? {} : { message: shortText(shownMessage) }),
    ...desired?.origin,
  };
}

const EMPTY_REF: ObjectRef = { group: "", kind: "", namespace: "", name: "" };

function shownAs(key: string, objectStatus: ObjectStatus, paused?: string): Shown {
  if (paused !== undefined) return { state: "paused", message: paused };
  switch (objectStatus.kind) {
    case "failed": {
      const { error } = objectStatus.failure;
      return { state: "failed", message: `${error.code}: ${failureText(parseRefKey(key), error)}` };
    }
    case "fighting":
      return {
        state: "fighting",
        message: `${describeConflict(objectStatus.conflict)}: ${adviceOn(objectStatus.conflict)}`,
      };
    case "blocked":
      return { state: "blocked", message: objectStatus.detail };
    case "pending":
      return pendingAs(objectStatus.step);
    case "kept":
      return { state: isHeld(objectStatus) ? "held" : "kept", message: objectStatus.reason };
    case "waiting":
      return {
        state: "leaving",
        message: objectStatus.reason ?? "removed from the directory; it will be pruned shortly",
      };
    case "paused":
      return { state: "paused", message: `until ${new Date(objectStatus.until).toISOString()}` };
    case "converged":
    case "ignored":
      return { state: "converged", message: "" };
  }
}

function pendingAs(step: (ObjectStatus & { readonly kind: "pending" })["step"]): Shown {
  if (step === undefined) return { state: "pending", message: "not checked yet" };
  const isLeaving = step.kind === "delete" || step.kind === "release";
  return { state: isLeaving ? "leaving" : "pending", message: `${step.kind}: ${describeReason(step.reason)}` };
}

/** Converts an object reference to the API's format. */
export function nameOf({ group, kind, namespace, name }: ObjectRef): ObjectName {
  return { group, kind, namespace, name };
}
