import type { Rule } from "./facts.ts";
import { CHANGE_RULES } from "./rules-change.ts";
import { NEED_RULES } from "./rules-needs.ts";
import { ORDER_RULES } from "./rules-order.ts";
import { FOREIGN_RULES, OWNERSHIP_RULES } from "./rules-ownership.ts";
import { PERMISSION_RULES } from "./rules-permission.ts";
import { SOURCE_RULES } from "./rules-source.ts";

/**
 * The prune rules, grouped by the question that they answer. The tables in docs/reference/prune.md are generated from these
 * groups.
 */
export const QUESTIONS: Readonly<Record<string, readonly Rule[]>> = {
  foreign: FOREIGN_RULES,
  removed: SOURCE_RULES,
  ownership: OWNERSHIP_RULES,
  change: CHANGE_RULES,
  needs: NEED_RULES,
  permission: PERMISSION_RULES,
  order: ORDER_RULES,
};

/** All prune rules. Every rule runs for every removed object. The order only decides which rule's result is reported first. */
export const RULES: readonly Rule[] = Object.values(QUESTIONS).flat();
