import type { ApiRequest, Live } from "../api-client.ts";
import { type LoadObject, NAMESPACE, settingOf } from "../load.ts";
import type { Session } from "./session.ts";

const ELSE = "someone else's";

/**
 * Measures the baseline for drift repair: the benchmark itself watches for an edit, and reverts it with an immediate apply.
 * Returns the milliseconds from the edit's response until the watch reports the restored object. `object` must be an
 * EnsureExists ConfigMap. The daemon ignores edits in that mode, so only the benchmark reverts the edit.
 */
export async function measureFloor({ fixture, view }: Session, object: LoadObject): Promise<number | undefined> {
  const desired = settingOf(object);
  const drifted = view.untilChanged({ object, isRestored: (live) => settingIn(live) === ELSE });
  const { answeredAt } = await fixture.client.send(edit(object));
  if ((await drifted) === undefined) return undefined;
  const restored = view.untilChanged({ object, isRestored: (live) => settingIn(live) === desired });
  await fixture.client.send(apply(object));
  const seenAt = await restored;
  return seenAt === undefined ? undefined : Math.max(0, seenAt - answeredAt);
}

function edit({ collection, name }: LoadObject): ApiRequest {
  return {
    method: "PATCH",
    path: `${collection}/${name}`,
    body: { data: { setting: ELSE } },
    contentType: "application/merge-patch+json",
  };
}

function apply(object: LoadObject): ApiRequest {
  const { collection, name, kind } = object;
  return {
    method: "PATCH",
    path: `${collection}/${name}?fieldManager=floor&force=true`,
    body: {
      apiVersion: "v1",
      kind,
      metadata: { name, namespace: NAMESPACE },
      data: { setting: settingOf(object) },
    },
    contentType: "application/apply-patch+yaml",
  };
}

function settingIn({ data }: Live): unknown {
  return (data as Readonly<Record<string, unknown>> | undefined)?.setting;
}
