import { describe, expect, it } from "vitest";
import type { Definition } from "./definition.ts";
import type { Network } from "./network.ts";
import { definition, network } from "./network-samples.case.ts";
import { type NetworkStep, type PlanOptions, planNetworks } from "./plan.ts";

const OPTIONS: PlanOptions = {
  render: () => ({ kind: "rendered", resourceName: "p/r", config: "as rendered" }),
  isReady: (namespace) => namespace !== "late",
};

function describeStep(step: NetworkStep): string {
  if (step.kind === "delete" || step.kind === "adopt") return `${step.kind} in ${step.definition.namespace}`;
  if (step.kind === "correct") return `${step.keeps ? "correct" : "replace"} in ${step.definition.namespace}`;
  return `${step.kind} ${step.network.resource.kind} in ${step.network.target}`;
}

interface Case {
  readonly name: string;
  readonly networks: readonly Network[];
  readonly definitions?: readonly Definition[];
  readonly options?: Partial<PlanOptions>;
  readonly steps: readonly string[];
  readonly complaints?: readonly string[];
}

const INVALID: Partial<PlanOptions> = { render: () => ({ kind: "invalid", fault: "no JSON" }) };
const POST_16: Partial<PlanOptions> = {
  render: (owner) => ({ kind: "rendered", resourceName: "p/r", config: "as rendered", owner }),
};
const OF_ORIGINAL: Partial<Definition> = {
  claim: "upstream",
  inheritedAt: "2030-01-01T00:00:00Z",
  config: "asrendered",
};

