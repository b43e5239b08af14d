import { resolve } from "node:path";
import type { Clock } from "../async/index.ts";
import {
  type AddonSet,
  applyAdmissionControls,
  buildSet,
  ChangeMemory,
  CONFIG_MAPS,
  changeEntry,
  confirmedDigest,
  describeRollback,
  type Entry,
  type Hold,
  heldDigest,
  heldReport,
  holdReport,
  KUBE_SYSTEM,
  NOTHING_SAID,
  namesOf,
  type Pause,
  type ProblemReport,
  parseControl,
  pausedUntil,
  pauseReport,
  problemReports,
  readOwn,
  type SetNames,
  type SetOptions,
  STATUS_KEY,
  StatusWriter,
  savedState,
  stateOf,
  statusReport,
} from "../controllers/addon/index.ts";
import type { Change, DesiredSet, Engine, EngineListener, EngineOptions, Plan } from "../converge/index.ts";
import { isKeelsonError, KeelsonError } from "../errors/index.ts";
import type { Journal, RevisionStore } from "../history/index.ts";
import type { KubeClient } from "../kube/index.ts";
import type { LeaderElector } from "../leader-election/index.ts";
import { ChangeLog, type Logger } from "../log/index.ts";
import type { ManifestSnapshot } from "../manifest/index.ts";
import type { Source } from "../source/index.ts";
import { admitPlanned, type BoundPlan, desiredDigest, stalePlan, whatMoved } from "./bound-plan.ts";
import { type HeldRevision, PassDirectory } from "./pass-directory.ts";
import { applyReport, omittedReport, planReport } from "./pass-report.ts";
import type { ApplyReport, PlanReport } from "./reports.ts";
import { requireLead } from "./require-lead.ts";

/** What a single pass is handed. */
export interface PassPorts {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  readonly source: Pick<Source, "load" | "look">;
  readonly admission: Pick<Source, "load">;
  /** Says whether this host leads; undefined: act always. */
  readonly elector: LeaderElector | undefined;
  /** Without it nothing is put down. */
  readonly journal?: Pick<Journal, "append" | "flush" | "state">;
}

/** How it works. */
export interface PassOptions extends SetOptions {
  /** Act without being the leader, and beside a live instance. */
  readonly isForced: boolean;
}

/** How long objects that wait for something in the same directory (a CRD to be served) are waited for. */
const DEPENDENCIES_WITHIN_MS = 30_000;
const LOOK_EVERY_MS = 50;
/** How long a directory that keeps changing is waited for before a pass leaves what has gone from it to the next one. */
const QUIET_WITHIN_MS = 10_000;

/** Everything that one pass knows once it has looked. */
export interface Looked extends AddonSet {
  readonly names: SetNames;
  readonly directory: PassDirectory;
  readonly stored: Awaited<ReturnType<typeof readOwn>>;
  readonly changes: Change[];
  /** The revision that is held, which counts instead of the directory. */
  readonly hold: Hold | undefined;
  readonly pauses: readonly Pause[];
}

/** What one pass would do. Writes nothing. */
export async function planPass(ports: PassPorts, options: PassOptions, signal: AbortSignal): Promise<PlanReport> {
  return reportPlan(await look(ports, options, signal), { client: ports.client, options, signal });
}

async function reportPlan(
  { engine, directory, identity, hold, applySet }: Looked,
  {
    client,
    options,
    signal,
  }: { readonly client: KubeClient; readonly options: PassOptions; readonly signal: AbortSignal },
): Promise<PlanReport> {
  const plan = engine.plan();
  const planned = await planReport({
    client,
    plan,
    desired: engine.desired,
    problems: problemReports(directory.snapshot, engine.status(plan), applySet?.problem),
    omitted: omittedReport(directory.addons),
    identity,
    root: directory.snapshot.root,
    signal,
  });
  const cluster = await clusterUid(client, signal);
  return {
    version: 1,
    set: options.set,
    path: resolve(options.path),
    ...(cluster === undefined ? {} : { cluster }),
    desired: desiredDigest(engine.desired),
    ...planned,
    ...(hold === undefined ? {} : { hold: holdReport(hold) }),
  };
}

/** What tells one cluster from another: the uid of the Namespace that each has from its first start. */
async function clusterUid(client: KubeClient, signal: AbortSignal): Promise<string | undefined> {
  const namespaces = { ...CONFIG_MAPS, kind: "Namespace", resource: "namespaces", namespaced: false };
  const target = { namespace: "", name: KUBE_SYSTEM };
  try {
    return (await client.get(namespaces, target, { metadataOnly: true, signal })).metadata.uid;
  } catch (error) {
    if (isKeelsonError(error, "NotFound", "Forbidden")) return undefined;
    throw error;
  }
}

/**
 * One pass, as the daemon would make it: leadership and holds are respected, the admission controls go first.
 *
 * @throws KeelsonError `NotLeader` or `AnotherInstance`, with nothing written
 */
