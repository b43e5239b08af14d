// The words and the way on for each refused change of a package. Pure.

import { assertNever } from "../../base/errors/index.ts";
import { isFromCrds } from "../../kubernetes/manifest/index.ts";
import type { ObjectRef } from "../../kubernetes/object/index.ts";
import { abridged } from "../../kubernetes/object/index.ts";
import type { Refusal } from "../decide/index.ts";
import { describeManager, stepsToStop } from "./managers.ts";

type Of<K extends Refusal["kind"]> = Extract<Refusal, { readonly kind: K }>;

const SHOWN_DIFFERENCES = 10;
const ADOPTIONS: Readonly<Record<Of<"take-over">["does"], string>> = {
  upgrade: "correct the package, or accept it as an upgrade, which runs hooks and can replace generated values,",
  keep: "take it over as it is",
  install: "install the package in its place",
};
const CAUSES: Readonly<Record<Of<"password">["cause"], string>> = {
  edited: "is computed from a generated value and from input that has changed",
  new: "is new, and is computed from a generated value",
  merged: "now shares its generated value with a field that has another one",
  unknown: "is generated, and may also depend on what you have changed",
  reordered: "is numbered, and a text that tells it from the others has been replaced",
  replaces: "gets a new generated value",
};

/** The first of a list of differences, as text. */
export function listed(differences: readonly string[]): string {
  return abridged(differences, SHOWN_DIFFERENCES).join("; ");
}

/** Says why the change of the package `name` is refused, and what to do. */
export function explainRefusal(refusal: Refusal, name: string): string {
  const adopt = `keelson adopt helm/${name}`;
  switch (refusal.kind) {
    case "other-release":
      return `the release name of package ${name} has changed from ${refusal.from} to ${refusal.to}, which makes it another installation, with new generated values and usually new volumes. Nothing was written: set spec.releaseName: ${refusal.from}, or replace the installation with ${adopt}`;
    case "partial-restore":
      return `${refusal.doubt}. Nothing was written: restore the rest, or upgrade without it with ${adopt}. For a new installation, delete what was restored`;
    case "take-over":
      return `${refusal.subject} ${refusal.differences.join(", and ")}. Nothing was written: ${ADOPTIONS[refusal.does]} with ${adopt}`;
    case "other-managers":
      return `package ${name} waits for another manager, and nothing was written. ${ofManagers(refusal, `${adopt} --ignore-manager`)}`;
    case "managed-objects-differ":
      return `package ${name} takes objects over from Flux or Argo CD, and differs from the cluster (${listed(refusal.changes)}). Nothing was written: correct the package, or accept these changes with ${adopt}`;
    case "leftover-passwords":
      return `the uninstall of package ${name} left its volumes and their generated passwords, and its input has changed since. Nothing was written: restore its earlier chart and values, delete the leftovers with keelson prune ${name}, or install it with new generated values with ${adopt}`;
    case "undo-expired":
      return `the values that the refresh of package ${name} has replaced are no longer stored. Nothing was written: set them in the chart's values, and run keelson refresh ${name}`;
    case "password":
      return ofPassword(refusal, name);
    default:
      return assertNever(refusal);
  }
}

function ofManagers({ managers }: Of<"other-managers">, skip: string): string {
  const all = managers.map(
    (each) => `${describeManager(each)}, and could delete or overwrite that: ${stepsToStop(each)}`,
  );
  const advice = managers.every(({ isRemote }) => isRemote)
    ? `Once that has stopped or is gone, run ${skip}`
    : `Skipping the wait, as ${skip} does, lets that manager delete its objects`;
  return `${advice}. ${all.join(" ; ")}`;
}

function ofPassword({ field, cause, other, isTakeOver }: Of<"password">, name: string): string {
  const doubt =
    other === undefined
      ? ", which may be computed from one that is kept"
      : `, while a value of ${other === field ? "the same field" : other} would be lost`;
  const onlyNew = isTakeOver
    ? "take the objects over with the chart and values that they have, and edit those afterwards"
    : `generate only the new values with keelson adopt helm/${name}`;
  const remedies: Partial<Record<typeof cause, string>> = {
    new: "add that field to the live object, ",
    replaces: `${onlyNew}, ${other === field ? "" : "create that field in the cluster with the value that it should have, "}`,
    reordered: `keep each value at its number with keelson adopt helm/${name}, `,
    unknown: `keep that field as it is with keelson adopt helm/${name}, `,
  };
  const last =
    cause === "replaces"
      ? "or set the password in the chart's values"
      : `set the password in the chart's values, or replace all generated values with keelson refresh ${name} --new-passwords`;
  return `package ${name} keeps its generated values, but ${field} ${CAUSES[cause]}${cause === "replaces" ? doubt : ""}. Nothing was written: ${remedies[cause] ?? ""}undo the edit, ${last}`;
}

/** The way on if the API server rejects a CRD of a chart's `crds/`. Many charts carry an older copy of another project's CRDs. */
export function remedyOfCrd({ kind }: ObjectRef, file = ""): string | undefined {
  return kind === "CustomResourceDefinition" && isFromCrds({ origin: { file } })
    ? "If another tool owns this CRD, set crds: Skip in the package's descriptor."
    : undefined;
}
