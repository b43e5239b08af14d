/**
 * # daemon: the composition root
 *
 * Wires controllers, metrics, dashboard and HTTP server into the long-running process (`keelson run`).
 *
 * It decides nothing about an object; that is `converge`'s and the controllers' part.
 */

export { run } from "./run.ts";
export type { WebhookServer } from "./sriov-webhook.ts";
export { sriovWebhook } from "./sriov-webhook.ts";
