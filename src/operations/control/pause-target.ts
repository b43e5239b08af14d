import { addonTarget, identityOfTarget, type Pause, type PauseTarget } from "../../controllers/addon/index.ts";
import { isKeelsonError, KeelsonError } from "../../errors/index.ts";
import { ifUnreadable, parseObjectPattern, type Revision } from "../../history/index.ts";
import type { ApiResource } from "../../kube/index.ts";
import { addonOf } from "../../manifest/index.ts";
import { describeRef, type ObjectRef, refKey } from "../../object/index.ts";
import { readLineage } from "../history/addon-lineage.ts";
import { type HistoryPorts, storeOf } from "../history/history-ports.ts";
import { servedKind } from "../served-kind.ts";
import { addonsOfRevision, findAddon, requireAddon } from "../status/addon-name.ts";
import { addonsIn, listedName } from "../status/addon-status.ts";
import { findStatus } from "../status/stored-status.ts";

const MANIFEST_NAME = /\.(?:ya?ml|json)$/i;

/**
 * Resolves a user's pause target. Rejects with `InvalidFlag` if it cannot be parsed, `NoMatch` if its kind is not
 * served, and `NotFound` if it does not exist.
 */
export async function pauseTarget(ports: HistoryPorts, what: string): Promise<PauseTarget> {
  if (MANIFEST_NAME.test(what)) return { kind: "file", file: await knownFile(ports, what) };
  if (/^(?:\.\/)?[^/]+\/?$/.test(what)) return addonTarget(await knownAddon(ports, what));
  const pattern = parseObjectPattern(what);
  if (pattern?.kind === undefined) {
    const message = `"${what}": expected an add-on, an object as KIND/NAMESPACE/NAME or KIND/NAME, or a file of the directory (.yaml, .yml, .json)`;
    throw new KeelsonError("InvalidFlag", message, { object: "TARGET" });
  }
  const { client, signal } = ports;
  const resource = await servedKind(client, pattern, signal);
  if (resource === undefined) {
    const message = `${what}: the API server serves no kind ${pattern.kind}`;
    throw new KeelsonError("NoMatch", message, { disposition: "user" });
  }
  const { group, kind, namespaced } = resource;
  const namespace = namespaced ? pattern.namespace || client.defaultNamespace : "";
  const ref = { group, kind, namespace, name: pattern.name };
  if (await isThere(ports, resource, ref)) return { kind: "object", ref };
  const message = `${describeRef(ref)}: not found in the cluster or the latest revision: check the name and -n; nothing was paused`;
  throw new KeelsonError("NotFound", message, { disposition: "user" });
}

/** The full name of an add-on that is in the status or the newest revision. Rejects with `NotFound` if neither has it. */
export async function knownAddon(ports: HistoryPorts, text: string): Promise<string> {
  const { report } = await findStatus(ports);
  const names = report === undefined ? [] : addonsIn(report);
  return (
    findAddon(listedName(report, text), names) ??
    requireAddon(text, [...names, ...addonsOfRevision({ contents: await declaredIn(ports) })], "the set")
  );
}

/** Makes a path relative to the add-on directory that the daemon reports in its status. */
export async function fileOf(ports: HistoryPorts, path: string): Promise<string> {
  return relativeTo((await findStatus(ports)).report?.path, path);
}

async function knownFile(ports: HistoryPorts, path: string): Promise<string> {
  const { report: status } = await findStatus(ports);
  const file = listedName(status, relativeTo(status?.path, path));
  const { files, leftOut } = status ?? {};
  // Accept the file if the status is truncated, because the file may be among the omitted entries.
  if (files === undefined || leftOut?.files !== undefined || files.some((each) => each.file === file)) return file;
  // The status may lag behind the directory, so check the newest revision too.
  if ((await declaredIn(ports)).some(({ manifest }) => manifest.origin.file === file)) return file;
  const message = `${file}: the daemon's directory ${status?.path} has no such file with objects; nothing was paused`;
  throw new KeelsonError("NotFound", message, { disposition: "user" });
}

function relativeTo(directory: string | undefined, path: string): string {
  if (!path.startsWith("/")) return path.replace(/^(?:\.\/)+/, "");
  const root = directory === undefined ? "" : `${directory.replace(/\/+$/, "")}/`;
  if (root !== "" && path.startsWith(root)) return path.slice(root.length);
  throw new KeelsonError("InvalidFlag", `"${path}": not below the daemon's directory ${root}`, {
    object: "TARGET",
  });
}

/**
 * Whether the object is in the cluster or in the newest revision. A user may pause a missing object to keep Keelson from
 * recreating it.
 */
async function isThere(ports: HistoryPorts, resource: ApiResource, ref: ObjectRef): Promise<boolean> {
  const { client, signal } = ports;
  try {
    await client.get(resource, ref, { metadataOnly: true, signal });
    return true;
  } catch (error) {
    // On `Forbidden`, assume that the object exists. Pausing an object does not require permission to read it.
    if (isKeelsonError(error, "Forbidden")) return true;
    if (!isKeelsonError(error, "NotFound", "NamespaceNotFound")) throw error;
  }
  return (await declaredIn(ports)).some((each) => refKey(each.ref) === refKey(ref));
}

/**
 * Reads what identifies a paused add-on or file from the newest revision. If the add-on was renamed and then rolled
 * back, the revision may use its former name, so that name is tried too.
 */
export async function readIdentity(
  ports: HistoryPorts,
  target: PauseTarget,
): Promise<Pick<Pause, "objects" | "others">> {
  if (target.kind === "object") return {};
  const [declared, text] = [await declaredIfReadable(ports), target.kind === "file" ? target.file : target.addon];
  const isListed = declared.some(({ manifest }) => [addonOf(manifest), manifest.origin.file].includes(text));
  if (isListed || declared.length === 0) return identityOfTarget(target, declared);
  const lineage = await readLineage(ports, await storeOf(ports).list(ports.signal), { text }).catch(ifUnreadable);
  return lineage === undefined ? {} : identityOfTarget(addonTarget(lineage.addon), declared);
}

/** The objects of the newest revision, or an empty list if it cannot be read. Pausing does not require access to revisions. */
export function declaredIfReadable(ports: HistoryPorts): Promise<Revision["contents"]> {
  return declaredIn(ports).catch(noneIfUnreadable);
}

/** A `catch` handler for revisions that cannot be read. */
export function noneIfUnreadable(error: unknown): readonly never[] {
  if (!isKeelsonError(error, "Forbidden", "NotFound", "Unreadable")) throw error;
  return [];
}

/** The objects of the newest revision. */
async function declaredIn(ports: HistoryPorts): Promise<Revision["contents"]> {
  const [store, { signal }] = [storeOf(ports), ports];
  const newest = (await store.list(signal)).at(-1);
  return newest === undefined ? [] : (await store.load(newest.revision, signal)).contents;
}
