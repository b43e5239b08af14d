import type { ImportedRelease, ImportReport } from "../../operations/index.ts";
import { shellQuote } from "../terminal/shell-quote.ts";
import { countOf, formatTable, formatTitledTable, joinSections } from "../terminal/table.ts";
import { clusterRows } from "./cluster.ts";
import type { Paint } from "./report.ts";

const MAX_PATHS = 6;
const RESULTS: Readonly<Record<ImportedRelease["outcome"], readonly [string, keyof Paint]>> = {
  "takes-over": ["takes over without a restart", "added"],
  differs: ["differs", "changed"],
  "not-imported": ["not imported", "removed"],
};
/**
 * Suspends a HelmRelease, and keeps its Kustomization from undoing that. Flux removes the fields that kubectl's own field
 * manager has set, but keeps those of this one.
 */
const SUSPEND = `--field-manager=flux-client-side-apply --type=merge -p '{"metadata":{"annotations":{"kustomize.toolkit.fluxcd.io/reconcile":"disabled"}},"spec":{"suspend":true}}'`;

/** An instruction, and its commands. */
type Step = readonly [text: string, commands: readonly string[]];

/** Formats the result of `keelson import`: the secret values, the next steps, and a row for each release. */
export function printImport(report: ImportReport, paint: Paint): string {
  const { releases, path } = report;
  const header = formatTable(clusterRows(report));
  if (releases.length === 0) return joinSections([header, "There is no Helm release to import.\n"]);
  const written = releases.filter(({ outcome }) => outcome !== "not-imported");
  const warnings = releases.flatMap(({ name, warnings = [] }) => warnings.map((text) => `  ${name}: ${text}\n`));
  const rows = releases.map(({ name, namespace, chart = "-", outcome, message }) => {
    const [text, colour] = RESULTS[outcome];
    return [name, namespace, chart, { text: message ? `${text}: ${message}` : text, paint: paint[colour] }];
  });
  return joinSections([
    header,
    written.length === 0 ? "" : formatSecrets(written),
    warnings.length === 0 ? "" : `Warnings:\n${warnings.join("")}`,
    written.length === 0 ? "" : formatSteps(stepsOf(written, report)),
    formatTable([["RELEASE", "NAMESPACE", "CHART", "RESULT"], ...rows]),
    `Wrote ${countOf(written.length, "package")} to ${path}, and nothing to the cluster.\n` +
      (written.length === 0 ? "" : "A daemon that reads this directory will take the releases over from Helm.\n"),
  ]);
}

function formatSecrets(releases: readonly ImportedRelease[]): string {
  const rows = releases.flatMap(({ name, secretValues, copies = [] }) => {
    const { paths = [], file, secret } = secretValues ?? {};
    const listed = [
      ...paths.slice(0, MAX_PATHS),
      ...(paths.length > MAX_PATHS ? [`${paths.length - MAX_PATHS} more`] : []),
    ];
    const place = file === undefined ? `Secret keelson-system/${secret}` : `${file} (encrypted)`;
    return [
      ...copies.map((copy) => [name, `Secret keelson-system/${copy.name}`, `those of the Secret ${copy.of}`]),
      ...(paths.length === 0 ? [] : [[name, place, listed.join(", ")]]),
    ];
  });
  const table = formatTitledTable("Secret values:", ["PACKAGE", "KEPT IN", "VALUES"], rows);
  return `${table}The search for secret values is not complete: read the new files before you commit them.\n`;
}

function stepsOf(releases: readonly ImportedRelease[], { path, hasOverrides }: ImportReport): readonly Step[] {
  const folder = shellQuote(path);
  const needsSecrets = releases.some(
    ({ secretValues, copies = [] }) =>
      secretValues?.secret !== undefined || copies.some(({ of }) => !of.startsWith("keelson-system/")),
  );
  const differing = releases.filter(({ outcome }) => outcome === "differs").map(({ name }) => name);
  const adopt = (outcome: ImportedRelease["outcome"]): readonly string[] =>
    releases
      .filter((each) => each.outcome === outcome && each.needsAdopt === true)
      .map(({ name, namespace }) => `keelson adopt helm/${name} -n ${namespace}`);
  const objects = (kind: string, resource: string): readonly string[] =>
    releases.flatMap(({ controller }) =>
      controller?.kind === kind ? `${resource} ${controller.name} -n ${controller.namespace}` : [],
    );
  const [flux, k3s] = [objects("HelmRelease", "helmrelease"), objects("HelmChart", "helmchart.helm.cattle.io")];
  const steps: readonly Step[] = [
    [
      "Create the Secrets in keelson-system. This shows no value:",
      needsSecrets ? [`keelson import --secrets --addon-path ${folder} | kubectl apply --server-side -f -`] : [],
    ],
    [
      differing.length > 0
        ? `Correct or remove the packages that differ (${differing.join(", ")}). For them, keelson adopt helm/NAME accepts an upgrade, which runs hooks and may restart Pods. To compare again:`
        : "Check the effect of the directory's overrides, which were not compared with the cluster:",
      differing.length > 0 || hasOverrides ? [`keelson plan ${folder}`] : [],
    ],
    [
      "Stop the controller. Do not delete its objects yet, or remove them from Git: that would uninstall the releases.",
      [
        ...flux.map((object) => `kubectl patch ${object} ${SUSPEND}`),
        ...k3s.map((object) => `kubectl annotate ${object} --overwrite helmcharts.helm.cattle.io/unmanaged=true`),
      ],
    ],
    [
      "Allow the take-over, for one hour. If a release has changed since this import, that accepts an upgrade:",
      adopt("takes-over"),
    ],
    ["Commit the directory and let a daemon read it, or apply it once:", [`keelson apply ${folder}`]],
    [
      "When helm list -A no longer shows a release, remove its HelmRelease from Git, or Flux installs it again. Keep its Namespace there, or Flux deletes that. Then:",
      flux.map((object) => `kubectl delete ${object} --ignore-not-found`),
    ],
    [
      "When helm list -A no longer shows a release, put an empty FILE.skip beside its HelmChart's FILE in /var/lib/rancher/k3s/server/manifests on every server. Then:",
      k3s.flatMap((object) => [
        `kubectl patch ${object} --type=merge -p '{"metadata":{"finalizers":null}}'`,
        `kubectl delete ${object}`,
      ]),
    ],
  ];
  return steps.filter(([, commands]) => commands.length > 0);
}

function formatSteps(steps: readonly Step[]): string {
  const lines = steps.flatMap(([text, commands], at) => [
    `  ${at + 1}. ${text}`,
    ...commands.map((each) => `       ${each}`),
  ]);
  return `Next, in this order:\n${lines.join("\n")}\n`;
}
