/** The feature gates that affect Keelson. Any other gate is only stored and displayed. */
export type FeatureGate =
  | "parallelNicConfig"
  | "resourceInjectorMatchCondition"
  | "metricsExporter"
  | "manageSoftwareBridges"
  | "mellanoxFirmwareReset";

/** The SriovOperatorConfig's `spec.featureGates`, shared between controllers. Every gate is off until `init` is called. */
export class FeatureGates {
  #gates: ReadonlyMap<string, boolean> = new Map();

  /** Replaces the values of all gates. */
  init(gates: Readonly<Record<string, boolean>>): void {
    this.#gates = new Map(Object.entries(gates));
  }

  /** False for a gate that the config does not list. */
  isEnabled(gate: FeatureGate | (string & {})): boolean {
    return this.#gates.get(gate) === true;
  }

  /** Lists the gates, sorted by name, for example `a:true, b:false`. Returns "" if there are no gates. */
  toString(): string {
    return [...this.#gates]
      .toSorted(([a], [b]) => (a < b ? -1 : 1))
      .map(([name, isOn]) => `${name}:${isOn}`)
      .join(", ");
  }
}