describe("planNetworks", () => {
  it.each<Case>([
    {
      name: "makes the definition of a new network, and notes where",
      networks: [network({ to: "a", isHeld: false })],
      steps: ["hold SriovNetwork in a", "create SriovNetwork in a", "note SriovNetwork in a"],
    },
    {
      name: "leaves what is as it should be",
      networks: [network({ to: "a", last: "a" })],
      definitions: [definition("a")],
      steps: [],
    },
    {
      name: "recreates a deleted definition",
      networks: [network({ to: "a", last: "a" })],
      steps: ["create SriovNetwork in a"],
    },
    {
      name: "puts an edited one right, and leaves what others have added",
      networks: [network({ to: "a", last: "a" })],
      definitions: [definition("a", { config: "{}" })],
      steps: ["correct in a"],
    },
    {
      name: "takes over one of others as a whole",
      networks: [network({ to: "a" })],
      definitions: [definition("a", { config: "{}", claim: "other" })],
      steps: ["replace in a"],
    },
    {
      name: "waits for a namespace",
      networks: [network({ to: "late" })],
      steps: [],
      complaints: ["NamespaceMissing"],
    },
    {
      name: "keeps the old one while the new namespace does not exist",
      networks: [network({ to: "late", last: "a" })],
      definitions: [definition("a")],
      steps: [],
      complaints: ["NamespaceMissing"],
    },
    {
      name: "deletes the old one after a restart in the middle of a move",
      networks: [network({ to: "b", last: "a" })],
      definitions: [definition("a"), definition("b")],
      steps: ["delete in a", "note SriovNetwork in b"],
    },
    {
      name: "moves although the old one is gone already",
      networks: [network({ to: "b", last: "a" })],
      steps: ["create SriovNetwork in b", "note SriovNetwork in b"],
    },
    {
      name: "finds one that it had taken over, after its network has moved",
      networks: [network({ to: "b" })],
      definitions: [definition("a"), definition("c", { claim: "other" })],
      steps: ["create SriovNetwork in b", "delete in a", "note SriovNetwork in b"],
    },
    {
      name: "deletes both of a network that moved and was deleted while nobody looked",
      networks: [network({ to: "b", last: "a", isDeleting: true })],
      definitions: [definition("a", OF_ORIGINAL), definition("b", OF_ORIGINAL), definition("c", OF_ORIGINAL)],
      steps: ["delete in a", "delete in b", "release SriovNetwork in b"],
    },
    {
      name: "leaves a deleted network alone that others hold",
      networks: [network({ to: "a", isDeleting: true, isHeld: false })],
      definitions: [definition("a", OF_ORIGINAL)],
      steps: [],
    },
    {
      name: "leaves a network's old definition while its text is broken",
      networks: [network({ to: "b", last: "a" })],
      definitions: [definition("a")],
      options: INVALID,
      steps: [],
      complaints: ["InvalidNetwork"],
    },
    {
      name: "lets the one keep a name whose definition it is (#897)",
      networks: [
        network({ to: "a", created: "2029-01-01T00:00:00Z" }),
        network({ kind: "OVSNetwork", to: "a", last: "a" }),
      ],
      definitions: [definition("a")],
      steps: [],
      complaints: ["NameTaken"],
    },
    {
      name: "gives a free name to the older one",
      networks: [network({ to: "a" }), network({ kind: "OVSNetwork", to: "a", created: "2029-01-01T00:00:00Z" })],
      steps: ["create OVSNetwork in a", "note OVSNetwork in a"],
      complaints: ["NameTaken"],
    },
    {
      name: "hands a name on when its network goes",
      networks: [network({ to: "a", last: "a", isDeleting: true }), network({ kind: "OVSNetwork", to: "a" })],
      definitions: [definition("a", { config: "of the other" })],
      steps: ["correct in a", "release SriovNetwork in a"],
    },
    {
      name: "lets two of one name live in two namespaces",
      networks: [network({ to: "a", last: "a" }), network({ kind: "SriovIBNetwork", to: "b", last: "b" })],
      definitions: [definition("a"), definition("b")],
      steps: [],
    },
    {
      name: "adopts upstream's text that lacks blanks as it is",
      networks: [network({ to: "a", last: "a" })],
      definitions: [definition("a", OF_ORIGINAL)],
      steps: ["adopt in a"],
    },
    {
      name: "brings the blanks back when the network is edited",
      networks: [{ ...network({ to: "a", last: "a" }), editedAt: "2030-01-02T00:00:00Z" }],
      definitions: [definition("a", { ...OF_ORIGINAL, claim: "ours" })],
      steps: ["correct in a"],
    },
    {
      name: "holds a move that would delete upstream's definition",
      networks: [network({ to: "b", last: "a" })],
      definitions: [definition("a", OF_ORIGINAL)],
      steps: [],
      complaints: ["AwaitsConfirmation"],
    },
    {
      name: "keeps the definition of a network that moves to a name that is taken",
      networks: [network({ to: "b", last: "a" }), network({ kind: "OVSNetwork", to: "b", last: "b" })],
      definitions: [definition("a"), definition("b")],
      steps: [],
      complaints: ["NameTaken"],
    },
    {
      name: "keeps the definition of a network elsewhere when the opt-in is removed",
      networks: [],
      definitions: [definition("a", { owner: "SriovNetwork.sriovnetwork.openshift.io/a/net" })],
      options: { onlyNamespace: "operator" },
      steps: [],
    },
    {
      name: "leaves a definition that names a network of another operator",
      networks: [network({ to: "a" })],
      definitions: [definition("a", { claim: "other", owner: "SriovNetwork.sriovnetwork.openshift.io/other/net" })],
      steps: [],
      complaints: ["NameTaken"],
    },
    {
      name: "adopts a definition of upstream after 1.6 without a change",
      networks: [network({ to: "a", last: "a" })],
      definitions: [
        definition("a", { claim: "upstream", owner: "SriovNetwork.sriovnetwork.openshift.io/operator/net" }),
      ],
      options: POST_16,
      steps: ["adopt in a"],
    },
    {
      name: "names the network on its own definition after the opt-in",
      networks: [network({ to: "a", last: "a" })],
      definitions: [definition("a")],
      options: POST_16,
      steps: ["correct in a"],
    },
    {
      name: "deletes only its own definition if there is no network of that name",
      networks: [],
      definitions: [definition("a"), definition("b", OF_ORIGINAL), definition("c", { claim: "other" })],
      steps: ["delete in a"],
    },
  ])("$name", ({ networks, definitions = [], options, steps, complaints = [] }) => {
    const plan = planNetworks({ networks, definitions }, { ...OPTIONS, ...options });

    expect(plan.steps.map(describeStep)).toEqual(steps);
    expect(plan.complaints.map(({ reason }) => reason)).toEqual(complaints);
  });
});
