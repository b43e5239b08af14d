import { gunzipSync } from "node:zlib";
import { KeelsonError, messageOf } from "../../errors/index.ts";
import { describeLfsPointer } from "../../manifest/index.ts";
import { gunzipOptions } from "../../object/index.ts";
import { MAX_PACKAGE_BYTES } from "../directory/package-tree.ts";

const BLOCK = 512;

/**
 * The files of a chart archive, keyed by their path in the chart. Nothing is unpacked to disk: Helm reads the archive
 * itself.
 *
 * @throws KeelsonError if the archive is damaged or too large, or has a link or a path that leaves the chart
 */
export function readChartArchive(archive: Uint8Array, name: string): ReadonlyMap<string, Uint8Array> {
  const invalid = (why: string): KeelsonError =>
    new KeelsonError("Unreadable", `${name} is not a usable chart archive (${why}): download or package it again`);
  const pointer = describeLfsPointer(archive);
  if (pointer !== undefined) throw new KeelsonError("Unreadable", `${name}: ${pointer}`);
  let tar: Buffer;
  try {
    tar = gunzipSync(archive, gunzipOptions(archive, MAX_PACKAGE_BYTES));
  } catch (error) {
    throw invalid(error instanceof RangeError ? "it unpacks to more than 50 MiB" : messageOf(error));
  }
  const files = new Map<string, Uint8Array>();
  let longName: string | undefined;
  for (let at = 0; at + BLOCK <= tar.length && tar[at] !== 0; ) {
    const field = (from: number, length: number): string => untilNul(tar.subarray(at + from, at + from + length));
    const [type, size] = [field(156, 1) || "0", Number.parseInt(field(124, 12), 8)];
    const content = tar.subarray(at + BLOCK, at + BLOCK + size);
    if (content.length !== size) throw invalid("it is truncated, or not a tar file");
    const path = longName ?? [field(257, 6) === "ustar" && field(345, 155), field(0, 100)].filter(Boolean).join("/");
    at += BLOCK + Math.ceil(size / BLOCK) * BLOCK;
    longName = longNameIn(type, content);
    // Skip folders, and headers that describe other entries.
    if ("5xgLK".includes(type)) continue;
    const steps = path.split(/[/\\]/);
    if (type !== "0" || steps[0] === "" || steps.includes(".."))
      throw invalid(`${JSON.stringify(path)} is a link or leaves the chart`);
    files.set(steps.slice(1).join("/"), content);
  }
  if (!files.has("Chart.yaml")) throw invalid("it has no Chart.yaml");
  return files;
}

/** The name of the next entry, from a GNU or PAX header. */
function longNameIn(type: string, content: Buffer): string | undefined {
  if (type === "L") return untilNul(content);
  return type === "x" ? /^\d+ path=(.*)$/m.exec(content.toString())?.[1] : undefined;
}

function untilNul(bytes: Buffer): string {
  return bytes.toString().split("\0", 1)[0] ?? "";
}

/** A chart's files, with each subchart archive expanded into a folder of the same name: `charts/db.tgz/values.yaml`. */
export function withSubcharts(files: ReadonlyMap<string, Uint8Array>): ReadonlyMap<string, Uint8Array> {
  const pending = [...files];
  const all = new Map<string, Uint8Array>();
  let bytes = 0;
  for (const [path, content] of pending) {
    bytes += content.length;
    if (bytes > 2 * MAX_PACKAGE_BYTES)
      throw new KeelsonError("LimitExceeded", "the chart and its subcharts unpack to more than 100 MiB: split it");
    if (!/^(?:charts\/[^/]+\/)*charts\/[^/_.][^/]*\.tgz$/.test(path)) all.set(path, content);
    else for (const [inner, part] of readChartArchive(content, path)) pending.push([`${path}/${inner}`, part]);
  }
  return all;
}
