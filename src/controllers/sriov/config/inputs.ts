import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { digestOf, editDistance } from "../../../object/index.ts";
import { type OperatorConfig, parseConfig } from "../api/index.ts";
import type { Component, ComponentName, RenderContext } from "./components.ts";

/** The feature gates of 1.6, with the component whose objects depend on each. */
const GATES: ReadonlyMap<string, ComponentName | undefined> = new Map([
  ["parallelNicConfig", "config-daemon"],
  ["manageSoftwareBridges", "config-daemon"],
  ["resourceInjectorMatchCondition", "injector"],
  ["metricsExporter", "metrics-exporter"],
  ["mellanoxFirmwareReset", undefined],
]);

const CERT_MANAGER = "ADMISSION_CONTROLLERS_CERTIFICATES_CERT_MANAGER_ENABLED";
const BOOLEANS: Partial<Record<ComponentName, readonly string[]>> = {
  injector: [CERT_MANAGER],
  "operator-webhook": [CERT_MANAGER],
  "metrics-exporter": ["METRICS_EXPORTER_PROMETHEUS_OPERATOR_ENABLED", "METRICS_EXPORTER_PROMETHEUS_DEPLOY_RULES"],
};

/** Variables that the upstream operator introduced after 1.6. */
export const NEWER_VARIABLES: readonly string[] = [
  "USE_EXTERNAL_DRAINER",
  "TLS_CIPHER_SUITES",
  "TLS_MIN_VERSION",
  "TLS_CURVE_PREFERENCES",
  "OPERATOR_WEBHOOK_NETWORK_POLICY_PORT",
  "INJECTOR_WEBHOOK_NETWORK_POLICY_PORT",
];

/** A mistyped switch of the component. Reading it as "off" would remove what it had enabled. */
export function mistypedSwitch(component: Component, context: RenderContext): string | undefined {
  const { featureGates } = context.config.spec;
  for (const [gate, owner] of GATES) {
    if (owner !== component.name || gate in featureGates) continue;
    const typo = Object.keys(featureGates).find(
      (name) => featureGates[name] && editDistance(name.toLowerCase(), gate.toLowerCase()) <= 2,
    );
    if (typo !== undefined) return `spec.featureGates.${typo} is unknown: did you mean ${gate}?`;
  }
  if (!component.isEnabled(context)) return undefined;
  const { text } = context.environment;
  const variable = BOOLEANS[component.name]?.find((name) => !/^(?:true|false|no|off|0|)$/i.test(text(name)));
  return variable === undefined ? undefined : `${variable} is "${text(variable)}": set it to true or false`;
}

/** One message for each field, feature gate and variable that is set but has no effect in Keelson. */
export function unsupportedInputs(config: OperatorConfig, variable: (name: string) => string): readonly string[] {
  const gates = Object.keys(config.spec.featureGates).filter((name) => !GATES.has(name));
  return [
    ...(config.unknownFields ?? []).map((name) => `spec.${name}`),
    ...gates.map((name) => `spec.featureGates.${name}`),
    ...NEWER_VARIABLES.filter((name) => variable(name) !== ""),
  ].map((name) => `${name} is not supported: Keelson implements version 1.6 of the operator and ignores it`);
}

/** The template files of a component, by path. Empty if they cannot be read, which rendering reports. */
export function readTemplates(root: string, { folder }: Component): ReadonlyMap<string, string> {
  try {
    const names = readdirSync(join(root, folder), { recursive: true, encoding: "utf8" });
    const files = names.filter((name) => !name.startsWith("..") && /\.(?:ya?ml|json)$/.test(name)).sort();
    return new Map(files.map((name) => [`${folder}/${name}`, readFileSync(join(root, folder, name), "utf8")]));
  } catch {
    return new Map();
  }
}

/** Digest of all that a component is rendered from, except the config. It distinguishes an upgrade from a config edit. */
export function inputsDigest(files: ReadonlyMap<string, string>, component: Component, context: RenderContext): string {
  const config = parseConfig({ apiVersion: "", kind: "", metadata: {} });
  return digestOf([[...files.values()], component.data({ ...context, config, gates: { isEnabled: () => false } })]);
}
