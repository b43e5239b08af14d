/**
 * # sriov/controllers/webhook: the operator's admission webhook
 *
 * Validates the operator's resources and sets their defaults: `reviewers.ts` has the handler for each kind,
 * `server.ts` is the HTTPS server, and `webhook.ts` is the entry point. The webhook reads the cluster without a cache, and
 * writes nothing.
 */
export { runAdmissionWebhook } from "./webhook.ts";
