/**
 * Tells the engine why a live object that it does not reconcile has to stay, and tells the core what the engine's own prune
 * rules and users' confirmations say. Everything here is computed from the stored state.
 */
export { Removals, type RemovalsPorts } from "./removals.ts";
