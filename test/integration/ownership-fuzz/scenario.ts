import type { Random } from "../../random.ts";

// biome-ignore lint/suspicious/noExplicitAny: the fuzzer edits objects of any shape
export type Loose = any;

/** A kind to fuzz: its API path, its desired object, and the keys of its lists according to the API's schema. */
export interface Scenario {
  readonly name: string;
  readonly collection: string;
  readonly desired: (random: Random, name: string) => Loose;
  /**
   * The key fields of each list, by the list's path without indices. For example, the key field of a container list is
   * `name`. An empty array means that the list type is `set`. Lists without an entry are atomic.
   */
  readonly lists: Readonly<Record<string, readonly string[]>>;
  readonly hasScale?: boolean;
  readonly hasStatus?: boolean;
  readonly isCustom?: boolean;
  /**
   * Makes edits for this kind that the generic edits would rarely produce, such as replacing one of several mutually
   * exclusive fields with another.
   */
  readonly special?: (random: Random, object: Loose) => void;
}

export const NS = "fuzz";

export function meta(random: Random, name: string): Loose {
  const metadata: Loose = { name, namespace: NS, labels: { "addonmanager.kubernetes.io/mode": "Reconcile" } };
  for (const key of random.some(["app", "app.kubernetes.io/name", "constructor", "tier"]))
    metadata.labels[key] = `l-${name}`;
  if (random.chance(0.5)) metadata.annotations = { note: `n${random.below(9)}` };
  if (random.chance(0.3)) metadata.finalizers = random.some(["x.dev/a", "x.dev/b", "x.dev/c"], 0.8);
  if (metadata.finalizers?.length === 0) delete metadata.finalizers;
  return metadata;
}

export function maybe(random: Random, target: Loose, fields: Readonly<Record<string, () => unknown>>): void {
  for (const [name, value] of Object.entries(fields)) if (random.chance(0.4)) target[name] = value();
}
