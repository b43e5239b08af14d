import { type Clock, systemClock } from "../../base/async/index.ts";
import { type Logger, silentLogger } from "../../base/log/index.ts";
import type { KubeClient } from "../client/index.ts";
import { kubeLease } from "./kube-lease.ts";
import type { LeaderElector } from "./leader-elector.ts";
import { LeaseHolder, type LeaseHolderOptions } from "./lease-holder.ts";

/** The Lease to compete for, and this candidate's identity. */
export interface LeaseElectorOptions {
  readonly client: KubeClient;
  readonly namespace: string;
  readonly name: string;
  /** Must be unique to this process. */
  readonly identity: string;
  /** Returns true if a holder is known to have exited without releasing the Lease. By default, always false. */
  readonly isGone?: LeaseHolderOptions["isGone"];
  /** The URL of this process's dashboard, which the Lease publishes; "" if it has none. */
  readonly dashboard?: string;
  /** The namespace in which that dashboard looks up keys. */
  readonly keysNamespace?: string;
  /** Default: 15 s, 10 s and 2 s. */
  readonly times?: LeaseHolderOptions["times"];
  readonly clock?: Clock;
  readonly log?: Logger;
}

/** An elector that leads while it holds Keelson's own Lease. */
export function leaseElector(options: LeaseElectorOptions): LeaderElector {
  const { client, namespace, name, identity, isGone, clock = systemClock, log = silentLogger } = options;
  const { dashboard, keysNamespace, times } = options;
  const store = kubeLease({ client, clock, name, namespace, dashboard, keysNamespace });
  return new LeaseHolder({ store, identity, isGone, times, clock, log, name: `${namespace}/${name}` });
}