export async function applyPass(ports: PassPorts, options: PassOptions, signal: AbortSignal): Promise<ApplyReport> {
  const { client, clock, log, admission } = ports;
  if (!options.isForced) await requireLead(ports, options, signal);
  const load = (when: AbortSignal): Promise<ManifestSnapshot> => admission.load(when);
  const note = (entry: Entry): void => ports.journal?.append(entry);
  const controls = applyAdmissionControls({ client, clock, log, load, note }, signal);
  // Who does not wait for them leaves their retries to the next pass.
  controls.done.catch(() => {});
  const failed = await (options.admissionWait ? controls.done : controls.firstTry);
  const refused = failed.map(({ file, error }) => ({ file, line: 0, message: `admission control: ${error.message}` }));
  return execute(ports, options, { looked: await look(ports, options, signal), refused, signal });
}

/**
 * One pass that takes the steps of a plan and no others, each on the very version of the object that was planned for.
 * The admission controls are not part of a plan.
 *
 * @throws KeelsonError `PlanStale`, with what moved and nothing written; `NotLeader` or `AnotherInstance` as {@link applyPass}
 */
export async function applyPlannedPass(
  ports: PassPorts,
  options: PassOptions & { readonly plan: BoundPlan; readonly planFrom: string },
  signal: AbortSignal,
): Promise<ApplyReport> {
  const { plan, planFrom } = options;
  if (!options.isForced) await requireLead(ports, options, signal);
  const compared = new Set<string>();
  const looked = await look(ports, options, signal, admitPlanned(plan, compared));
  const moved = whatMoved(plan, await reportPlan(looked, { client: ports.client, options, signal }));
  if (moved.length > 0) throw stalePlan(planFrom, moved);
  for (const { key } of looked.engine.plan().steps) compared.add(key);
  return execute(ports, options, { looked, refused: [], signal });
}

async function execute(
  ports: PassPorts,
  options: PassOptions,
  pass: { readonly looked: Looked; readonly refused: readonly ProblemReport[]; readonly signal: AbortSignal },
): Promise<ApplyReport> {
  const { looked, refused, signal } = pass;
  const { engine, changes, directory, hold, applySet } = looked;
  const planned: Plan = engine.plan();
  await applySet?.begin(engine, signal);
  engine.lead(signal);
  await settle(engine, ports.clock, signal);
  await applySet?.settled();
  const revision = await saveRevision(ports.log, looked, signal);
  const left = engine.plan();
  await saveStatus(ports, options, { looked, revision, left, signal });
  const status = engine.status(left);
  const problems = [...refused, ...problemReports(directory.snapshot, status, applySet?.problem)];
  const held = heldReport(left.kept);
  const { root } = directory.snapshot;
  const omitted = omittedReport(directory.addons);
  const report = applyReport({ planned, changes, status, problems, held, omitted, root });
  return hold === undefined ? report : { ...report, hold: holdReport(hold) };
}

/** The number of the newest revision, after the set that was applied has become one where it is new. */
async function saveRevision(log: Logger, { hold, recorder }: Looked, signal: AbortSignal): Promise<number | undefined> {
  const recorded = recorder({ hold, cause: hold === undefined ? undefined : describeRollback(hold) });
  await recorded?.flush(signal).catch((error: unknown) => {
    if (!(error instanceof KeelsonError) || error.code === "Aborted") throw error;
    log.warn("cannot store a revision: {error}", { error: error.message });
  });
  return recorded?.newest;
}

/** Reads files and cluster; writes nothing. */
export async function look(
  ports: PassPorts,
  options: PassOptions,
  signal: AbortSignal,
  admit?: EngineOptions["admit"],
): Promise<Looked> {
  const { client, clock, source, log } = ports;
  const changeLog = new ChangeLog(log);
  const names = namesOf(options.set);
  const [snapshot, stored, control] = await Promise.all([
    source.load(signal),
    readOwn(client, names.statusConfigMap, signal),
    readOwn(client, names.controlConfigMap, signal),
  ]);
  const { hold, pauses, confirmation } = control === undefined ? NOTHING_SAID : parseControl(control);
  const changes: Change[] = [];
  const listener: EngineListener = {
    ...SILENT,
    onChange: (change) => {
      changes.push(change);
      ports.journal?.append(changeEntry(change, undefined));
    },
    onAvailability: ({ kind }, error) => {
      if (error === undefined) return;
      const message = "{kind} cannot be listed: {error}; none is pruned";
      changeLog.report({ key: kind, level: "warn", message, fields: { kind, error: error.message } });
    },
  };
  const state = await stateOf({ client, names }, stored, signal);
  const engineOptions = { listener, state, ...(admit === undefined ? {} : { admit }) };
  const directory = new PassDirectory(source, snapshot);
  const set = buildSet({ ...ports, changeLog, look: (when) => directory.look(when) }, options, engineOptions);
  const { engine, store, applySet } = set;
  await applySet?.open(signal);
  engine.start(signal, "list");
  await directory.declare(set, hold === undefined ? undefined : await heldRevision(store, hold, signal));
  const inForce = pauses.filter(({ until }) => until > clock.now());
  if (inForce.length > 0) engine.setPauses(pausedUntil(inForce));
  await engine.sync(signal);
  await untilQuiet(set, clock, signal);
  const digest = confirmedDigest({ ...NOTHING_SAID, confirmation }, clock.now());
  const { kept } = engine.plan();
  if (digest !== undefined && heldDigest(kept) === digest) {
    engine.confirm(kept.filter(({ isConfirmable }) => isConfirmable).map(({ live }) => live.uid));
  }
  return { ...set, names, directory, stored, changes, hold, pauses: inForce };
}

