import type { AddonObserver, AddonView, StatusReport } from "../../../addons/index.ts";
import { addonIdentity } from "../../../addons/index.ts";
import type { PhaseView } from "../../../base/appearance/index.ts";
import { type Clock, withTimeout } from "../../../base/async/index.ts";
import { isKeelsonError, KeelsonError } from "../../../base/errors/index.ts";
import type { Change } from "../../../engine/index.ts";
import type { KubeClient } from "../../../kubernetes/client/index.ts";
import type { SriovStatusReport } from "../../../sriov/controllers/policies/index.ts";
import { readKeptFailures } from "../../operations/index.ts";
import type { Environment } from "../../setup/index.ts";
import type { Addon, AddonDetail, ObjectPage } from "../api/addon-types.ts";
import type { RevisionDiff, Revisions } from "../api/history-types.ts";
import type { ObjectRowView } from "../api/object-types.ts";
import type { ClusterName, Overview } from "../api/overview-types.ts";
import type { KeptPods, WorkloadPods } from "../api/pod-types.ts";
import type { DashboardListener, DashboardSource, Viewer } from "../api/ports.ts";
import { addonDetailOf, findHook } from "./addon-detail.ts";
import { type AddonsInput, addonsOf, causesIn } from "./addons.ts";
import { type ControlView, controlOf, describePause, pauseOf } from "./control.ts";
import { readDetail } from "./detail.ts";
import type { DashboardHistory } from "./history.ts";
import { overviewOf, phaseOf } from "./overview.ts";
import { readPods } from "./pods.ts";
import { nameOf, rowsOf, shownStatus } from "./rows.ts";
import { ServerProbe } from "./server-probe.ts";
import { SriovReader } from "./sriov-reader.ts";
import { asTrial, entryOfChange, type NewEntry, Timeline } from "./timeline.ts";

/** The dashboard's data sources. */
export interface DashboardPorts {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly cluster: ClusterName;
  readonly controllers: Overview["controllers"];
  /** The SR-IOV operator's variables; undefined if this process does not run the operator. */
  readonly sriovEnvironment: Environment | undefined;
  readonly version: string;
  /** The add-on directory, instance name and `--set` name to show until the add-on controller reports its first status. */
  readonly path: string;
  readonly instance: string;
  readonly set: string;
  /** Whether the API server responded to the last request. */
  readonly health: { readonly isAnswering: boolean };
  /** Creates a client that authenticates only with the given token. */
  readonly clientOf: (token: string) => KubeClient;
  /** Returns the add-on controller's state; undefined until the API server has responded. */
  readonly view: () => AddonView | undefined;
  readonly history: DashboardHistory;
}

const RECENT = 12;
const OF_ONE_OBJECT = 100;
/** The time limit for reading Pods. Shorter than the UI's own timeout of twenty seconds. */
const PODS_MS = 15_000;

/**
 * Observes the add-on controller, and provides the dashboard's data. It stores only the timeline and the start time of the
 * current phase; everything else is computed on request.
 */
export class DashboardData implements DashboardSource, AddonObserver {
  readonly #ports: DashboardPorts;
  readonly #timeline: Timeline = new Timeline();
  readonly #listeners: Set<DashboardListener> = new Set();
  /** The keys of the DaemonSets whose last write has begun a trial. */
  readonly #onTrial: Set<string> = new Set();
  readonly #sriov: SriovReader | undefined;
  readonly #probe: ServerProbe;
  #phase: PhaseView = "starting";
  #since: number;

  constructor(ports: DashboardPorts) {
    const { client, clock, health, sriovEnvironment } = ports;
    this.#ports = ports;
    this.#sriov = sriovEnvironment && new SriovReader(client, sriovEnvironment, clock);
    const seemsUp = (): boolean => health.isAnswering && ports.view()?.engine.health.isReachable !== false;
    this.#probe = new ServerProbe({ client, clock, seemsUp });
    this.#since = ports.clock.now();
  }

