// What all Pods of network tests have in common.
import { isKeelsonError } from "../../../base/errors/index.ts";

/** Its value names one run of a test. */
export const TEST_ANNOTATION = "keelson.dev/network-test";
const MAX_MESSAGE = 300;

/** The spec of a Pod with one container. It meets the Pod Security level `restricted`, and has no token. */
export function testPodSpec(node: string, container: object, memory: string): object {
  return {
    nodeName: node,
    restartPolicy: "Never",
    tolerations: [{ operator: "Exists" }],
    // Without a grace period, a broken network plugin cannot delay the deletion.
    terminationGracePeriodSeconds: 0,
    activeDeadlineSeconds: 600,
    automountServiceAccountToken: false,
    enableServiceLinks: false,
    securityContext: { runAsNonRoot: true, runAsUser: 65534, seccompProfile: { type: "RuntimeDefault" } },
    containers: [
      {
        name: "test",
        // With a limit of its request, a Node.js would need half a minute to start.
        resources: { requests: { cpu: "10m", memory }, limits: { cpu: "1", memory } },
        securityContext: {
          allowPrivilegeEscalation: false,
          readOnlyRootFilesystem: true,
          capabilities: { drop: ["ALL"] },
        },
        ...container,
      },
    ],
  };
}

/** Why the API server has refused to create an object. Throws any other error, because a repetition may succeed. */
export function rejectionOf(error: unknown): string {
  const status = isKeelsonError(error) ? error.httpStatus : undefined;
  if (!isKeelsonError(error) || status === undefined || [409, 429, 503, 504].includes(status)) throw error;
  return shortMessage(error.message);
}

export function shortMessage(message: unknown): string {
  return String(message).slice(0, MAX_MESSAGE);
}

/** A `catch` handler for the deletion of an object that may be gone, or may have been replaced. */
export function unlessGone(error: unknown): void {
  if (!isKeelsonError(error, "NotFound", "Conflict")) throw error;
}
