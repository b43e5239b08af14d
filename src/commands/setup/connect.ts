import { systemClock } from "../../base/async/index.ts";
import { messageOf } from "../../base/errors/index.ts";
import { ChangeLog, type Logger } from "../../base/log/index.ts";
import type { RequestMeter } from "../../base/metrics/index.ts";
import {
  type ApiResource,
  type ClusterConfig,
  createClient,
  type KubeClient,
  type LoginOptions,
  loadKubeconfig,
} from "../../kubernetes/client/index.ts";
import {
  alwaysLeader,
  CONTROLLER_MANAGER_LEASE,
  kubeLease,
  LEASE_NAMESPACE,
  type LeaderElector,
  type LeaseElectorOptions,
  LeaseFollower,
  leaseElector,
  obstacleToSoleControlPlane,
  ownLeaseName,
} from "../../kubernetes/leader-election/index.ts";
import { groupKindKey } from "../../kubernetes/object/index.ts";
import { advisingClient } from "../../kubernetes/webhooks/index.ts";
import { SRIOV_LEASE } from "../../sriov/controllers/api/index.ts";
import type { Settings } from "../settings/index.ts";
import { withDefaultNamespace } from "./default-namespace.ts";
import { instanceName, isInstanceGone } from "./instance.ts";
import type { OperationIo } from "./io.ts";

const UNAUTHORIZED = 401;

/**
 * Tracks whether the API server responded to the last request and accepted our credentials. Rejected credentials count as
 * unhealthy, because they block Keelson just as an outage does. A connection that fails while watches are open
 * does not count.
 */
export class ApiHealth {
  #isAnswering = false;
  #unansweredAt: number | undefined;

  get isAnswering(): boolean {
    return this.#isAnswering;
  }

  /** The time of the last request that got no response, in milliseconds since the epoch. */
  get unansweredAt(): number | undefined {
    return this.#unansweredAt;
  }

  /** Records the result of a request; `code` 0 means no response. */
  note(code: number): void {
    this.#isAnswering = code !== 0 && code !== UNAUTHORIZED;
    if (code === 0) this.#unansweredAt = systemClock.now();
  }
}

/** Observers of API requests. */
export interface RequestListeners {
  readonly health?: ApiHealth;
  readonly meter?: RequestMeter | undefined;
}

/** Options of {@link connect}. */
export interface ConnectOptions extends RequestListeners {
  /**
   * An earlier result of {@link loadCluster}. Pass it to avoid reading the kubeconfig twice, which fails if the kubeconfig
   * is a pipe.
   */
  readonly config?: ClusterConfig;
  /** Options for the kubeconfig's login plugin. By default, the plugin runs non-interactively. */
  readonly login?: LoginOptions;
}

/** Loads the configuration of the cluster that the settings and the environment select. */
export function loadCluster(settings: Settings, io: OperationIo): Promise<ClusterConfig> {
  const { environment: env } = io;
  return io.loadCluster?.() ?? loadKubeconfig({ flags: settings.kubectl, env, home: env.HOME ?? "/" });
}

/**
 * Creates a client for the selected cluster. This sends no request, except that in Keelson's own Pod it looks up the
 * default namespace ({@link withDefaultNamespace}).
 */
export async function connect(
  settings: Settings,
  io: OperationIo,
  { health, meter, login, config: known }: ConnectOptions = {},
): Promise<KubeClient> {
  const load = (): Promise<ClusterConfig> => loadCluster(settings, io);
  const config = await withDefaultNamespace(known ?? (await load()), settings, io.signal);
  const changeLog = new ChangeLog(io.log);
  const client = createClient({
    config,
    readConfig: () => readAgain(load, config, changeLog),
    clock: systemClock,
    maxRetryDelayMs: settings.intervalMs,
    login: { ...login, logins: io.logins, onOutput: (text) => io.log.warn("credential plugin: {text}", { text }) },
    observer: {
      onRequest: ({ verb, resource, code, ms, isAborted, isIsolated }) => {
        if (isAborted) return;
        if (!isIsolated) health?.note(code);
        meter?.requested(verb, pluralOf(resource), { code, ms });
      },
      onWatchEnd: (resource, reason) => meter?.watchEnded(pluralOf(resource), reason),
      onWarning: (message, resource) => {
        const kind = resource === undefined ? "the API server" : groupKindKey(resource);
        const fields = { kind, warning: message };
        changeLog.report({ key: `${kind} ${message}`, level: "warn", message: "{kind}: {warning}", fields });
      },
    },
  });
  return advisingClient(client, systemClock);
}

/** Reloads the kubeconfig. Logs a warning if it cannot be loaded, or if it now names another API server. */
async function readAgain(
  load: () => Promise<ClusterConfig>,
  { server }: ClusterConfig,
  changeLog: ChangeLog,
): Promise<ClusterConfig> {
  const key = "kubeconfig";
  try {
    const config = await load();
    if (config.server === server) changeLog.clear(key);
    else {
      const message = `The kubeconfig names ${config.server} now: restart to use that instead of ${server}`;
      changeLog.report({ key, level: "warn", message });
    }
    return config;
  } catch (error) {
    const message = `The kubeconfig cannot be reloaded; the previous credentials stay in use: ${messageOf(error)}`;
    changeLog.report({ key, level: "warn", message });
    throw error;
  }
}

/** The resource's plural name with its group, such as `deployments.apps`; "" for a non-resource request. */
function pluralOf(resource: ApiResource | undefined): string {
  if (resource === undefined) return "";
  return resource.group === "" ? resource.resource : `${resource.resource}.${resource.group}`;
}

/** Builds the configured elector. */
export function buildElector(
  settings: Settings,
  client: KubeClient,
  { log, instance }: { readonly log: Logger; readonly instance: string },
): LeaderElector {
  const clock = systemClock;
  switch (settings.leaderElect) {
    case "always":
      return alwaysLeader(settings.hostname);
    case "lease": {
      const name = ownLeaseName(settings.set);
      return leaseElector({
        client,
        namespace: LEASE_NAMESPACE,
        name,
        identity: instance,
        isGone: isInstanceGone,
        times: leaseTimesOf(settings),
        log,
      });
    }
    case "follow": {
      const lease = kubeLease({ client, clock, name: CONTROLLER_MANAGER_LEASE });
      const { hostname } = settings;
      const obstacleToActingAlone = (signal: AbortSignal) => obstacleToSoleControlPlane(client, hostname, signal);
      return new LeaseFollower({ watch: lease, store: lease, hostname, obstacleToActingAlone, clock, log });
    }
  }
}

/** The SR-IOV controller's elector, which has its own Lease in the operator's namespace. */
export function buildSriovElector(
  settings: Settings,
  client: KubeClient,
  to: { readonly log: Logger; readonly namespace: string; readonly dashboard: string; readonly keysNamespace: string },
): LeaderElector {
  if (settings.sriovLeaderElect === "always") return alwaysLeader(settings.hostname);
  const { log, namespace, dashboard, keysNamespace } = to;
  return leaseElector({
    client,
    namespace,
    name: SRIOV_LEASE,
    dashboard,
    keysNamespace,
    identity: instanceName(settings),
    isGone: isInstanceGone,
    times: leaseTimesOf(settings),
    log,
  });
}

function leaseTimesOf({ leaseDurationMs, renewDeadlineMs, retryPeriodMs }: Settings): LeaseElectorOptions["times"] {
  return { durationMs: leaseDurationMs, renewDeadlineMs, retryPeriodMs };
}
