import { withTimeout } from "../../../base/async/index.ts";
import { KeelsonError } from "../../../base/errors/index.ts";
import { isAllowed } from "../../../kubernetes/client/index.ts";
import { parseRefKey, textOf } from "../../../kubernetes/object/index.ts";
import { podCounts } from "../../../kubernetes/readiness/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import type { TrialOutlook } from "../../decide/index.ts";
import { isHeldBack } from "../../situation/staged-manifests.ts";
import type { HealthPorts } from "./ports.ts";
import { workloadResource } from "./workload-pods.ts";

/** What a trial needs in its DaemonSet's namespace, and in the cluster. `keelson rbac` grants the same. */
export const TRIAL_PERMISSIONS = [
  { group: "", resource: "pods", verbs: ["list", "create", "delete"], isClusterWide: false },
  { group: "apps", resource: "controllerrevisions", verbs: ["list"], isClusterWide: false },
  { group: "", resource: "nodes", verbs: ["list"], isClusterWide: true },
] as const;

const WITHIN_MS = 10_000;
const ASKS_AGAIN_MS = 5_000;
/** An upgrade's hooks may take long, and its decision needs the answer again afterwards. */
const VALID_MS = 30_000;

/**
 * Finds out, before an upgrade writes anything, whether Keelson has the permissions for its trial. For a DaemonSet that the state
 * does not have, it finds out whether a trial was running when the state was lost.
 */
export class TrialAccess {
  readonly #ports: Pick<HealthPorts, "clock" | "onChange">;
  /** By namespace, or by the key of a DaemonSet. `at` is a monotonic time. */
  readonly #answers: Map<string, { readonly at: number; readonly outlook: TrialOutlook }> = new Map();
  #asked: Map<string, (term: Term) => Promise<TrialOutlook>> = new Map();

  constructor(ports: Pick<HealthPorts, "clock" | "onChange">) {
    this.#ports = ports;
  }

  /** Whether a decision has asked since the last {@link update}, or has yet to see its answer. */
  get isDue(): boolean {
    return this.#asked.size > 0 || [...this.#answers.values()].some(({ at }) => this.#ageOf(at) < ASKS_AGAIN_MS / 2);
  }

  /** The last answer for a DaemonSet's namespace. The next {@link update} renews it. */
  outlookOf(key: string): TrialOutlook {
    const { namespace } = parseRefKey(key);
    return this.#answerTo(namespace, (term) => review(term, namespace));
  }

  /** Like {@link outlookOf}, for a DaemonSet that the state does not have. `needless` unless it is in the middle of a trial. */
  outlookOfForgotten(key: string): TrialOutlook {
    const outlook = this.#answerTo(key, (term) => inspect(term, key));
    return outlook.kind === "possible" ? this.outlookOf(key) : outlook;
  }

  #answerTo(id: string, ask: (term: Term) => Promise<TrialOutlook>): TrialOutlook {
    const known = this.#answers.get(id);
    this.#asked.set(id, ask);
    const isValid = known !== undefined && (known.outlook.kind === "impossible" || this.#ageOf(known.at) < VALID_MS);
    return isValid ? known.outlook : { kind: "unknown" };
  }

  async update(term: Term): Promise<void> {
    const asked = this.#asked;
    this.#asked = new Map();
    for (const [id, ask] of asked) {
      if (this.#ageOf(this.#answers.get(id)?.at ?? -Infinity) < ASKS_AGAIN_MS) continue;
      const outlook = await ask(term);
      this.#answers.set(id, { at: this.#ports.clock.monotonic(), outlook });
      this.#ports.onChange();
    }
  }

  #ageOf(time: number): number {
    return this.#ports.clock.monotonic() - time;
  }
}

/** The status may be behind, so the strategy alone counts until the controller has seen it. */
async function inspect({ client, signal }: Term, key: string): Promise<TrialOutlook> {
  const ref = parseRefKey(key);
  const resource = workloadResource(ref);
  try {
    const live = resource && (await client.get(resource, ref, { signal: withTimeout(signal, WITHIN_MS), once: true }));
    const counts = live && podCounts(live);
    const isOnDelete = textOf(live, "spec", "updateStrategy", "type") === "OnDelete";
    return { kind: (counts === undefined ? isOnDelete : isHeldBack(counts)) ? "possible" : "needless" };
  } catch (error) {
    if (!(error instanceof KeelsonError) || signal.aborted) throw error;
    // Without the permission to read it, Keelson cannot apply it either, and the apply names what it lacks.
    return ["NotFound", "Forbidden"].includes(error.code)
      ? { kind: "needless" }
      : { kind: "impossible", why: `Keelson cannot read it: ${error.message}` };
  }
}

async function review({ client, signal }: Term, within: string): Promise<TrialOutlook> {
  const missing: string[] = [];
  try {
    for (const { group, resource, verbs, isClusterWide } of TRIAL_PERMISSIONS)
      for (const verb of verbs) {
        const attributes = { group, resource, verb, namespace: isClusterWide ? "" : within };
        if (!(await isAllowed(client, attributes, withTimeout(signal, WITHIN_MS))))
          missing.push(`${verb} ${resource}${group && `.${group}`}${isClusterWide ? "" : ` in ${within}`}`);
      }
  } catch (error) {
    if (!(error instanceof KeelsonError) || signal.aborted) throw error;
    return { kind: "impossible", why: `Keelson cannot review its permissions: ${error.message}` };
  }
  return missing.length === 0
    ? { kind: "possible" }
    : { kind: "impossible", why: `Keelson may not ${missing.join(", ")}: apply the output of keelson rbac` };
}
