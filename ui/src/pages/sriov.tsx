import type { JSX } from "preact";
import type {
  SriovNodeStatus,
  SriovPolicyStatus,
  SriovStatusReport,
} from "../../../src/sriov/controllers/policies/index.ts";
import { causeIn } from "../api/loaded.ts";
import { useLoaded } from "../api/use-loaded.ts";
import { count, oneLine, readable } from "../format.ts";
import { IfCurrent } from "../parts/currency.tsx";
import { Empty, Panel, Ready } from "../parts/panel.tsx";
import { Scroller } from "../parts/scroller.tsx";
import { type Appearance, Status } from "../parts/status.tsx";
import { useStore } from "../store.ts";

/** For what the operator does not watch, such as Pods that block a drain. */
const AGAIN_MS = 15_000;
const INVALID: Appearance = { tone: "bad", label: "Invalid" };
const NONE: Appearance = { tone: "warn", label: "None" };
const PROBLEMS: Readonly<Record<NonNullable<SriovNodeStatus["problem"]>, Appearance>> = {
  failed: { tone: "bad", label: "Failed" },
  out_of_sync: { tone: "bad", label: "Out of sync" },
  in_progress: { tone: "busy", label: "In progress" },
  unrequested_vfs: { tone: "warn", label: "Extra VFs" },
  no_nics: { tone: "warn", label: "No NIC" },
};

/** The SR-IOV page: each node's requested and actual VFs, and which nodes are draining or waiting. */
export function SriovPage(): JSX.Element {
  const store = useStore();
  const { state, again } = useLoaded("sriov", () => store.api.sriov(), {
    everyMs: AGAIN_MS,
    version: store.version.value,
  });
  return (
    <div class="page">
      <header class="page-head">
        <h1>SR-IOV</h1>
      </header>
      <Ready state={state} again={again} rows={8}>
        {(value) => <SriovOf status={value} />}
      </Ready>
    </div>
  );
}

/** What the overview shows of SR-IOV: its problems, and the nodes that wait or have failed. Undefined until that is known. */
export function useSriovAttention(): SriovStatusReport["problems"] | undefined {
  const { api, controllers, outage, version } = useStore();
  const runs = controllers.value.includes("sriov");
  const load = async (): Promise<SriovStatusReport | undefined> => (runs ? api.sriov() : undefined);
  const { state } = useLoaded(`sriov ${runs}`, load, runs ? { everyMs: AGAIN_MS, version: version.value } : {});
  if (!runs) return [];
  const cause = causeIn(state);
  if (cause !== undefined && outage.value === undefined) return [{ object: "SR-IOV", message: cause.message }];
  if (state.kind !== "current" || state.value === undefined) return undefined;
  const nodes = state.value.nodes.filter(({ note }) => note !== "");
  return [...state.value.problems, ...nodes.map(({ name, note }) => ({ object: `Node ${name}`, message: note }))];
}

/** One list item for each problem. */
export function SriovProblems({ problems }: Pick<SriovStatusReport, "problems">): JSX.Element {
  return (
    <>
      {problems.map(({ object, message }) => (
        <li key={`${object} ${message}`} class="attention-item tone-warn">
          <Status look={{ tone: "warn", label: "SR-IOV" }} small />
          <span class="row-name">{oneLine(object, 200)}</span>
          <p class="attention-why">{oneLine(message, 600)}</p>
        </li>
      ))}
    </>
  );
}

function SriovOf({ status }: { readonly status: SriovStatusReport }): JSX.Element {
  const { policies, invalidPolicies = [], nodes, problems } = status;
  const inOrder = [...nodes].sort((a, b) => rankOf(a) - rankOf(b) || (a.name < b.name ? -1 : 1));
  return (
    <>
      {problems.length > 0 && (
        <Panel title="Needs attention">
          <ul class="rows">
            <SriovProblems problems={problems} />
          </ul>
        </Panel>
      )}
      <Panel title="Nodes" aside={<span class="muted">{count(nodes.length, "node")}</span>}>
        {nodes.length === 0 ? <Empty title="No node is selected" /> : <Nodes nodes={inOrder} />}
      </Panel>
      <Panel title="Policies" aside={<span class="muted">lowest precedence first</span>}>
        {policies.length + invalidPolicies.length === 0 ? (
          <Empty title="There are no policies" />
        ) : (
          <Policies valid={policies} invalid={invalidPolicies} />
        )}
      </Panel>
    </>
  );
}

/** Failed nodes first, then nodes that are draining or waiting, then finished nodes. */
function rankOf({ sync, note, problem, vfsAsked, vfsThere }: SriovNodeStatus): number {
  if (problem === "failed" || problem === "out_of_sync") return 0;
  return note !== "" || sync !== "Succeeded" || vfsAsked !== vfsThere ? 1 : 2;
}

function lookOf(node: SriovNodeStatus): Appearance {
  if (node.problem !== undefined) return PROBLEMS[node.problem];
  if (node.isDraining === true) return { tone: node.note === "" ? "busy" : "warn", label: "Draining" };
  if (node.note !== "") return { tone: "warn", label: "Waiting" };
  if (rankOf(node) === 2) return { tone: "good", label: "In sync" };
  return { tone: "busy", label: node.sync === "" ? "No status" : "In progress" };
}

function Nodes({ nodes }: { readonly nodes: readonly SriovNodeStatus[] }): JSX.Element {
  return (
    <Scroller>
      <table class="sheet sheet-stacked">
        <thead>
          <tr>
            <th scope="col">Node</th>
            <th scope="col">State</th>
            <th scope="col">VFs present</th>
            <th scope="col">Details</th>
          </tr>
        </thead>
        <tbody>
          {nodes.map((node) => (
            <tr key={node.name}>
              <th scope="row">{oneLine(node.name, 120)}</th>
              <td>
                <Status look={lookOf(node)} small />
              </td>
              <td>
                <IfCurrent>
                  {node.vfsThere.toLocaleString("en")}{" "}
                  <span class="muted">
                    {node.vfsThere > node.vfsAsked ? "to be reduced to" : "of"} {node.vfsAsked.toLocaleString("en")}
                  </span>
                </IfCurrent>
              </td>
              <td class={node.note === "" ? undefined : "sheet-text"}>{oneLine(readable(node.note), 1500)}</td>
            </tr>
          ))}
        </tbody>
      </table>
    </Scroller>
  );
}

function Policies({
  valid,
  invalid,
}: Readonly<Record<"valid" | "invalid", readonly SriovPolicyStatus[]>>): JSX.Element {
  return (
    <Scroller>
      <table class="sheet">
        <thead>
          <tr>
            <th scope="col">Policy</th>
            <th scope="col">Priority</th>
            <th scope="col">Resource</th>
            <th scope="col">Nodes</th>
          </tr>
        </thead>
        <tbody>
          {[...valid, ...invalid].map(({ name, priority, resource, nodes }, at) => (
            <tr key={name}>
              <th scope="row">{oneLine(name, 120)}</th>
              <td>{priority}</td>
              <td>{oneLine(resource, 120)}</td>
              <td>
                {at >= valid.length ? (
                  <Status look={INVALID} small />
                ) : nodes === 0 ? (
                  <Status look={NONE} small />
                ) : (
                  nodes
                )}
              </td>
            </tr>
          ))}
        </tbody>
      </table>
    </Scroller>
  );
}
