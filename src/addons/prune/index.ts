/**
 * Gives the engine the core's verdicts on the live objects that it does not reconcile, with their wording, and tells the core what the engine's own prune
 * rules and users' confirmations say. Everything here is computed from the stored state.
 */
export { Removals, type RemovalsPorts } from "./removals.ts";
