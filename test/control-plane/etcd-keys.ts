// Returns a running etcd to earlier content by ordinary writes, so that the API server and its caches follow.
import { FixtureError } from "./errors.ts";

/** The value of each key that Kubernetes has stored. Keys and values are base64, as in etcd's JSON API. */
export type EtcdKeys = ReadonlyMap<string, string>;

const base64 = (text: string): string => Buffer.from(text).toString("base64");

/** The API server keeps renewing these keys, and would not notice their loss at once. */
const OF_API_SERVER = /^\/registry\/(masterleases\/|peerserverleases\/|leases\/kube-system\/apiserver-)/;
/** A new kube-controller-manager would wait for this Lease to expire. */
const CONTROLLER_LEASE = base64("/registry/leases/kube-system/kube-controller-manager");
/** etcd allows 128 writes and 1.5 MiB in one transaction. */
const MAX_WRITES = 64;

async function post(port: number, path: string, body: object): Promise<unknown> {
  const url = `http://127.0.0.1:${port}/v3/kv/${path}`;
  const response = await fetch(url, {
    method: "POST",
    body: JSON.stringify(body),
    signal: AbortSignal.timeout(30_000),
  });
  if (!response.ok) throw new FixtureError(`etcd: ${path}: ${await response.text()}`);
  return response.json();
}

export async function readKeys(port: number): Promise<EtcdKeys> {
  const range = { key: base64("/registry/"), range_end: base64("/registry0") };
  const { kvs } = (await post(port, "range", range)) as { kvs: { key: string; value: string }[] };
  const others = kvs.filter(({ key }) => !OF_API_SERVER.test(Buffer.from(key, "base64").toString()));
  return new Map(others.map(({ key, value }) => [key, value]));
}

/** Deletes and overwrites the keys that differ from `wanted`, past all finalizers and webhooks. Returns their number. */
export async function restoreKeys(port: number, wanted: EtcdKeys): Promise<number> {
  const found = await readKeys(port);
  const added = [...found.keys()].filter((key) => !wanted.has(key) || key === CONTROLLER_LEASE);
  const changed = [...wanted].filter(([key, value]) => found.get(key) !== value && key !== CONTROLLER_LEASE);
  await writeKeys(port, new Map(changed), added);
  return added.length + changed.length;
}

export async function writeKeys(port: number, values: EtcdKeys, deleted: readonly string[]): Promise<void> {
  const writes = [
    ...deleted.map((key) => ({ request_delete_range: { key } })),
    ...[...values].map(([key, value]) => ({ request_put: { key, value } })),
  ];
  for (let at = 0; at < writes.length; at += MAX_WRITES)
    await post(port, "txn", { success: writes.slice(at, at + MAX_WRITES) });
}
