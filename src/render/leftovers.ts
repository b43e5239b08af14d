// Rejects a package in which an editor, a merge or an incomplete copy has left something that Helm or kustomize would use.
import { posix } from "node:path";
import { KeelsonError } from "../errors/index.ts";
import { describeMergeConflict, mergeConflictsIn } from "../manifest/index.ts";
import { fieldOf } from "../object/index.ts";
import { isStrayFile } from "../source/index.ts";
import { documentsOf } from "./output.ts";

type Files = ReadonlyMap<string, Uint8Array>;

/** Matches the part that a file manager or `git mergetool` adds to the name of a copy: `a copy.yaml`, `a_BACKUP_12.yaml`. */
const COPY = /(?: copy(?: \d+)?| - Copy| \(\d+\)|_(?:BACKUP|BASE|LOCAL|REMOTE)_\d+)(?=\.\w+$)/;

/**
 * Checks the files of an unpacked chart. `base` is the chart's folder, for messages.
 *
 * @throws KeelsonError `InvalidTemplate`
 */
export function rejectLeftovers(base: string, files: Files): void {
  rejectBackups(base, files);
  rejectOldSubcharts(base, files);
  // Skip documentation and stray files, because no template reads them.
  for (const [path, bytes] of files)
    if (!path.endsWith(".md") && !isStrayFile(path)) rejectMergeConflict(posix.join(base, path), bytes);
}

/**
 * Rejects a file with conflict markers. If the file is not parsed, the markers would otherwise end up in an object.
 *
 * @throws KeelsonError `InvalidTemplate`
 */
export function rejectMergeConflict(path: string, { buffer, byteOffset, length }: Uint8Array): void {
  const bytes = Buffer.from(buffer, byteOffset, length);
  const [conflict] = bytes.includes("<<<<<<< ") ? mergeConflictsIn(bytes.toString()) : [];
  if (conflict !== undefined)
    throw new KeelsonError("InvalidTemplate", `${path}:${conflict.first}: ${describeMergeConflict(conflict)}`);
}

/**
 * Rejects a backup of a template, as `sed -i.bak` or a merge leaves it. Helm would render the backup too: its objects would
 * replace the edited ones, and its hooks would run as well.
 */
function rejectBackups(base: string, files: Files): void {
  const isBackup = (path: string): boolean => {
    const original = /^(.*\.(?:ya?ml|tpl))[.-](?!ya?ml$|tpl$)\w+$/.exec(path)?.[1] ?? path.replace(COPY, "");
    return /\.(?:bak|orig)$/.test(path) || (original !== path && files.has(original));
  };
  const backup = [...files.keys()].find((path) => /^(?:charts\/[^/]+\/)*templates\//.test(path) && isBackup(path));
  if (backup === undefined) return;
  const message = `${posix.join(base, backup)} is a backup that Helm would render: delete it, or list it in .helmignore`;
  throw new KeelsonError("InvalidTemplate", message);
}

/**
 * Rejects more archives of a subchart than `Chart.yaml` asks for. Copying a new version over a chart leaves the old archive,
 * and Helm may then render the old subchart.
 */
function rejectOldSubcharts(base: string, files: Files): void {
  const archives = [...files.keys()].flatMap((path) => {
    const [, chart = "", name] = /^((?:charts\/[^/]+\/)*)charts\/([^/_.][^/]*?)-v?\d+\.\d[^/]*\.tgz$/.exec(path) ?? [];
    return name === undefined ? [] : [{ path, chart, name }];
  });
  for (const { chart, name } of archives) {
    const same = archives.filter((each) => each.chart === chart && each.name === name);
    if (same.length === 1) continue;
    const lists = ["Chart.yaml", "requirements.yaml"].flatMap((file) => documentsOf(files.get(chart + file) ?? ""));
    const dependencies = lists.flatMap((list) => fieldOf(list, "dependencies") ?? []);
    const own = dependencies.filter((each) => fieldOf(each, "name") === name);
    if (same.length <= new Set(own.map((each) => fieldOf(each, "version"))).size) continue;
    const paths = same.map(({ path }) => posix.join(base, path)).join(" and ");
    throw new KeelsonError("InvalidTemplate", `${paths} are versions of one subchart: delete the one that is outdated`);
  }
}
