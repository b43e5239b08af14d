import type { Rule } from "./facts.ts";
import { NEED_RULES } from "./rules-needs.ts";
import { ORDER_RULES } from "./rules-order.ts";
import { OWNERSHIP_RULES } from "./rules-ownership.ts";
import { PERMISSION_RULES } from "./rules-permission.ts";

/** The engine's own prune rules, in the order of `QUESTIONS`. A controller's are in its verdicts. */
export const RULES: readonly Rule[] = [...OWNERSHIP_RULES, ...NEED_RULES, ...PERMISSION_RULES, ...ORDER_RULES];
