import type { StatusReport } from "../controllers/addon/index.ts";

/** Options of `keelson sandbox`. */
export interface SandboxOptions {
  /** A directory of manifests, or a snapshot file; undefined: an empty cluster. */
  readonly load?: string | undefined;
  /** Where the state is written at the end, and on `io.onRescan`. */
  readonly save?: string | undefined;
  /** On 127.0.0.1; 0: any free one. */
  readonly port: number;
  /** Where the kubeconfig appears once the server is ready; undefined: in a temporary directory. */
  readonly kubeconfigOut?: string | undefined;
  readonly simulateWorkloads: boolean;
  /** The number of simulated nodes with SR-IOV NICs and a config daemon. */
  readonly sriovNodes: number;
  /** Holder of the kube-controller-manager Lease; undefined: there is none. */
  readonly leaseHost?: string | undefined;
  /** Called once it serves, with the path of the kubeconfig. */
  readonly onReady: (kubeconfig: string) => void;
}

/** Options of `keelson demo`. */
export interface DemoOptions {
  /** What the tour shows. */
  readonly subject: "addons" | "sriov";
  /** Stay up at the end, until `io.signal` fires. */
  readonly keep: boolean;
  /** Prints one line of the tour. */
  readonly print: (line: string) => void;
  /** Prints the daemon's status as `keelson status` does. */
  readonly showStatus: (status: StatusReport) => void;
}
