import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { pause } from "../../test/control-plane/eventually.ts";
import type { Live } from "../api-client.ts";
import { BenchError } from "../errors.ts";
import { renderFile } from "../load.ts";
import { atMost, type Section } from "../results.ts";
import { quantile } from "../statistics.ts";
import type { Session } from "./session.ts";

export interface FileSample {
  readonly size: number;
  readonly milliseconds: readonly number[];
}

/** The default of `--settle`: how long a file must be unchanged before Keelson reads it. */
const SETTLE_MS = 250;
const TARGET_MS: number = SETTLE_MS + 150;

/** Rewrites files one at a time, and waits until each change is in the cluster. */
export async function measureFileChanges({ load, view, settings }: Session): Promise<FileSample> {
  settings.progress(`daemon, N=${load.objects.length}: ${settings.fileChanges} changed files`);
  const configMaps = load.objects.filter(({ kind, mode }) => kind === "ConfigMap" && mode === "Reconcile");
  const milliseconds: number[] = [];
  for (let change = 0; change < settings.fileChanges; change += 1) {
    const object = configMaps[change % configMaps.length];
    if (!object) throw new BenchError("the load has no ConfigMap to change");
    const value = `change ${change}`;
    const inFile = load.objects.filter(({ file }) => file === object.file);
    const isRestored = ({ data }: Live): boolean => (data as { readonly setting?: string }).setting === value;
    const applied = view.untilChanged({ object, isRestored });
    writeFileSync(join(load.directory, object.file), renderFile(inFile, value));
    const writtenAt = performance.now();
    const seenAt = await applied;
    if (seenAt === undefined) throw new BenchError(`${object.file} was changed, and not applied in 10 s`);
    milliseconds.push(seenAt - writtenAt);
    await pause(100);
  }
  return { size: load.objects.length, milliseconds };
}

export function fileSection(samples: readonly FileSample[]): Section {
  return {
    part: "file",
    title: "Daemon",
    method: `A file change includes the settle time of ${SETTLE_MS} ms.`,
    figures: samples.map(({ milliseconds }) =>
      atMost(`file change applied, slowest of ${milliseconds.length}`, quantile(milliseconds, 1), {
        limit: TARGET_MS,
        unit: "ms",
      }),
    ),
    tables: [
      {
        title: "Milliseconds until it is applied",
        columns: ["N", "changes", "p50", "p90", "most"],
        rows: samples.map(({ size, milliseconds }) => [
          String(size),
          String(milliseconds.length),
          ...[0.5, 0.9, 1].map((share) => quantile(milliseconds, share).toFixed(0)),
        ]),
      },
    ],
    notes: [],
  };
}
