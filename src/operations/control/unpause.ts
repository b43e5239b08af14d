import { systemClock } from "../../async/index.ts";
import type { Settings } from "../../config/index.ts";
import type { Pause, PauseTarget } from "../../controllers/addon/index.ts";
import {
  currentTargets,
  describeTarget,
  namesOf,
  pauseReport,
  removePauses,
  targetId,
} from "../../controllers/addon/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import type { ObjectPattern } from "../../history/index.ts";
import { addonsOf, matchesPattern, parseObjectPattern } from "../../history/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import type { HistoryPorts, Request } from "../history/history-ports.ts";
import { controlOf, historyPorts, storeOf } from "../history/history-ports.ts";
import { asServed } from "../served-kind.ts";
import { findAddon, findByAnyName } from "../status/addon-name.ts";
import { readListedName } from "../status/listed-addon.ts";
import { rejectOlderDaemon } from "../status/stored-status.ts";
import { declaredIfReadable, fileOf, noneIfUnreadable } from "./pause-target.ts";
import type { UnpauseReport } from "./reports.ts";

/** Ends the pause of `what`, or all pauses if it is undefined. */
export function unpause(settings: Settings, what: string | undefined, io: OperationIo): Promise<UnpauseReport> {
  const now = systemClock.now();
  return withClient(settings, io, (client) => requestUnpause(historyPorts(settings, client, io), { what, now }));
}

/** Ends one pause early, or all. Rejects with `NotFound` if the named target is not paused. */
async function requestUnpause(
  ports: HistoryPorts,
  request: Pick<Request, "now"> & { readonly what: string | undefined },
): Promise<UnpauseReport> {
  const { client, signal, set } = ports;
  await rejectOlderDaemon(ports);
  const { pauses, invalid } = await controlOf(ports);
  const { what, now } = request;
  const broken = invalid.filter(({ kind }) => kind === "pause");
  const all = [...pauses, ...broken].flatMap(({ target }) => target ?? []);
  const declared = pauses.some(({ objects }) => objects !== undefined) ? await declaredIfReadable(ports) : [];
  const renamed = new Map(pauses.map((pause) => [pause.target, currentTargets(pause, declared)]));
  const namesOfTarget = (target: PauseTarget): readonly PauseTarget[] => [target, ...(renamed.get(target) ?? [])];
  const paused = all.map((target) =>
    namesOfTarget(target).flatMap((each) => (each.kind === "object" ? [] : targetId(each))),
  );
  const name = what === undefined ? undefined : await findPaused(ports, await fileOf(ports, what), paused);
  const named = what === undefined || name !== undefined ? undefined : parseObjectPattern(what);
  const pattern = named === undefined ? undefined : await asServed(client, named, signal);
  const meant = all.filter((target) => namesOfTarget(target).some((each) => isMeant(each, { name, pattern })));
  const isUnmatched = what !== undefined && meant.length === 0;
  const former = isUnmatched ? await findFormer(ports, what, pauses).catch(noneIfUnreadable) : [];
  const targets = what === undefined ? undefined : [...meant, ...former];
  if (targets?.length === 0) {
    const others = pauses.flatMap(({ target, until }) => (until > now ? (renamed.get(target) ?? []) : []));
    const hint = others.length === 0 ? "" : `; paused: ${others.map(describeTarget).join(", ")}`;
    throw new KeelsonError("NotFound", `unpause ${what}: it is not paused${hint}`, { disposition: "user" });
  }
  await removePauses(client, namesOf(set), { targets, signal });
  const ended = pauses.filter(({ target }) => targets?.includes(target) ?? true);
  const removed = broken.filter(({ target }) => targets?.some((each) => each === target) ?? true).map(({ key }) => key);
  return { ended: ended.filter(({ until }) => until > now).map(pauseReport), ...(removed.length > 0 && { removed }) };
}

/** `paused` has the names of each pause. */
async function findPaused(
  ports: HistoryPorts,
  text: string,
  paused: readonly (readonly string[])[],
): Promise<string | undefined> {
  return findByAnyName(text, paused) ?? findByAnyName(await readListedName(ports, text), paused);
}

/**
 * Finds the pauses that have covered an add-on which the newest revision lacks. It was renamed during its pause, and then
 * removed or rolled back.
 */
async function findFormer(
  ports: HistoryPorts,
  text: string,
  pauses: readonly Pause[],
): Promise<readonly PauseTarget[]> {
  const store = storeOf(ports);
  for (const { revision, time } of (await store.list(ports.signal)).toReversed()) {
    const begun = pauses.filter(({ at }) => at <= Date.parse(time));
    if (begun.length === 0) break;
    const name = findAddon(text, [...addonsOf(await store.members(revision, ports.signal))]);
    if (name === undefined) continue;
    const { contents } = await store.load(revision, ports.signal);
    return begun.flatMap((pause) =>
      currentTargets(pause, contents).some((each) => targetId(each) === name) ? pause.target : [],
    );
  }
  return [];
}

function isMeant(
  target: PauseTarget,
  what: { readonly name: string | undefined; readonly pattern: ObjectPattern | undefined },
): boolean {
  if (target.kind !== "object") return targetId(target) === what.name;
  return what.pattern !== undefined && matchesPattern(target.ref, what.pattern);
}
