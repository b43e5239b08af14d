import type { KubeClient } from "../../kubernetes/client/index.ts";
import type { ObjectRef } from "../../kubernetes/object/index.ts";
import { whyUnready } from "../../kubernetes/readiness/index.ts";
import { ifAllowed } from "../health/readers/unready-cause.ts";
import { eventsAbout, workloadResource } from "../health/readers/workload-pods.ts";

/** Why an unready workload's controller cannot create Pods, whatever the state of its other Pods. */
export async function readPodRefusal(
  client: KubeClient,
  ref: ObjectRef,
  signal: AbortSignal,
): Promise<string | undefined> {
  const resource = workloadResource(ref);
  const workload = resource && (await ifAllowed(client.get(resource, ref, { signal, once: true })));
  return workload && whyUnready({ workload, events: await ifAllowed(eventsAbout(client, workload, signal)) });
}
