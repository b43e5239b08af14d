// Builds a release's package, and compares it with the cluster before it is written.

import { type OtherManager, previewTakeOver } from "../../controllers/addon/index.ts";
import { isAborted, isKeelsonError, KeelsonError } from "../../errors/index.ts";
import { fieldOf, formatPath, type JsonObject, leavesOf } from "../../object/index.ts";
import { ORIGIN_ANNOTATION } from "../../operations/index.ts";
import { type RenderSettings, readChartArchive } from "../../render/index.ts";
import type { Term } from "../../runtime/index.ts";
import { type PackagePatch, withSubcharts } from "../../source/index.ts";
import { isEmpty, valuesFile } from "../draft-files.ts";
import { type Opening, type PackagePlace, withoutDraftFolder, withPackage } from "../open-package.ts";
import type { Draft } from "../unit.ts";
import { parseDocuments, parseValues } from "../values-text.ts";
import type { FoundChart } from "./chart.ts";
import type { Installed } from "./installed.ts";

/** The parts of a package. */
export interface Parts {
  readonly installed: Installed;
  readonly chart: FoundChart;
  /** See `spec.integers`. */
  readonly integers?: readonly string[];
  /** The entries of `patches` and `images` to leave out, as `unmatchedEntries` names them. */
  readonly without?: readonly string[];
}

/** The package of a release. */
export function draftOf({ installed, chart, integers, without = [] }: Parts): Draft {
  const { name, namespace, values, declared } = installed;
  const valuesFiles = [
    ...(isEmpty(chart.defaults) ? [] : [valuesFile("defaults.yaml", chart.defaults)]),
    valuesFile("values.yaml", values.plain),
  ];
  const open = declared.spec.patches?.filter((patch) => !hasSecret(patch, installed));
  const spec = {
    chart: chart.archive.path,
    releaseName: name,
    valuesFiles: valuesFiles.map(({ path }) => path),
    valuesFrom: values.references.map(({ reference }) => reference),
    values: values.overriding,
    integers,
    ...declared.spec,
    patches: open?.filter((_, at) => !without.includes(`patches[${at}]`)),
    images: declared.spec.images?.filter((_, at) => !without.includes(`images[${at}]`)),
  };
  const annotations = { [ORIGIN_ANNOTATION]: chart.origin };
  const files = [chart.archive, ...valuesFiles];
  return { namespace, annotations, spec, files, secretValues: values.secret, hiddenKeys: values.hiddenKeys };
}

/**
 * Flux can take a chart's defaults from a file elsewhere in its Git repository. Unlike the chart's own files, that one may
 * have secrets.
 *
 * @throws KeelsonError `Refused` if a secret default is not in the chart
 */
export function requireOpenDefaults({ installed, chart: { archive, defaults } }: Parts): void {
  const secrets = leavesOf(defaults).filter(({ keys, value }) => installed.values.isSecret(value, keys));
  if (secrets.length === 0) return;
  const files = [...withSubcharts(readChartArchive(archive.bytes, archive.path))];
  const known = leavesOf(files.map(([path, bytes]) => /\.(?:ya?ml|json)$/.test(path) && parseValues(bytes)));
  const foreign = secrets.find(({ value }) => !known.some((each) => each.value === value));
  if (foreign === undefined) return;
  const message = `the secret value ${formatPath(foreign.keys)} comes from the chart's valuesFiles: move it to the HelmRelease's valuesFrom`;
  throw new KeelsonError("Refused", message);
}

/** How a package compares with its release. */
export interface Comparison extends Partial<Pick<Awaited<ReturnType<typeof previewTakeOver>>, "next">> {
  /** How it differs from the release and the cluster. Empty if the take-over changes nothing. */
  readonly differences: readonly string[];
  /** The managers that the take-over would wait for. */
  readonly managers: readonly OtherManager[];
  /** The objects that are not ready, as `KIND NAME`. */
  readonly unready?: readonly string[];
}

/** Compares a package with the release and the cluster, as its take-over and its next upgrade would. */
export async function compare(
  { release }: Installed,
  place: PackagePlace,
  context: Term & Opening & { readonly helm: RenderSettings },
): Promise<Comparison> {
  try {
    const { reasons, managers, unready, next } = await withPackage(place, context, (found) =>
      previewTakeOver(release, found, { ...context, settings: context.helm }),
    );
    const shown = next?.kind === "fails" ? { ...next, message: withoutDraftFolder(next.message) } : next;
    return { differences: reasons, managers, unready, next: shown };
  } catch (error) {
    if (!isKeelsonError(error) || isAborted(error)) throw error;
    return { differences: [`cannot be compared with the package: ${withoutDraftFolder(error.message)}`], managers: [] };
  }
}

/** A difference for each patch that the package lacks, because it has a secret. */
export function omittedPatches(installed: Installed): readonly string[] {
  return (installed.declared.spec.patches ?? []).flatMap((patch, at) =>
    hasSecret(patch, installed) ? `has a secret in the post-renderers' patch ${at + 1}, which is left out` : [],
  );
}

function hasSecret({ patch = "", target }: PackagePatch, { values }: Installed): boolean {
  return parseDocuments(patch).some((content) => {
    const isOfSecret = (target?.kind ?? fieldOf(content, "kind")) === "Secret";
    // Names and operations are no values, so they are not compared with the content of Secrets.
    const changes = Array.isArray(content)
      ? content.map((each) => ({ [String(fieldOf(each, "path"))]: fieldOf(each, "value") }))
      : [
          {
            ...(content as JsonObject),
            apiVersion: null,
            kind: null,
            metadata: withoutName(fieldOf(content, "metadata")),
          },
        ];
    const keys = changes.flatMap((each) => Object.keys(each));
    return (isOfSecret && keys.some((key) => /^\/?(?:data|stringData)\b/.test(key))) || values.isSecret(changes, []);
  });
}

function withoutName(metadata: unknown): JsonObject {
  return { labels: fieldOf(metadata, "labels"), annotations: fieldOf(metadata, "annotations") };
}