  onChange(change: Change): void {
    const entry = entryOfChange(change);
    if (entry?.kind === "write" && this.#ports.view()?.isOnTrial(change.key)) {
      this.#onTrial.add(change.key);
      this.note(asTrial(entry, "begins"));
    } else if (entry?.kind === "write" && this.#onTrial.delete(change.key)) this.note(asTrial(entry, "ends"));
    else if (entry !== undefined) this.note(entry);
  }

  onStatus(): void {
    for (const listener of this.#listeners) listener.onStatus();
  }

  /** Called when a watch of the SR-IOV operator shows a change. */
  onSriovChange(): void {
    this.#sriov?.changed(() => this.onStatus());
  }

  onReport(report: StatusReport): void {
    this.#ports.view()?.rememberValues();
    const phase = phaseOf(report);
    if (phase === this.#phase) return;
    this.#phase = phase;
    this.#since = this.#ports.clock.now();
  }

  /** Adds an entry to the timeline and notifies open pages. */
  note(entry: NewEntry): void {
    const numbered = this.#timeline.add(entry);
    for (const listener of this.#listeners) listener.onEntry(numbered);
  }

  subscribe(listener: DashboardListener): () => void {
    this.#listeners.add(listener);
    const stop = this.#probe.watch(() => listener.onStatus());
    return () => {
      stop();
      this.#listeners.delete(listener);
    };
  }

  confirm(): Promise<void> {
    return this.#probe.confirm();
  }

  overview(): Overview {
    const { cluster, controllers, version, clock, history } = this.#ports;
    const view = this.#ports.view();
    if (view === undefined) return this.#startingOverview();
    const status = shownStatus(view);
    this.onReport(status);
    return overviewOf({
      cluster,
      controllers,
      version,
      now: clock.now(),
      since: this.#since,
      view,
      status,
      rows: this.#rowsOf(view, status),
      unreachableSince: this.#probe.unreachableSince,
      control: controlOf(status),
      revision: history.newest(view.revision, () => this.onStatus()),
      recent: this.#timeline.newest(RECENT),
    });
  }

  addons(): readonly Addon[] {
    return addonsOf(this.#addonsInput(this.#started()));
  }

  async addon(name: string, signal: AbortSignal): Promise<AddonDetail> {
    // After a failure the page is still shown, with all values masked.
    await this.#ports
      .view()
      ?.details(name)
      .loadValueMasks(signal)
      .catch((error: unknown) => {
        if (!isKeelsonError(error)) throw error;
      });
    const view = this.#started();
    return addonDetailOf(view, this.#addonsInput(view), name);
  }

  objects(): readonly ObjectRowView[] {
    return this.#rowsOf(this.#started());
  }

  rows(): readonly ObjectRowView[] {
    const view = this.#ports.view();
    return view === undefined ? [] : this.#rowsOf(view);
  }

  async object(key: string, signal: AbortSignal): Promise<ObjectPage> {
    const view = this.#started();
    const row = this.rows().find((each) => each.key === key);
    if (row === undefined) throw noSuchObject(key);
    const desired = view.engine.desired.objects.get(key);
    const known = {
      row,
      desired,
      record: view.engine.object(key)?.live,
      timeline: this.#timeline.newest(OF_ONE_OBJECT, key),
      pause: desired === undefined ? undefined : pauseOf(this.#control(view), desired),
      mask: view.engine.mask,
    };
    const status = shownStatus(view);
    const addon = status.addons?.find(({ name }) => name === row.addon);
    const causes = addon === undefined ? [] : causesIn({ status, details: view.details })(addon);
    const detail = await readDetail(known, { client: this.#ports.client, identity: addonIdentity(view.names), signal });
    return { ...detail, causes: causes.filter((cause) => cause.key === key) };
  }

  async pods(key: string, { token, signal }: Viewer): Promise<WorkloadPods> {
    const row = this.rows().find((each) => each.key === key);
    const view = this.#ports.view();
    const ref = row ?? findHook(view, key);
    if (ref === undefined) throw noSuchObject(key);
    const stored = view?.details(ref.addon ?? "").secretObjects();
    const client = this.#ports.clientOf(token);
    try {
      return await readPods(client, nameOf(ref), {
        signal: withTimeout(signal, PODS_MS),
        isHook: row === undefined,
        stored,
      });
    } finally {
      client.close();
    }
  }

  async keptPods(addon: string, { token, signal }: Viewer): Promise<KeptPods> {
    const status = this.#ports.view()?.status();
    if (status === undefined) return { pods: [] };
    const client = this.#ports.clientOf(token);
    try {
      const addons = await readKeptFailures(client, status, signal);
      return { pods: addons.find(({ name }) => name === addon)?.failedPods ?? [] };
    } finally {
      client.close();
    }
  }

  async sriov(): Promise<SriovStatusReport> {
    if (this.#sriov === undefined) throw new KeelsonError("NotFound", "the SR-IOV operator does not run here");
    return this.#sriov.status();
  }

  revisions(signal: AbortSignal, addon?: string): Promise<Revisions> {
    return this.#ports.history.revisions(signal, addon, this.#ports.view()?.status());
  }

  diff(from: number, to: number, signal: AbortSignal, addon?: string): Promise<RevisionDiff> {
    return this.#ports.history.diff({ from, to, addon }, signal);
  }

  /** Until the daemon has read its files and the cluster, an object that it does not know may well exist. */
  #started(): AddonView {
    const view = this.#ports.view();
    if (view?.snapshot !== undefined && view.engine.health.isSynced) return view;
    throw new KeelsonError("Unreachable", "Keelson is starting, and has not read the cluster yet");
  }

  #addonsInput(view: AddonView): AddonsInput {
    const status = shownStatus(view);
    return { status, rows: this.#rowsOf(view, status), details: view.details };
  }

  #rowsOf(view: AddonView, status: StatusReport = view.status()): readonly ObjectRowView[] {
    const control = controlOf(status);
    return rowsOf(view, (desired) => {
      const pause = control.pauses.length === 0 ? undefined : pauseOf(control, desired);
      return pause && describePause(pause);
    });
  }

  #control(view: AddonView): ControlView {
    return controlOf(view.status());
  }

  /** The overview that is shown until the API server has responded. */
  #startingOverview(): Overview {
    const { cluster, controllers, version, path, instance, set, clock } = this.#ports;
    const none = { desired: 0, converged: 0, pending: 0, failed: 0, blocked: 0, fighting: 0 };
    return {
      cluster,
      controllers,
      version,
      set,
      path,
      instance,
      now: new Date(clock.now()).toISOString(),
      phase: "starting",
      asDeclared: false,
      healthy: false,
      since: new Date(this.#since).toISOString(),
      unreachableSince: this.#probe.unreachableSince,
      leader: { kind: "unknown", reason: "the cluster has not responded yet" },
      pauses: [],
      counts: { ...none, paused: 0, held: 0, kept: 0, ready: 0, notReady: 0 },
      problems: [],
      held: { confirmable: 0, objects: [] },
      attention: [],
      recent: [],
    };
  }
}

function noSuchObject(key: string): KeelsonError {
  const message = `${key.slice(0, 300)}: neither the directory nor the cluster has it as an object of this set`;
  return new KeelsonError("NotFound", message);
}
