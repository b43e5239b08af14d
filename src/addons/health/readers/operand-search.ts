import { mayOwnWorkloads } from "../../../kubernetes/object/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import { AddonIndex, type DesiredRow, rowsOf } from "./addon-rows.ts";
import { type Operand, type OperandReader, ownerAmong } from "./operands.ts";
import type { HealthPorts } from "./ports.ts";
import type { Lineage } from "./versions.ts";

/** The dependencies of an {@link OperandSearch}. */
export interface OperandSearchPorts extends Pick<HealthPorts, "view" | "clock"> {
  /** Whether automatic rollback is judging an upgrade of an add-on, and its versions. */
  readonly facts: { isUpgraded(addon: string): boolean; lineageOf(addon: string): Lineage | undefined };
  readonly reader: OperandReader;
}

/** An operand that the version of `revision` may change. `owner` is the add-on's object that stands for the operand. */
export interface OwnedOperand {
  readonly operand: Operand;
  readonly owner: DesiredRow;
  readonly revision: number;
}

const AFTER_ERROR_MS = 5_000;

/** Looks for operands once for each upgrade that automatic rollback judges, if the add-on has a CRD or a custom resource. */
export class OperandSearch {
  readonly #ports: OperandSearchPorts;
  readonly #judged: AddonIndex = new AddonIndex(({ settings }) => settings.rollsBack);
  /** By add-on: the last revision that was searched. */
  readonly #searched: Map<string, number> = new Map();
  #notBefore = Number.NEGATIVE_INFINITY;

  constructor(ports: OperandSearchPorts) {
    this.#ports = ports;
  }

  /** Call when a leadership term begins. */
  reset(): void {
    this.#searched.clear();
  }

  /** The operands of the upgrades that have begun since the last call. */
  async next(term: Term, withinMs: number): Promise<readonly OwnedOperand[]> {
    const { view, clock, reader, facts } = this.#ports;
    const due = [...this.#judged.of(view.state).keys()].flatMap((addon) => {
      const lineage = facts.isUpgraded(addon) ? facts.lineageOf(addon) : undefined;
      if (lineage === undefined || this.#searched.get(addon) === lineage.active.revision) return [];
      const rows = rowsOf(view, addon);
      return rows.some(({ desired }) => mayOwnWorkloads(desired.ref)) ? { addon, lineage, rows } : [];
    });
    if (due.length === 0 || clock.monotonic() < this.#notBefore) return [];
    const uids = new Set(due.flatMap(({ rows }) => rows.flatMap(({ live }) => live?.uid ?? [])));
    const operands = await reader.search(term, uids, withinMs);
    if (operands === undefined) {
      this.#notBefore = clock.monotonic() + AFTER_ERROR_MS;
      return [];
    }
    for (const { addon, lineage } of due) this.#searched.set(addon, lineage.active.revision);
    return due.flatMap(({ lineage, rows }) =>
      operands.flatMap((operand) => {
        const owner = ownerAmong(rows, operand);
        return owner === undefined ? [] : { operand, owner, revision: lineage.active.revision };
      }),
    );
  }
}
