import type { Clock } from "../../async/index.ts";
import type { EngineState } from "../../converge/index.ts";
import { isKeelsonError, type KeelsonError } from "../../errors/index.ts";
import { importRevisions } from "../../history/index.ts";
import type { KubeClient } from "../../kube/index.ts";
import type { ChangeLog } from "../../log/index.ts";
import { NOTHING_SAID, parseControl } from "./control/control.ts";
import { InstanceGuard } from "./guard.ts";
import { KUBE_SYSTEM, type SetNames, SYSTEM_NAMESPACE } from "./identity.ts";
import { type OwnConfigMap, readOwn, writeOwn } from "./own-config-map.ts";
import { decodeState, type SavedState, STATE_KEY } from "./status/state.ts";

/** What moving in works with. */
export interface MovePorts {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly changeLog: ChangeLog;
  readonly names: SetNames;
  readonly instance: string;
}

/** On the status ConfigMap: what stood in kube-system was looked at, and never is again. */
const IMPORTED = "keelson.dev/imported";

/**
 * Takes over, once, what an older release kept in kube-system, where others may write: so holds may only keep deletes off, which
 * is what this answers; revisions are history; what people had said there is not obeyed. While the older release still acts, this
 * waits.
 */
export async function moveIn(ports: MovePorts, signal: AbortSignal): Promise<EngineState | undefined> {
  const { client, clock, names } = ports;
  const own = await readOwn(client, names.statusConfigMap, signal);
  if (own?.annotations[IMPORTED] !== undefined) return undefined;
  const held = await takeOver(ports, signal);
  const annotations = { [IMPORTED]: new Date(clock.now()).toISOString() };
  await writeOwn(client, names.statusConfigMap, { annotations, manager: `${names.manager}-status`, signal });
  return held;
}

async function takeOver(ports: MovePorts, signal: AbortSignal): Promise<EngineState | undefined> {
  const { client, changeLog, names } = ports;
  const former = formerNames(names);
  const allowed = <T>(what: string, work: Promise<T>): Promise<T | undefined> =>
    work.catch((error: unknown) => {
      if (!isKeelsonError(error, "Forbidden")) throw error;
      const message = "{what} of an older release are not taken over from kube-system: {error}";
      changeLog.report({ key: `import ${what}`, level: "warn", message, fields: { what, error: error.message } });
      return undefined;
    });
  const stored = await allowed("holds", readOwn(client, former.statusConfigMap, signal));
  if (stored === undefined) return undefined;
  await allowed("questions", untilGone({ ...ports, names: former }, signal));
  sayIgnored(await allowed("words", readOwn(client, former.controlConfigMap, signal)), changeLog);
  const revisions = { set: names.set, from: KUBE_SYSTEM, to: SYSTEM_NAMESPACE };
  await allowed("revisions", importRevisions(client, revisions, signal));
  return holdsOf(stored);
}

/** The state of a set as a single pass finds it: its own, or before the first one the holds of an older release. */
export async function stateOf(
  { client, names }: Pick<MovePorts, "client" | "names">,
  own: OwnConfigMap | undefined,
  signal: AbortSignal,
): Promise<SavedState | undefined> {
  const text = own?.data[STATE_KEY];
  if (text !== undefined) return decodeState(text);
  const former = readOwn(client, formerNames(names).statusConfigMap, signal);
  return holdsOf(
    await former.catch((error: unknown) => {
      if (isKeelsonError(error, "Forbidden")) return undefined;
      throw error;
    }),
  );
}

/** The same names, where an older release has them. */
function formerNames(names: SetNames): SetNames {
  const { statusConfigMap, controlConfigMap } = names;
  return {
    ...names,
    statusConfigMap: `${KUBE_SYSTEM}/${statusConfigMap}`,
    controlConfigMap: `${KUBE_SYSTEM}/${controlConfigMap}`,
  };
}

/** Resolves when no older release answers any more. */
function untilGone(ports: MovePorts, signal: AbortSignal): Promise<void> {
  const message = "an older release of Keelson still acts on this set: this one waits until it is stopped ({error})";
  const onRefused = ({ message: error }: KeelsonError): void =>
    void ports.changeLog.report({ key: "older", level: "warn", message, fields: { error } });
  return new InstanceGuard(ports).untilFree(onRefused, signal);
}

/** What may only keep deletes off: no document counts as known to hide nothing, and nothing as confirmed. */
function holdsOf(stored: OwnConfigMap | undefined): EngineState | undefined {
  const state = decodeState(stored?.data[STATE_KEY]);
  if (state === undefined) return undefined;
  const missing = state.missing.missing.map((each) => ({ ...each, knownBroken: [] }));
  return { kinds: state.kinds, confirmed: [], missing: { ...state.missing, broken: [], missing } };
}

function sayIgnored(own: OwnConfigMap | undefined, changeLog: ChangeLog): void {
  const { hold, pauses } = own === undefined ? NOTHING_SAID : parseControl(own);
  if (hold === undefined && pauses.length === 0) return;
  const held = hold === undefined ? [] : [`revision ${hold.revision} was held: keelson rollback ${hold.revision}`];
  const paused = pauses.length === 0 ? [] : [`${pauses.length} pauses: keelson pause`];
  const message = "what was said in kube-system counts no more; say it again where it should: {what}";
  changeLog.report({ key: "ignored", level: "warn", message, fields: { what: [...held, ...paused].join("; ") } });
}
