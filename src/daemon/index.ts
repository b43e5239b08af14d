/**
 * # daemon: the composition root
 *
 * Wires controllers, metrics, dashboard and HTTP server into the long-running process (`keelson run`).
 *
 * This folder makes no decisions about objects; the engine and the controllers do.
 */

export { run } from "./run.ts";
export type { WebhookServer } from "./sriov-webhook.ts";
export { sriovWebhook } from "./sriov-webhook.ts";
