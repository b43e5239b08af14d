import type { KubeClient } from "./kube-client.ts";

/** A client that cannot write: what a controller has outside a leadership term. */
export type KubeReader = Pick<
  KubeClient,
  "defaultNamespace" | "server" | "maxRetryDelayMs" | "discovery" | "get" | "list" | "watch"
>;
