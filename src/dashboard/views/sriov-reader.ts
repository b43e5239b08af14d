import type { Clock } from "../../async/index.ts";
import type { KubeClient } from "../../kube/index.ts";
import {
  type SriovStatusReport,
  statusReport,
  surveyPolicies,
  surveyWorkloads,
} from "../../sriov/controllers/policies/index.ts";

/** The cluster is queried at most once in this interval, however many pages are open. */
const FRESH_MS = 10_000;
const WITHIN_MS = 15_000;

interface SriovOperator {
  readonly namespace: string;
  readonly isPost16: boolean | undefined;
}

/** Provides the report of `keelson sriov status` to the UI. Queries the cluster only on request. */
export class SriovReader {
  readonly #client: KubeClient;
  readonly #operator: SriovOperator;
  readonly #clock: Clock;
  #last: { readonly at: number; readonly report: Promise<SriovStatusReport> } | undefined;

  constructor(client: KubeClient, operator: SriovOperator, clock: Clock) {
    this.#client = client;
    this.#operator = operator;
    this.#clock = clock;
  }

  /** Rejects with `NotFound` if there is no SriovOperatorConfig. */
  status(): Promise<SriovStatusReport> {
    const now = this.#clock.monotonic();
    if (this.#last !== undefined && now - this.#last.at < FRESH_MS) return this.#last.report;
    // Use a separate timeout instead of the HTTP request's abort signal, because other requests may share this result.
    const signal = AbortSignal.timeout(WITHIN_MS);
    const { namespace, isPost16 } = this.#operator;
    const report = surveyPolicies(this.#client, namespace, { signal, isPost16 }).then(async (survey) =>
      statusReport(survey, await surveyWorkloads(this.#client, survey, { signal })),
    );
    this.#last = { at: now, report };
    return report;
  }
}
