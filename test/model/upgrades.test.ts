// Random upgrades with overrides, a dependency and automatic rollback, interrupted by restarts and failovers.
import { rmSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { expect, it } from "vitest";
import { parseControl } from "../../src/controllers/addon/index.ts";
import type { KubeObject, ObjectRef } from "../../src/object/index.ts";
import { folderOf, writeFiles } from "../../src/render/packages.case.ts";
import { withOverrides } from "../../src/source/index.ts";
import { describeWithControlPlane, eventually } from "../control-plane/index.ts";
import type { Daemon } from "../integration/addon-bed/daemon.ts";
import { configMap, file, HandElector, pathOf, startDaemon } from "../integration/addon-bed/index.ts";
import { workload } from "../integration/addon-bed/simulated-node.ts";
import {
  addonDescriptor,
  limited,
  PATIENT,
  plain,
  RolloutCluster,
  waitingFor,
} from "../integration/addon-bed/upgrades.ts";
import { Random } from "../random.ts";
import { playAll } from "./play-all.ts";

const COUNT = Math.ceil(Number(process.env.KEELSON_MODEL_SEQUENCES ?? "100") / 10);
const STEPS = 12;
const SETTLE_MS = 500;

/** Two add-ons: `base` has a workload, and `app` waits for it. The model writes their files and knows what must be live. */
class Model {
  readonly set: string;
  readonly directory = folderOf();
  readonly overrides = folderOf();
  base: "healthy" | "rolled back" | "resumed" = "healthy";
  /** Image tags of all releases of `base`. Each release has its own ConfigMap. */
  readonly tags: string[] = [];
  /** The data of the ConfigMap of `app`: as the files have it, and as it must be in the cluster. */
  wanted = { release: "", local: "vendor" };
  live = this.wanted;
  readonly #isPackage: Readonly<Record<"base" | "app", boolean>>;

  constructor(seed: number) {
    this.set = `up-${seed}`;
    this.#isPackage = { base: seed % 2 === 0, app: seed % 4 < 2 };
  }

  get healthyTag() {
    return this.tags.findLast((tag) => !tag.startsWith("bad"));
  }

  get liveTag() {
    return this.base === "resumed" ? this.tags.at(-1) : this.healthyTag;
  }

  releaseBoth(tag: string) {
    const isBad = tag.startsWith("bad");
    this.#write("base", [limited(isBad ? "1s" : "15s", workload(this.set, tag)), configMap(`${this.set}-${tag}`)]);
    this.tags.push(tag);
    this.base = isBad ? "rolled back" : "healthy";
    this.releaseApp(tag);
  }

  releaseApp(release: string) {
    const object = configMap(this.set, { release, local: "vendor" });
    this.#write("app", [this.#isPackage.app ? object : waitingFor("base", object)], { "keelson.dev/after": "base" });
    this.#want({ release });
  }

  override(local: string) {
    // Removing the last override would need a confirmation.
    writeFiles(this.overrides, { "other.yaml": file(configMap("other", { local: "other" })) });
    if (local === "vendor") rmSync(join(this.overrides, "app.yaml"), { force: true });
    else writeFiles(this.overrides, { "app.yaml": file(configMap(this.set, { local })) });
    this.#want({ local });
    // A descriptor delays only renders, and an override of a rendered object needs none.
    if (this.#isPackage.app) this.live = { ...this.live, local };
  }

  #want(change: object) {
    this.wanted = { ...this.wanted, ...change };
    if (this.base === "healthy") this.live = this.wanted;
  }

  #write(name: "base" | "app", objects: KubeObject[], annotations = {}) {
    const packaged = {
      [`${name}/keelson.yaml`]: addonDescriptor(name, annotations),
      [`${name}/release.yaml`]: file(...objects),
    };
    writeFiles(this.directory, this.#isPackage[name] ? packaged : { [`${name}.yaml`]: plain(...objects) });
  }
}

describeWithControlPlane("random upgrades", (plane) => {
  const cluster = new RolloutCluster(plane);
  const operations: Record<string, (model: Model, step: string, daemon: Daemon) => unknown> = {
    "a good release": (model, step) => model.releaseBoth(step),
    "a bad release": (model, step) => model.releaseBoth(`bad${step}`),
    "another bad release": (model, step) => model.releaseBoth(`bad${step}`),
    "a release of the dependent": (model, step) => model.releaseApp(step),
    "an override": (model, step) => model.override(step),
    "no override": (model) => model.override("vendor"),
    "an invalid override": ({ overrides }, step) =>
      writeFiles(overrides, { "app.yaml": Number(step) % 2 ? "" : "a: [" }),
    drift: ({ set }) => cluster.admin.patch(pathOf(configMap(set)), { data: { release: "drift", local: "drift" } }),
    resume: (model, _, daemon) => {
      if (model.base === "rolled back") model.base = "resumed";
      return daemon.resume();
    },
  };

  /** `uids` has the uid of each ConfigMap of a healthy release: an early prune would recreate it. */
  async function check(model: Model, daemon: Daemon, uids: Map<string, string | undefined>) {
    const { set, base, tags, healthyTag, liveTag, live, wanted } = model;
    const { pins = [], dependencies = [], upgrades = [], revision } = daemon.controller.view()?.status() ?? {};
    expect(pins.map(({ automatic }) => automatic)).toEqual(base === "rolled back" ? [true] : []);
    expect(upgrades.map(({ suspended }) => suspended)).toEqual(
      base === "resumed" ? [expect.stringContaining("once")] : [],
    );
    expect(dependencies).toHaveLength(live.release === wanted.release && live.local === wanted.local ? 0 : 1);
    const stored = await cluster.admin.get(
      `/api/v1/namespaces/keelson-system/configmaps/${daemon.names.controlConfigMap}`,
    );
    const { rejected } = parseControl({ data: stored?.data ?? {}, writers: new Map() });
    expect(
      [...(rejected?.values() ?? [])].flatMap((each) => each.rejected),
      "rollbacks so far",
    ).toHaveLength(tags.filter((tag) => tag.startsWith("bad")).length);
    expect(await cluster.tag(set)).toBe(liveTag);
    expect((await cluster.admin.find(pathOf(configMap(set)))).data).toEqual(live);
    // A successor finds the applied version of a waiting object only in a revision, so the next kill must not precede it.
    const newest = await cluster.keelson(set, "show", String(revision), "-o", "json");
    const { contents } = JSON.parse(newest.out);
    const app = contents.find(
      ({ object }: { object: ObjectRef }) => object.kind === "ConfigMap" && object.name === set,
    );
    expect(app?.manifest.data, "the newest revision").toEqual(live);
    for (const tag of tags) {
      const uid = (await cluster.admin.get(pathOf(configMap(`${set}-${tag}`))))?.metadata.uid;
      expect(uid !== undefined, `the ConfigMap of ${tag} exists`).toBe(tag === healthyTag || tag === liveTag);
      if (tag === healthyTag) expect(uid).toBe(uids.set(tag, uids.get(tag) ?? uid).get(tag));
    }
    return true;
  }

  async function follower({ set, directory, overrides }: Model, instance: string) {
    const elector = new HandElector();
    const source = withOverrides({ root: directory, settleMs: 50 }, { root: overrides, settleMs: 50 });
    const daemon = await startDaemon(plane(), {
      set,
      directory,
      source,
      elector,
      instance,
      prune: { settleMs: SETTLE_MS },
      revisions: { namespace: "keelson-system", limit: 2 },
    });
    return () => {
      elector.set({ kind: "leading", holder: instance, term: instance });
      return daemon;
    };
  }

  async function play(seed: number) {
    const [random, model, uids] = [new Random(seed), new Model(seed), new Map<string, string | undefined>()];
    model.releaseBoth("0");
    model.override("0");
    let daemon = (await follower(model, "first"))();
    await daemon.knowsHealthy(seed % 2 === 0 ? "base" : "base.yaml");
    await eventually("both are installed", () => check(model, daemon, uids), PATIENT);
    const story: string[] = [];
    for (let step = 1; step <= STEPS; step += 1) {
      const [[what, operation], interruption, afterMs] = [
        random.pick(Object.entries(operations)),
        random.pick(["nothing", "a kill", "a restart", "a failover"]),
        random.pick([0, 300, 1_500]),
      ];
      story.push(`${what}, then ${interruption} after ${afterMs} ms`);
      const standby = interruption === "a failover" ? await follower(model, `standby-${step}`) : undefined;
      await operation(model, String(step), daemon);
      if (interruption !== "nothing") {
        await pause(afterMs);
        await (interruption === "a kill" ? daemon.kill() : daemon.stop());
        daemon = (standby ?? (await follower(model, `restarted-${step}`)))();
      }
      await pause(2 * SETTLE_MS);
      await eventually("the cluster equals the model", () => check(model, daemon, uids), PATIENT).catch((cause) => {
        throw new Error(`seed ${seed}:\n${story.join("\n")}\n${daemon.log.slice(-12).join("\n")}`, { cause });
      });
    }
    await daemon.stop();
  }

  it("keeps overrides, applies no dependent early, and rolls each bad release back once", {
    timeout: COUNT * 150_000,
  }, async () => {
    await playAll(COUNT, 4, play);
  });
});
