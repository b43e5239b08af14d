import { UNMANAGE_FLAGS } from "../../controllers/addon/index.ts";
import { type Imported, type ImportReport, moves } from "../../import/index.ts";
import { shellQuote } from "../terminal/shell-quote.ts";
import { countOf, formatTable, formatTitledTable, joinSections, type PaintedCell } from "../terminal/table.ts";
import { clusterRows } from "./cluster.ts";
import { argoSteps } from "./import-argo.ts";
import { fluxSteps } from "./import-flux.ts";
import { named, type Step } from "./import-steps.ts";
import type { Paint } from "./report.ts";

const MAX_SHOWN = 6;
const RESULTS: Readonly<Record<Imported["outcome"], readonly [string, keyof Paint]>> = {
  "takes-over": ["takes over without a restart", "added"],
  "needs-no-package": ["needs no package", "added"],
  differs: ["differs", "changed"],
  "not-imported": ["not imported", "removed"],
};

const UNIT_TITLES = [
  ["Kustomization", "Flux's Kustomizations:"],
  ["Application", "Argo CD's Applications:"],
] as const;

/** Formats the result of `keelson import`: the secret values, the next steps, and a row for each release and unit. */
export function printImport(report: ImportReport, paint: Paint): string {
  const { releases, units = [], path } = report;
  const header = formatTable(clusterRows(report));
  const all = [...releases, ...units];
  const warnings = warningsOf(report).map((text) => `  ${text}\n`);
  const warned = warnings.length === 0 ? "" : `Warnings:\n${warnings.join("")}`;
  if (all.length === 0)
    return joinSections([header, warned, "There is no Helm release, Kustomization or Application to import.\n"]);
  const packaged = all.filter(({ outcome }) => outcome === "takes-over" || outcome === "differs");
  const written = packaged.filter(({ existed }) => existed !== true).flatMap(packagesOf);
  const kept = packaged.flatMap(packagesOf).length - written.length;
  const resultOf = ({ outcome, message }: Imported): PaintedCell => {
    const [text, colour] = RESULTS[outcome];
    return { text: message ? `${text}: ${message}` : text, paint: paint[colour] };
  };
  const rows = releases.map((each) => {
    const renamed = packagesOf(each).filter((name) => name !== each.name);
    return [[each.name, ...renamed].join(", as "), each.namespace, each.chart ?? "-", resultOf(each)];
  });
  const unitTables = UNIT_TITLES.map(([kind, title]) => {
    const own = units.filter((each) => each.kind === kind);
    const cells = own.map((each) => [each.name, each.namespace, each.packages?.join(", ") ?? "-", resultOf(each)]);
    return formatTitledTable(title, ["NAME", "NAMESPACE", "PACKAGE", "RESULT"], cells);
  });
  return joinSections([
    header,
    written.length === 0 ? "" : formatSecrets(packaged),
    warned,
    formatSteps(stepsOf(report)),
    rows.length === 0 ? "" : formatTable([["RELEASE", "NAMESPACE", "CHART", "RESULT"], ...rows]),
    ...unitTables,
    `Wrote ${countOf(written.length, "package")} to ${path}, and nothing to the cluster.\n` +
      (kept === 0 ? "" : `Left ${countOf(kept, "package")} as ${kept === 1 ? "it was" : "they were"}.\n`) +
      (releases.some(({ outcome }) => outcome === "takes-over")
        ? "A daemon that reads this directory will take the releases over from Helm.\n"
        : ""),
  ]);
}

function packagesOf({ name, packages = [name] }: Imported): readonly string[] {
  return packages;
}

/** A warning that many share is printed once. */
function warningsOf({ releases, units = [], warnings = [] }: ImportReport): readonly string[] {
  const names = new Map<string, readonly string[]>();
  for (const each of [...releases, ...units])
    for (const text of each.warnings ?? []) names.set(text, [...(names.get(text) ?? []), ...packagesOf(each)]);
  return [...[...names].map(([text, own]) => `${firstOf(own)}: ${text}`), ...warnings];
}

function firstOf(items: readonly string[]): string {
  const more = items.length - MAX_SHOWN;
  return [...items.slice(0, MAX_SHOWN), ...(more > 0 ? [`${more} more`] : [])].join(", ");
}

