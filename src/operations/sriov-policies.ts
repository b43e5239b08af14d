import type { Settings } from "../config/index.ts";
import {
  confirmNodes,
  type PolicySurvey,
  planReport,
  type SriovPlanReport,
  type SriovStatusReport,
  statusReport,
  surveyPolicies,
} from "../controllers/sriov/policies/index.ts";
import type { KubeClient } from "../kube/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { withClient } from "../setup/index.ts";

/** Where the original operator's chart puts itself. */
const NAMESPACE = "sriov-network-operator";

/** The SR-IOV operator's namespace, for commands. */
export function sriovNamespace({ kubectl }: Settings, { environment }: OperationIo): string {
  return kubectl.namespace ?? (environment.NAMESPACE || NAMESPACE);
}

/** What the policies would change on nodes now. */
export function sriovPlan(settings: Settings, io: OperationIo): Promise<SriovPlanReport> {
  return withSurvey(settings, io, async (survey) => planReport(survey));
}

export function sriovStatus(settings: Settings, io: OperationIo): Promise<SriovStatusReport> {
  return withSurvey(settings, io, async (survey) => statusReport(survey));
}

/** Lets the policies change what another program told these nodes; answers their names. */
export function sriovConfirm(
  settings: Settings,
  nodes: readonly string[],
  io: OperationIo,
): Promise<readonly string[]> {
  const { signal } = io;
  return withSurvey(settings, io, (survey, client) => confirmNodes(client, survey, { nodes, signal }));
}

function withSurvey<T>(
  settings: Settings,
  io: OperationIo,
  work: (survey: PolicySurvey, client: KubeClient) => Promise<T>,
): Promise<T> {
  return withClient(settings, io, async (client) =>
    work(await surveyPolicies(client, sriovNamespace(settings, io), { signal: io.signal }), client),
  );
}
