import type { Live } from "../integration/addon-fixture/admin.ts";
import { ADDON, STAMP } from "./files.ts";
import { MOVABLES } from "./source.ts";

/**
 * A change to an object in the cluster, or a hook event. It contains no uids or generated values, so that the effects of
 * two runs can be compared.
 */
export interface Effect {
  /** The object's kind and name, such as `Deployment/db`. */
  readonly key: string;
  /** The add-on that the object belongs to. Empty for an object that moves between add-ons. */
  readonly addon: string;
  /** What happened. `started` and `succeeded` are used only for hooks. */
  readonly what: "created" | "updated" | "deleted" | "started" | "succeeded";
  /** The object's stamp, if any: an annotation that names the version of the add-on that the object came from. */
  readonly stamp: string | undefined;
  readonly content: string;
  /** The simulated time in milliseconds. It is not compared between the runs. */
  readonly at: number;
}

/** The name prefix of unrelated add-ons that exist in only one of the simulation's two runs. */
export const NEIGHBOUR = "other";

/** Whether an object belongs to an add-on under test. */
export function isSubject({ metadata }: Live): boolean {
  const addon: string | undefined = metadata.annotations?.[ADDON];
  return addon === undefined ? MOVABLES.some((name) => name === metadata.name) : !addon.startsWith(NEIGHBOUR);
}

export const describeEffect = ({ key, what, stamp, content }: Effect): string =>
  [key, what, stamp, content].filter(Boolean).join(" ");

/** Uses watch events to record the object changes and hook events of the add-ons under test. */
export class Effects {
  /** All effects so far, in order. */
  readonly all: Effect[] = [];
  /** The time of the last effect. */
  lastAt = 0;
  readonly #objects: Map<string, Live> = new Map();
  readonly #passwords: Map<string, string[]> = new Map();
  readonly #now: () => number;
  readonly #log: (line: string) => void;

  constructor(now: () => number, log: (line: string) => void) {
    this.#now = now;
    this.#log = log;
  }

  live(key: string): Live | undefined {
    return this.#objects.get(key);
  }

  /**
   * The stamp annotation that identifies the add-on's running version. Undefined if the add-on is not running, or if its
   * objects have different stamps.
   */
  running(id: string): string | undefined {
    const [first, second] = [`Deployment/${id}`, `ConfigMap/${id}-config`].map((key) => stampIn(this.live(key)));
    return first === second ? first : undefined;
  }

  observe(object: Live, isDeleted: boolean): void {
    if (!isSubject(object)) return;
    const key = `${object.kind}/${object.metadata.name}`;
    const before = this.#objects.get(key);
    if (isDeleted) this.#objects.delete(key);
    else this.#objects.set(key, object);
    // Ignore the Secret `ADDON-token`. It is a Helm hook, so each attempt to run the hooks recreates it, and the number of
    // attempts depends on timers. source-steps.ts checks its password instead.
    if (key.endsWith("-token")) return;
    const record = (what: Effect["what"], content = ""): void => {
      this.lastAt = this.#now();
      const addon = object.metadata.annotations?.[ADDON] ?? "";
      const effect = { key, addon, what, stamp: stampIn(object), content, at: this.lastAt };
      this.all.push(effect);
      this.#log(describeEffect(effect));
    };
    if (object.kind === "Job") {
      if (before === undefined) record("started");
      else if (object.status?.succeeded && !before.status?.succeeded) record("succeeded");
    } else if (isTerminating(before)) return;
    else if (isDeleted || isTerminating(object)) record("deleted");
    else if (before === undefined) record("created", this.#contentOf(key, object));
    else if (stampIn(before) !== stampIn(object) || this.#contentOf(key, before) !== this.#contentOf(key, object))
      record("updated", this.#contentOf(key, object));
  }

  #contentOf(key: string, { kind, metadata, data, spec }: Live): string {
    if (key.endsWith("-ensured")) return `${metadata.labels["addonmanager.kubernetes.io/mode"]} ${data.version}`;
    if (kind === "Deployment") return `${spec.template.spec.containers[0].image} x${spec.replicas}`;
    if (kind !== "Secret") return JSON.stringify(data ?? spec?.resources ?? {});
    const known = this.#passwords.get(key) ?? [];
    if (!known.includes(data.password)) this.#passwords.set(key, [...known, data.password]);
    return `password #${this.#passwords.get(key)!.indexOf(data.password) + 1}`;
  }
}

const stampIn = (object: Live | undefined): string | undefined => object?.metadata.annotations?.[STAMP];
const isTerminating = (object: Live | undefined): boolean => object?.metadata.deletionTimestamp !== undefined;
