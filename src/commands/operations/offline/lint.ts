import { dirname } from "node:path";
import { describeAbsence, type ProblemReport, treatmentOfObject, withRuleProblems } from "../../../addons/index.ts";
import { type Declaration, describeDuplicates } from "../../../engine/index.ts";
import type { ManifestObject, ManifestSnapshot } from "../../../kubernetes/manifest/index.ts";
import { namespaceOf } from "../../../kubernetes/manifest/index.ts";
import { compareRefs, type ObjectRef, parseApiVersion, refKey } from "../../../kubernetes/object/index.ts";
import type { Settings } from "../../settings/index.ts";
import { isSingleFile, type OperationIo, renderSettings } from "../../setup/index.ts";
import type { LintObject, LintReport } from "../reports.ts";
import { comparePlaces } from "./compare-places.ts";
import { filesIn, filesNamedBy, loadVariants, type Variants } from "./environment-files.ts";
import { manifestAdvice } from "./manifest-advice.ts";
import { networkAdvice } from "./network-advice.ts";
import {
  environmentOf,
  loadEachOffline,
  type OfflineDirectory,
  type OfflinePackage,
  offlineRules,
} from "./render-packages.ts";
import { resourceFindings } from "./resource-findings.ts";
import { lacksValues, valueWarnings } from "./value-warnings.ts";
import { unsubstitutedNames } from "./variables.ts";
import { webhookAdvice } from "./webhook-advice.ts";

/** Checks every environment of the directory, or only the environment selected in `settings`. Needs no cluster. */
export async function lint(settings: Settings, io: OperationIo): Promise<LintReport> {
  const locked = new Set<string>();
  const loaded = await loadEachOffline(settings, { ...io, onPlaceholders: (file) => locked.add(file) });
  for (const file of locked)
    io.log.warn("{path} is encrypted, and sops or its key is missing: only its readable parts were checked", {
      path: file,
    });
  const packages = loaded.flatMap((each) => each.packages);
  for (const { addon, advice } of await packageAdvice(packages, () => loadVariants(settings, io)))
    io.log.warn("Package {package}: {advice}", { package: addon, advice });
  const findings = await Promise.all(loaded.map((each) => findingsOf(each, settings, locked)));
  for (const fields of distinct(findings.flatMap(({ advice }) => advice)))
    io.log.warn("Add-on {addon}: {advice}", { ...fields });
  const charts = distinct(packages.flatMap(({ name = "", chart }) => (chart === undefined ? [] : [{ name, chart }])));
  const reports = findings.map(({ report }) => report);
  const environments = loaded.flatMap(({ snapshot }) => environmentOf(snapshot) ?? []);
  const rendered = loaded.flatMap(({ snapshot, packages }) =>
    packages.flatMap(({ found, chart, assumed }) =>
      found?.kind === "valid" && chart !== undefined
        ? [{ found, files: snapshot, assumed, lacksValues: lacksValues(found, locked) }]
        : [],
    ),
  );
  const { kubeVersion } = settings;
  const warnings = await valueWarnings(rendered, renderSettings(settings, io), { kubeVersion, signal: io.signal });
  return {
    ...combined(reports, environments),
    ...(warnings.length > 0 && { warnings }),
    ...(environments.length > 0 && { environments }),
    ...(charts.length > 0 && { charts }),
  };
}

/** Something that may surprise, and is no problem. */
interface Advice {
  readonly addon: string;
  readonly advice: string;
}

/**
 * Checks one environment's rendered directory.
 *
 * @param locked the encrypted files that have placeholders
 */
export async function findingsOf(
  directory: OfflineDirectory,
  settings: Settings,
  locked: ReadonlySet<string>,
): Promise<{ readonly report: LintReport; readonly advice: readonly Advice[] }> {
  const root = isSingleFile(settings) ? dirname(settings.addonPath) : settings.addonPath;
  const resources = await resourceFindings(directory, { root, locked });
  const report = lintReport(withRuleProblems(directory.snapshot, offlineRules(directory)));
  const problems = [...report.problems, ...unsubstitutedNames(directory), ...resources.problems];
  return {
    report: { ...report, problems: problems.sort(comparePlaces) },
    advice: [
      ...directory.snapshot.objects.flatMap(manifestAdvice),
      ...networkAdvice(directory),
      ...webhookAdvice(directory, settings),
      ...resources.advice,
    ],
  };
}

/**
 * Advice for each package. A file is reported as unused only if neither the package's `keelson.yaml` nor any environment's
 * overrides refer to it.
 */
export async function packageAdvice(
  packages: readonly OfflinePackage[],
  load: () => Promise<Variants>,
): Promise<readonly Advice[]> {
  const all = packages.some(({ unread }) => unread?.length) ? await load() : undefined;
  const namedFor = (name: string): readonly string[] => [
    ...(all?.packages ?? []).flatMap((each) =>
      each.kind === "valid" && each.name === name ? filesIn(each.descriptor.spec) : [],
    ),
    ...(all?.variants ?? []).flatMap((variant) => filesNamedBy(variant, name)),
  ];
  return distinct(
    packages.flatMap(({ name = "", unread = [], advice = [] }) =>
      [
        ...unread
          .filter(([path]) => !namedFor(name).some((named) => named === "." || `${path}/`.startsWith(`${named}/`)))
          .map(([, warning]) => warning),
        ...advice,
      ].map((text) => ({ addon: name, advice: text })),
    ),
  );
}