function formatSecrets(packaged: readonly Imported[]): string {
  const readers = new Map<string, { readonly of: string; readonly names: readonly string[] }>();
  for (const each of packaged)
    for (const { kind = "Secret", name, of } of each.copies ?? []) {
      const place = `${kind} keelson-system/${name}`;
      const names = [...(readers.get(place)?.names ?? []), ...packagesOf(each)];
      readers.set(place, { of: `those of the ${kind} ${of}`, names });
    }
  const own = packaged.flatMap((each) => {
    const { paths = [], file, secret } = each.secretValues ?? {};
    const place = file === undefined ? `Secret keelson-system/${secret}` : `${file} (encrypted)`;
    return paths.length === 0 ? [] : [[firstOf(packagesOf(each)), place, firstOf(paths)]];
  });
  const rows = [...[...readers].map(([place, { of, names }]) => [firstOf(names), place, of]), ...own];
  const table = formatTitledTable("Secret values:", ["PACKAGE", "KEPT IN", "VALUES"], rows);
  return `${table}The search for secret values is not complete: read the new files before you commit them.\n`;
}

function stepsOf(report: ImportReport): readonly Step[] {
  const { releases, units = [], path, hasOverrides, clone } = report;
  const folder = shellQuote(path);
  const all = [...releases, ...units];
  const needsSecrets = all.some(
    ({ secretValues, copies = [] }) =>
      secretValues?.secret !== undefined || copies.some(({ name, of }) => of !== `keelson-system/${name}`),
  );
  const readsClone = clone !== undefined && units.some(({ secretValues }) => secretValues?.secret !== undefined);
  const places = `--addon-path ${folder}${readsClone ? ` --clone ${shellQuote(clone)}` : ""}`;
  const differing = all.filter(({ outcome }) => outcome === "differs").flatMap(packagesOf);
  const moving = releases.filter(moves);
  const k3s = moving.flatMap(({ controller }) => (controller?.kind === "HelmChart" ? controller : []));
  const managers = [fluxSteps(report), argoSteps(report)];
  const steps: readonly Step[] = [
    [
      "Create the Secrets and ConfigMaps in keelson-system. This shows no value:",
      needsSecrets ? [`keelson import --secrets ${places} | kubectl apply --server-side -f -`] : [],
    ],
    [
      differing.length > 0
        ? `Correct or remove the packages that differ (${firstOf(differing)}), and run keelson import again for their steps. The steps below leave their objects alone. To see what each needs:`
        : "Check the effect of the directory's overrides, which were not compared with the cluster:",
      differing.length > 0 || (hasOverrides && all.some(moves)) ? [`keelson plan ${folder}`] : [],
    ],
    ...managers.flatMap(({ stop }) => stop),
    [
      "Make k3s or RKE2 leave the HelmCharts alone, and never delete them: one that returns without the annotation installs over the package. If a HelmChart comes from a FILE in /var/lib/rancher/k3s/server/manifests or /var/lib/rancher/rke2/server/manifests, also put an empty FILE.skip beside it on every server.",
      k3s.map((each) => `kubectl annotate helmchart.helm.cattle.io ${named(each)} ${UNMANAGE_FLAGS}`),
    ],
    [
      "Allow the take-over, for one hour. If a release has changed since this import, that accepts an upgrade:",
      moving
        .filter(({ needsAdopt }) => needsAdopt)
        .flatMap((each) =>
          packagesOf(each).map(
            (name) => `keelson adopt helm/${name} ${name === each.name ? "" : `${folder} `}-n ${each.namespace}`,
          ),
        ),
    ],
    [
      "Commit the directory and let a daemon read it, or apply it once:",
      all.some(({ outcome }) => outcome === "takes-over") ? [`keelson apply ${folder}`] : [],
    ],
    [
      "Delete Helm's record of the releases that need no package. Unlike helm uninstall, this deletes none of their objects:",
      moving.flatMap(({ name, storage }) =>
        storage === undefined ? [] : `kubectl delete secret -n ${storage} -l owner=helm,name=${name}`,
      ),
    ],
    ...managers.flatMap(({ cleanUp }) => cleanUp),
  ];
  return steps.filter(([, commands]) => commands.length > 0);
}

function formatSteps(steps: readonly Step[]): string {
  const lines = steps.flatMap(([text, commands], at) => [
    `  ${at + 1}. ${text}`,
    ...commands.map((each) => `       ${each}`),
  ]);
  return steps.length === 0 ? "" : `Next, in this order:\n${lines.join("\n")}\n`;
}
