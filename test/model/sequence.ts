import { cpSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { eventually, FixtureError } from "../control-plane/index.ts";
import { type Admin, KeelsonProcess, PATIENT } from "../faults/fixture/index.ts";
import { Random } from "../random.ts";
import { KEYS, keyOf } from "./addon.ts";
import { Cluster } from "./cluster.ts";
import { Directory } from "./directory.ts";
import { Model, type Seen } from "./model.ts";
import { OPERATIONS, SETTLE, type Targets } from "./operations.ts";

/**
 * One step of a test sequence: an operation's description, and the seed for its random choices. Each step has its own seed,
 * so that removing a step does not change the others.
 */
export type Step = readonly [what: string, seed: number];

/**
 * A pause that is longer than each delay of {@link KeelsonProcess}: `--settle`, `--prune-settle` and the reconcile
 * interval.
 */
const QUIET_MS = 1_300;

export interface Fixture {
  readonly admin: Admin;
  readonly kubeconfig: string;
  /** Additional environment variables of the daemons. */
  readonly env?: Readonly<Record<string, string>>;
}

/** Runs a sequence of test steps, and throws if the cluster does not match the model. */
export async function run(fixture: Fixture, name: string, steps: readonly Step[]): Promise<void> {
  const sequence = await Sequence.begin(fixture, name);
  try {
    await sequence.take(steps);
    await sequence.end();
  } finally {
    await sequence.close();
  }
}

/** Runs one sequence of random operations, with its own add-on set, directory and namespace. */
export class Sequence {
  readonly #root: string;
  readonly #model: Model;
  readonly #admin: Admin;
  /** The daemons, one per node. All write to the first daemon's log. */
  readonly #nodes: KeelsonProcess[];
  #hands: Targets;
  #takeBack: () => void = () => {};
  /** The objects declared in the files that {@link addNode} copied to the new node. */
  #copied: readonly (readonly [path: string, object: string])[] = [];

  private constructor(root: string, fixture: Fixture, name: string) {
    const env = { ...environmentOf(name), ...fixture.env };
    const daemon = new KeelsonProcess(root, { kubeconfig: fixture.kubeconfig, set: name, env });
    const directory = new Directory(daemon.directory, name);
    this.#root = root;
    this.#admin = fixture.admin;
    this.#model = new Model(directory);
    this.#nodes = [daemon];
    this.#hands = { directory, daemon, cluster: new Cluster(fixture.admin, name, this.#model) };
  }

  static async begin(fixture: Fixture, name: string): Promise<Sequence> {
    const sequence = new Sequence(mkdtempSync(join(tmpdir(), "keelson-model-")), fixture, name);
    await sequence.#hands.cluster.prepare();
    sequence.#hands.daemon.start();
    return sequence;
  }

  take(steps: readonly Step[]): Promise<void> {
    return this.#withDaemonLog(async () => {
      for (const [what, seed] of steps) {
        if (what === SETTLE) await this.#settle();
        else await OPERATIONS.find((each) => each.what === what)?.run(this.#hands, new Random(seed));
        this.#model.filesChanged(KEYS);
      }
    });
  }

  /** Whether the directory has no valid document. */
  get isEmpty(): boolean {
    return this.#hands.directory.isSilent;
  }

  /** Saves the model's state when etcd is backed up. Call the returned function after etcd has been restored. */
  remember(): () => void {
    const recall = this.#model.remember();
    return () => {
      recall();
      this.#model.filesChanged(KEYS);
    };
  }

  /**
   * Fixes any corrupted files, and adds a node with a copy of the directory. Later file changes reach only the first node,
   * which simulates a release that the new node has not received yet.
   */
  async addNode(name: string): Promise<void> {
    const { daemon, directory } = this.#hands;
    directory.fix();
    this.#model.filesChanged(KEYS);
    await this.end();
    const added = daemon.onAnotherNode(name);
    cpSync(directory.root, added.directory, { recursive: true });
    added.start();
    this.#nodes.push(added);
    this.#takeBack = directory.remember();
    this.#copied = this.#declared;
  }

  /** Switches to the other node: later daemon operations act on that node's daemon. */
  changeNode(): void {
    const daemon = this.#nodes.find((each) => each !== this.#hands.daemon) ?? this.#hands.daemon;
    this.#hands = { ...this.#hands, daemon };
  }

  /**
   * Corrupts one file on the node that {@link addNode} added, and returns a function that restores the file.
   *
   * Keelson must still be able to tell that this node's files are older. So at least one file with an outdated object must
   * stay intact. An object is outdated if it has since been changed or removed on the first node. Corrupts nothing if no
   * file can be chosen that way.
   */
  breakFile(seed: number): () => void {
    const random = new Random(seed);
    const released = new Set(this.#declared.map(([, object]) => object));
    const outdated = this.#copied.filter(([, object]) => !released.has(object));
    const files = [...new Set(this.#copied.map(([file]) => file))].filter((file) =>
      outdated.some(([other]) => other !== file),
    );
    if (files.length === 0) return () => {};
    const path = join(this.#hands.daemon.directory, random.pick(files));
    const text = readFileSync(path, "utf8");
    writeFileSync(path, text.slice(0, random.below(text.length)));
    return () => writeFileSync(path, text);
  }

  /**
   * Copies the new release's files from the first node to the current node, which must be the node that {@link addNode}
   * added.
   */
  upgrade(): void {
    const { daemon, directory } = this.#hands;
    rmSync(daemon.directory, { recursive: true });
    cpSync(directory.root, daemon.directory, { recursive: true });
  }

  /** Reverts the rolling upgrade: restores the files that the first node had when {@link addNode} was called. */
  takeBack(): void {
    this.#takeBack();
    this.#model.filesChanged(KEYS);
  }

  get #declared(): readonly (readonly [path: string, object: string])[] {
    const { directory } = this.#hands;
    return directory.paths.flatMap((path) =>
      directory.addonsOf(path).map((each) => [path, JSON.stringify(each)] as const),
    );
  }

  async close(): Promise<void> {
    for (const daemon of this.#nodes) {
      daemon.signal("SIGCONT");
      await daemon.end("SIGKILL");
    }
    await this.#hands.cluster.clear();
    rmSync(this.#root, { recursive: true, force: true });
  }

  /** Expects that the cluster reaches the model's state, stays there, and gets no further writes. */
  end(): Promise<void> {
    return this.#withDaemonLog(() => this.#end());
  }

  async #end(): Promise<void> {
    await this.#settle();
    await pause(QUIET_MS);
    // Wait until writes stop. On a busy machine, the daemon may not have read the last change yet, so it can still write
    // although the cluster already matches the model.
    await eventually("nothing is written any more", () => this.#isQuiet(), PATIENT);
    const differences = this.#model.differences(await this.#observe());
    if (differences.length > 0)
      throw new FixtureError(`the cluster matched the model, and no longer does: ${differences.join("; ")}`);
  }

  async #isQuiet(): Promise<true> {
    const before = await this.#versions();
    await pause(QUIET_MS);
    const after = await this.#versions();
    if (after !== before)
      throw new FixtureError(`the daemon writes although nothing changes: ${before} became ${after}`);
    return true;
  }

  /** Adds the daemon's log to a failure. */
  async #withDaemonLog(work: () => Promise<void>): Promise<void> {
    try {
      await work();
    } catch (error) {
      const log = this.#nodes[0]?.log().slice(-6_000);
      throw new FixtureError(`${(error as Error).message}\n--- its log\n${log}`);
    }
  }

  async #settle(): Promise<void> {
    const seen = await eventually(
      "the cluster matches the model",
      async () => {
        await supervise(this.#hands.daemon);
        const observe = await this.#observe();
        const differences = this.#model.differences(observe);
        if (differences.length === 0) return observe;
        throw new FixtureError(differences.join("; "));
      },
      { ...PATIENT, intervalMs: 100 },
    );
    this.#model.settled(seen);
  }

  async #observe(): Promise<Seen> {
    const { cluster, daemon } = this.#hands;
    const status = await this.#admin.get(`/api/v1/namespaces/keelson-system/configmaps/keelson-status-${daemon.set}`);
    const { held } = JSON.parse(status?.data?.["status.json"] ?? '{"held":{"objects":[]}}');
    const listed = held.objects.map(({ object }: { object: { kind: string; name: string } }) =>
      keyOf(object.kind, object.name),
    );
    return { objects: await cluster.observe(), listed: new Set(listed) };
  }

  async #versions(): Promise<string> {
    const objects = await this.#hands.cluster.observe();
    return [...objects].map(([key, { metadata }]) => `${key}@${metadata.resourceVersion}`).join(" ");
  }
}

/** Adds the CRD and its custom resources to the prune list. */
function environmentOf(name: string): Readonly<Record<string, string>> {
  const kinds = ["apiextensions.k8s.io/v1/CustomResourceDefinition", `${name}.dev/v1/Widget`];
  return { KUBECTL_EXTRA_PRUNE_WHITELIST: kinds.join(" ") };
}

/**
 * Restarts the daemon, as a kubelet would, if SIGHUP has killed it. That can happen early in the daemon's startup. Throws if
 * the daemon exited for any other reason.
 */
async function supervise(daemon: KeelsonProcess): Promise<void> {
  daemon.signal("SIGCONT");
  if (daemon.isRunning) return;
  const { code, signal } = await daemon.ended();
  if (signal !== "SIGHUP") throw new FixtureError(`the daemon has exited by itself: ${signal ?? code}`);
  daemon.start();
}
