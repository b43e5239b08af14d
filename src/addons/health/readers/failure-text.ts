import type { KeelsonError } from "../../../base/errors/index.ts";
import { isRecreatable } from "../../../engine/index.ts";
import { describeRef, type ObjectRef, RECREATE_ANNOTATION } from "../../../kubernetes/object/index.ts";

const GRANTING: Readonly<Record<string, string>> = {
  Role: "the verb escalate on roles",
  ClusterRole: "the verb escalate on clusterroles",
  RoleBinding: "the verb bind on the role",
  ClusterRoleBinding: "the verb bind on the role",
};

/** The error text for a failed object, without the object's name. Adds a remedy if the API server's message has none. */
export function failureText(ref: ObjectRef, error: KeelsonError): string {
  const remedy = remedyFor(ref, error);
  const what = withoutLongValues(withoutSubject(ref, error.message));
  return remedy === undefined ? what : `${what}; ${remedy}`;
}

function remedyFor(ref: ObjectRef, { code }: KeelsonError): string | undefined {
  if (code === "Immutable") {
    if (ref.kind === "Job")
      return `the Job of a package is recreated when it has finished; any other needs ${RECREATE_ANNOTATION}: allowed`;
    return isRecreatable(ref)
      ? `undo the change, or let Keelson delete and recreate the object: ${RECREATE_ANNOTATION}: allowed`
      : `undo the change: Keelson never recreates a ${ref.kind}`;
  }
  // A client needs the RBAC verb `escalate` or `bind` to grant permissions that it does not have itself. Name that verb,
  // because the API server's error does not.
  const verb = ref.group === "rbac.authorization.k8s.io" ? GRANTING[ref.kind] : undefined;
  if (code !== "Forbidden" || verb === undefined) return undefined;
  return `writing a ${ref.kind} also requires ${verb}, or every permission that it grants`;
}

/**
 * Removes the object's name and the request verb from an error message. The client and the API server add these details,
 * but the user already knows them.
 */
function withoutSubject(ref: ObjectRef, message: string): string {
  const subject = `${describeRef(ref)}: `;
  const detail = message.startsWith(subject) ? message.slice(subject.length).replace(ASKED, "") : message;
  return detail.replace(INVALID, "");
}

/**
 * Shortens long values in a message. The API server quotes a rejected value in full, and kilobytes of Pod template would
 * bury the reason that follows.
 */
function withoutLongValues(message: string): string {
  return message.replace(STRUCTURED_VALUE, (whole) => (whole.length > MAX_VALUE ? "Invalid value: {…}: " : whole));
}

/** Matches a rejected object or array. The API server prints it as JSON, or in Go syntax in older versions. */
const STRUCTURED_VALUE = /Invalid value: [\w.*[\]]*[{[].*?[}\])]: /g;
const MAX_VALUE = 300;
const ASKED = /^(?:apply|create|delete|get|patch|update): /;
const INVALID = /^\S+ "[^"]*" is invalid: /;
