import type {
  SriovNodeChange,
  SriovPlanReport,
  SriovProblem,
  SriovStatusReport,
} from "../controllers/sriov/policies/index.ts";
import { printFieldChange } from "./print-field-change.ts";
import type { Paint } from "./print-report.ts";
import { formatTitledTable } from "./table.ts";

/** Node by node, what would change in the spec of its node state. */
export function printSriovPlan({ nodes, problems }: SriovPlanReport, paint: Paint): string {
  const held = nodes.filter(({ action }) => action === "confirm").length;
  const sum =
    nodes.length === 0
      ? "Nothing would change: every node is told what its policies ask.\n"
      : `${nodes.length} node${nodes.length === 1 ? "" : "s"} would change${held === 0 ? "" : `, ${held} of them only after: keelson sriov confirm`}\n`;
  return [...nodes.map((change) => printChange(change, paint)), printProblems(problems, paint), sum]
    .filter((part) => part !== "")
    .join("\n");
}

function printChange({ node, action, diff }: SriovNodeChange, paint: Paint): string {
  const head = action === "confirm" ? paint.changed(`${node}: waits for confirmation`) : `${node}: ${action}`;
  return `${head}\n${diff.map((change) => printFieldChange(change, paint)).join("")}`;
}

/** Policies, nodes and what they wait for. */
export function printSriovStatus({ policies, nodes, problems }: SriovStatusReport, paint: Paint): string {
  const parts = [
    formatTitledTable(
      "Policies, the weakest first:",
      ["NAME", "PRIORITY", "RESOURCE", "NODES"],
      policies.map(({ name, priority, resource, nodes: count }) => [name, String(priority), resource, String(count)]),
    ),
    formatTitledTable(
      "Nodes:",
      ["NAME", "SYNC", "VFS ASKED", "VFS THERE", "NOTE"],
      nodes.map(({ name, sync, vfsAsked, vfsThere, note }) => [
        name,
        sync === "" ? "-" : sync,
        String(vfsAsked),
        String(vfsThere),
        note === "" ? "-" : note,
      ]),
    ),
    printProblems(problems, paint),
  ].filter((part) => part !== "");
  return parts.length === 0 ? "There are no policies, and no nodes that the config selects.\n" : parts.join("\n");
}

export function printSriovConfirm({ confirmed }: { readonly confirmed: readonly string[] }): string {
  if (confirmed.length === 0) return "No node waits for a confirmation.\n";
  return `Confirmed: ${confirmed.join(", ")}. The policies take effect within moments where Keelson runs.\n`;
}

function printProblems(problems: readonly SriovProblem[], paint: Paint): string {
  return formatTitledTable(
    paint.changed("Problems:"),
    ["OBJECT", "WHY"],
    problems.map(({ object, message }) => [object, message]),
  );
}