/** Where something has left the directory, waits until that has been quiet for long enough; for a while. */
async function untilQuiet({ engine, evidence }: AddonSet, clock: Clock, signal: AbortSignal): Promise<void> {
  const deadline = clock.monotonic() + QUIET_WITHIN_MS;
  for (;;) {
    const waiting = engine.plan().waiting.find(({ reason }) => reason === undefined);
    const now = clock.monotonic();
    if (waiting === undefined || now >= deadline) return;
    await clock.sleep(Math.max(1, Math.min(waiting.untilMs, deadline) - now), signal);
    await evidence.look(signal);
  }
}

async function heldRevision(store: RevisionStore, hold: Hold, signal: AbortSignal): Promise<HeldRevision> {
  try {
    return { revision: await store.load(hold.revision, signal), cause: describeRollback(hold) };
  } catch (error) {
    if (!isKeelsonError(error, "NotFound", "Unreadable")) throw error;
    const message = `revision ${hold.revision} is held by ${hold.by}, and cannot be: ${error.message}; keelson resume goes back to the directory`;
    throw new KeelsonError("Refused", message, { cause: error });
  }
}

const SILENT: EngineListener = {
  onChange: () => {},
  onStatus: () => {},
  onAvailability: () => {},
  onReachable: () => {},
  onFight: () => {},
  onUnserved: () => {},
  onSelfCheckMiss: () => {},
};

/** Runs until nothing is left that could be done now: custom resources wait for their CRD, conflicts are looked at again. */
async function settle(engine: Engine, clock: Clock, signal: AbortSignal): Promise<void> {
  const deadline = clock.monotonic() + DEPENDENCIES_WITHIN_MS;
  await engine.pass();
  await engine.whenIdle();
  while (clock.monotonic() < deadline && (mayComeSoon(engine.desired) || engine.hasQuickRetries())) {
    await clock.sleep(LOOK_EVERY_MS, signal);
    await engine.whenIdle();
  }
}

/** Whether an object waits for a CustomResourceDefinition that is in the same set. */
function mayComeSoon(desired: DesiredSet): boolean {
  const waiting = [...desired.objects.values()].filter(({ resource }) => resource === undefined);
  return waiting.some(({ ref }) =>
    [...desired.objects.values()].some(
      (each) => each.ref.kind === "CustomResourceDefinition" && each.ref.name.endsWith(`.${ref.group}`),
    ),
  );
}

async function saveStatus(
  ports: PassPorts,
  options: PassOptions,
  pass: {
    readonly looked: Looked;
    readonly revision: number | undefined;
    /** What is left to do after the pass. */
    readonly left: Plan;
    readonly signal: AbortSignal;
  },
): Promise<void> {
  const { client, clock, log } = ports;
  const { engine, names, directory, stored, hold, pauses, applySet } = pass.looked;
  const { set, instance, path } = options;
  const memory = new ChangeMemory();
  memory.restore(stored?.data[STATUS_KEY]);
  for (const change of pass.looked.changes) memory.note(change);
  const overview = { known: engine, memory, leader: undefined, monotonic: clock.monotonic() };
  const writer = new StatusWriter(
    {
      clock,
      names,
      report: () =>
        statusReport({
          set,
          instance,
          path,
          engine: engine.status(pass.left),
          addons: directory.addons,
          snapshot: directory.snapshot,
          now: clock.now(),
          overview,
          revision: pass.revision,
          hold: hold === undefined ? undefined : holdReport(hold),
          pauses: pauses.map(pauseReport),
          applySet: applySet?.problem,
        }),
      state: () => savedState(pass.looked),
      onError: () => {},
    },
    stored,
  );
  await writer.flush({ client, signal: pass.signal }).catch((error: unknown) => {
    if (!(error instanceof KeelsonError) || error.code === "Aborted") throw error;
    log.warn("cannot write {configMap}: {error}", { configMap: names.statusConfigMap, error: error.message });
  });
}
