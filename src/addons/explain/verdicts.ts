// The words and the way on for each finding of a verdict. Pure.
import { formatDuration } from "../../base/async/index.ts";
import { assertNever } from "../../base/errors/index.ts";
import { shellQuote } from "../../base/log/index.ts";
import {
  describeRef,
  listSome,
  type ObjectRef,
  ON_CONFIG_CHANGE_ANNOTATION,
  READY_WHEN_ANNOTATION,
} from "../../kubernetes/object/index.ts";
import type { VerdictReport, VersionFinding } from "./entries.ts";

/** A finding in words. The title has only names, so that a public commit status can show it. */
export interface FindingWords {
  readonly title: string;
  readonly detail: string;
  readonly remedy: string;
}

/** Puts a finding into words. */
export function explainFinding(finding: VersionFinding): FindingWords {
  const { object } = finding;
  const name = describeRef(object);
  const unproven = "Until then, no commit gets success.";
  switch (finding.kind) {
    case "crash":
      return {
        title: `The new Pods of ${name} have crashed`,
        detail: finding.message,
        remedy:
          "Fix the cause, or roll back. The failure ends once the version has run for its whole watched time without a crash.",
      };
    case "no-nodes":
      return {
        title: `${name} no longer matches any node`,
        detail: "the upgrade has changed its node selector, affinity or tolerations",
        remedy: `Correct that, or label a node. If no Pod is meant to run, set the annotation ${READY_WHEN_ANNOTATION}: create.`,
      };
    case "no-pods":
      return {
        title: `${name} no longer selects any Pod`,
        detail: "the upgrade has changed its selector, or the labels of its Pods",
        remedy: `Correct that. If it is meant to have no Pod, set the annotation ${READY_WHEN_ANNOTATION}: create.`,
      };
    case "deadline":
      return {
        title: `The rollout of ${name} has passed its deadline`,
        detail: "it has made no progress for its progressDeadlineSeconds",
        remedy: "Fix the cause, or roll back.",
      };
    case "template":
      return {
        title: `No ready Pod of ${name} has its new template`,
        detail: "Kubernetes does not replace its Pods by itself",
        remedy: `Delete one of its Pods, or lower its partition. ${unproven} To list them: ${kubectl(object, "get", "pods", "-L", "controller-revision-hash")}`,
      };
    case "config":
      return {
        title: `No ready Pod of ${name} has started ${finding.isRemoved ? "without" : "with the new"} ${describeRef(finding.config)}`,
        detail: "a mistake in it may show only at the next restart",
        remedy: `Restart one Pod, or set ${ON_CONFIG_CHANGE_ANNOTATION}: ignore if the program reloads it. ${unproven} To restart all: ${kubectl(object, "rollout", "restart", `${object.kind.toLowerCase()}/${object.name}`)}`,
      };
    case "lost-node":
      return {
        title: `A node was lost after it got the new Pod of ${name}`,
        detail: listSome(finding.nodes, 3),
        remedy: `Bring the node back, or delete it if it is gone for good. ${unproven}`,
      };
    case "new-nodes":
      return {
        title: `The Pods of ${name} do not become ready on new nodes`,
        detail: `${listSome(finding.nodes, 3)} have joined or rebooted since the upgrade. Either the version or those nodes are the cause`,
        remedy: `Repair or delete those nodes, or roll back. ${unproven}`,
      };
    case "cron-job":
      return {
        title: `Job ${finding.job} of ${name} ${finding.hasFailed ? "has failed" : "cannot start"}`,
        detail: "no Job with its new template or configuration has succeeded",
        remedy: `Fix the cause, and wait for the next run. ${unproven} To run it now: ${kubectl(object, "create", "job", `${finding.job.slice(-55).replace(/^[.-]+/, "")}-again`, `--from=cronjob/${object.name}`)}`,
      };
    case "no-status":
      return {
        title: `No controller has written the status of ${name}`,
        detail: "its operator may not run, or may not watch it",
        remedy: `Check the operator, or set the annotation ${READY_WHEN_ANNOTATION}: create. ${unproven}`,
      };
    case "trial": {
      const { node, leftMs, doing, untested, noTraffic } = finding;
      const lack =
        untested === undefined
          ? noTraffic && `No traffic was tested: ${noTraffic}`
          : `The network was not tested: ${untested}`;
      return {
        title: `${name} is on trial on ${node === undefined ? "one node" : `node ${node}`}, ${formatDuration(leftMs || 1_000)} left${lack ? "; no traffic was tested" : ""}`,
        detail: lack ? `${doing}. ${lack}` : doing,
        remedy: "The other nodes get the new Pod once the trial has passed.",
      };
    }
    case "trial-failed":
      return {
        title: `The trial of ${name} ${finding.node === undefined ? "" : `on node ${finding.node} `}has failed`,
        detail: `${finding.message}. The rollout stays stopped, and is not rolled back, because ${finding.refusal}`,
        remedy: "Fix the cause, or roll back.",
      };
    default:
      return assertNever(finding);
  }
}

function kubectl({ namespace }: ObjectRef, ...args: readonly string[]): string {
  return ["kubectl", ...args, "-n", namespace].map(shellQuote).join(" ");
}

/** Whether a version is on trial, and that trial has not failed. */
export function isOnTrial({ verdict, findings }: VerdictReport): boolean {
  return verdict === "unproven" && findings.some(({ kind }) => kind === "trial");
}
