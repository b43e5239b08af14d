// Keeps a daemon or `keelson apply` of an earlier release from changing add-ons once the state has been converted.
//
// Those releases know no format number, so the fence is two entries of the control ConfigMap that they obey. An invalid pin
// stops their edits, renders and deletions. A suspension with a revision that does not exist also stops their drift repair,
// which would apply an outdated revision.
import * as v from "valibot";
import type { KubeClient } from "../../../kube/index.ts";
import { CONTROL_KEYS } from "../state/control.ts";
import type { SetNames } from "../state/identity.ts";
import { createOwn, type OwnConfigMap, readOwn, writeOwn } from "../state/own-config-map.ts";

const PIN_KEY = `${CONTROL_KEYS.pin}upgrade-this-node.json`;
const REASON = "a later release of Keelson manages this set: upgrade this node";
const MISSING_REVISION = 999_999_999;

/** `replaces` is the text of a real suspension that the fence has taken the place of. */
const SUSPENSION = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({ revision: v.literal(MISSING_REVISION), replaces: v.optional(v.string()) }),
);

type Entries = OwnConfigMap["data"];

/** The entries that the fence lacks. An earlier release's `keelson resume` removes both. */
function missingIn(data: Entries): Entries {
  const replaces = data[CONTROL_KEYS.suspended];
  const suspension = JSON.stringify({ revision: MISSING_REVISION, by: "Keelson", reason: REASON, replaces });
  return {
    ...(data[PIN_KEY] !== REASON && { [PIN_KEY]: REASON }),
    ...(!v.safeParse(SUSPENSION, replaces).success && { [CONTROL_KEYS.suspended]: suspension }),
  };
}

/**
 * Writes the fence, unless it is complete. Returns whether it wrote anything.
 *
 * @throws KeelsonError Conflict if the control ConfigMap has changed meanwhile, Forbidden without `patch` on it
 */
export async function fence(client: KubeClient, names: SetNames, signal: AbortSignal): Promise<boolean> {
  const write = { manager: `${names.manager}-rollback`, signal };
  const own = await readOwn(client, names.controlConfigMap, signal);
  const data = missingIn(own?.data ?? {});
  if (Object.keys(data).length === 0) return false;
  if (own === undefined) await createOwn(client, names.controlConfigMap, { ...write, data });
  else await writeOwn(client, names.controlConfigMap, { ...write, data, resourceVersion: own.resourceVersion ?? "" });
  return true;
}

/** The control ConfigMap as it was before the fence. */
export function withoutFence(own: OwnConfigMap): OwnConfigMap {
  const { [PIN_KEY]: _, [CONTROL_KEYS.suspended]: suspension, ...rest } = own.data;
  const fenced = v.safeParse(SUSPENSION, suspension);
  const real = fenced.success ? fenced.output.replaces : suspension;
  return { ...own, data: real === undefined ? rest : { ...rest, [CONTROL_KEYS.suspended]: real } };
}