/** Combines the reports of several environments, without duplicate entries. */
function combined(reports: readonly LintReport[], environments: readonly string[]): LintReport {
  if (reports.length === 1 && reports[0] !== undefined) return reports[0];
  const texts = reports.map(({ problems }) => new Set(problems.map((problem) => JSON.stringify(problem))));
  const problems = distinct(reports.flatMap((report) => report.problems)).map((problem) => {
    const having = environments.filter((_, at) => texts[at]?.has(JSON.stringify(problem)));
    return having.length === environments.length ? problem : { ...problem, environments: having };
  });
  const ignored = distinct(reports.flatMap((report) => report.ignored ?? []));
  return {
    objects: distinct(reports.flatMap(({ objects }) => objects)).toSorted(comparePlaces),
    problems: problems.toSorted(comparePlaces),
    ...(ignored.length > 0 && { ignored }),
  };
}

function distinct<T>(items: readonly T[]): readonly T[] {
  return [...new Map(items.map((item) => [JSON.stringify(item), item])).values()];
}

/**
 * Checks the files without a cluster. The report lists every object with its mode, and every problem and warning with its
 * position. Pure.
 */
export function lintReport(snapshot: ManifestSnapshot): LintReport {
  const blank = [...snapshot.blank].map((file) => ({ file, reason: "it declares no objects" }));
  const excluded = (snapshot.exclusion?.paths ?? []).map((file) => ({ file, reason: "excluded by .keelsonignore" }));
  const ignored = [...snapshot.ignored, ...excluded, ...blank];
  const objects: LintObject[] = [];
  const problems: ProblemReport[] = [];
  const absence = describeAbsence(snapshot);
  if (absence !== undefined) problems.push({ file: "", line: 0, message: absence });
  for (const manifest of snapshot.objects) {
    const { origin, warnings } = manifest;
    const treatment = treatmentOfObject(manifest);
    const mode = treatment.kind === "declared" ? treatment.mode : "omitted";
    objects.push({
      ...origin,
      mode,
      ...(treatment.kind === "omitted" && treatment.hint !== undefined && { hint: treatment.hint }),
      object: refAsWritten(manifest),
      ...(manifest.package && { package: manifest.package.name }),
    });
    for (const { line, message } of warnings.filter(({ isAdvice }) => !isAdvice))
      problems.push(problemOf(manifest, message, line));
    // Report a skipped object as a problem, unless it is a Helm hook in a package. A package contains third-party files
    // that users do not edit, so they are not expected to fix such a hook.
    const isPackageHook = manifest.package !== undefined && manifest.hooks !== undefined;
    if (treatment.kind === "omitted" && treatment.hint !== undefined && !isPackageHook)
      problems.push(problemOf(manifest, treatment.hint));
  }
  problems.push(...duplicatesIn(snapshot));
  for (const { file, line, message } of [...snapshot.problems, ...snapshot.warnings])
    problems.push({ file, line: line ?? 0, message });
  objects.sort((a, b) => comparePlaces(a, b) || compareRefs(a.object, b.object));
  problems.sort(comparePlaces);
  return ignored.length === 0 ? { objects, problems } : { objects, problems, ignored };
}

/** Kinds that can be recognised as cluster-scoped without a cluster. They do not get their package's namespace. */
const CLUSTER_SCOPED =
  /^(?:Cluster.+|.+Class|(?:Mutating|Validating).+|Namespace|Node|PersistentVolume|CustomResourceDefinition|APIService|CSIDriver|FlowSchema|PriorityLevelConfiguration)$/;

/** An object's identity, as far as it is known without a cluster. */
export function refAsWritten(manifest: ManifestObject): ObjectRef {
  const { apiVersion, kind, name } = manifest;
  const namespace = (CLUSTER_SCOPED.test(kind) ? manifest.namespace : namespaceOf(manifest)) ?? "";
  return { group: parseApiVersion(apiVersion).group, kind, namespace, name };
}

function problemOf({ kind, name, origin }: ManifestObject, message: string, line = origin.line): ProblemReport {
  return { file: origin.file, line, message: `${kind} ${name}: ${message}` };
}

/**
 * Finds objects that are declared more than once. It may miss some, because the scope of each kind and the default
 * namespace are unknown without a cluster.
 */
function duplicatesIn({ objects }: ManifestSnapshot): readonly ProblemReport[] {
  const declarations = new Map<string, (Declaration & { readonly manifest: ManifestObject })[]>();
  for (const manifest of objects) {
    const treatment = treatmentOfObject(manifest);
    if (treatment.kind === "omitted") continue;
    const key = refKey(refAsWritten(manifest));
    const known = declarations.get(key) ?? [];
    if (known.length === 0) declarations.set(key, known);
    known.push({ mode: treatment.mode, origin: manifest.origin, manifest });
  }
  return [...declarations.values()]
    .filter(({ length }) => length > 1)
    .flatMap((places) => describeDuplicates(places).map(({ message }, at) => [places[at], message] as const))
    .flatMap(([place, message]) => (place === undefined ? [] : [problemOf(place.manifest, message)]));
}
