// Tests random life cycles of whole add-ons, as plain files and as packages. After each random operation, the model knows
// exactly which objects must exist.
import { existsSync } from "node:fs";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { afterAll, beforeAll, expect, it } from "vitest";
import type { KubeObject } from "../../src/object/index.ts";
import { describeWithControlPlane, eventually } from "../control-plane/index.ts";
import type { Daemon } from "../integration/addon-fixture/daemon.ts";
import {
  Admin,
  clusterObject,
  configMap,
  file,
  object,
  pathOf,
  reconciled,
  service,
  startDaemon,
} from "../integration/addon-fixture/index.ts";
import { Random } from "../random.ts";
import { playAll } from "./play-all.ts";

const COUNT = Math.ceil(Number(process.env.KEELSON_MODEL_SEQUENCES ?? "100") / 5);
/** Extra seeds that always run. Each has revealed a bug: Keelson deleted an object although its replacement had failed. */
const REGRESSIONS = [194_728_505, 7_000_012, 7_000_015, 7_000_022];
const STEPS = 12;
const SETTLE_MS = 300;
const PATIENT = { timeoutMs: 60_000, intervalMs: 200 };

/**
 * One add-on. It has a webhook with its Service, a ServiceAccount (a kind that is not in the prune list), and a ConfigMap
 * whose name changes with each release.
 */
class Addon {
  readonly name: string;
  form: "plain" | "package" | undefined;
  isInvalid = false;
  /** Objects that must exist, by path, with the uid that was first seen. */
  readonly live = new Map<string, string | undefined>();
  /** Objects that must not exist. */
  readonly gone = new Set<string>();
  /** Objects whose prune Keelson has blocked ("held") before. It may block their prune again while any add-on is invalid. */
  readonly wasHeld = new Set<string>();
  #release = 0;

  constructor(name: string) {
    this.name = name;
  }

  release(daemon: Daemon, form: "plain" | "package", isRejected: boolean) {
    const { name } = this;
    this.#release += 1;
    const webhooks = [
      {
        name: "v.example.test",
        sideEffects: "None",
        admissionReviewVersions: ["v1"],
        clientConfig: { service: { namespace: "default", name } },
      },
    ];
    const lasting = [
      clusterObject("admissionregistration.k8s.io/v1", "ValidatingWebhookConfiguration", name, { webhooks }),
      service(name),
      this.#account,
    ];
    const renamed = configMap(`${name}-${this.#release}`, { [isRejected ? "not a key" : "a"]: "1" });
    if (form !== this.form) this.#removeFiles(daemon);
    this.form = form;
    this.#write(daemon, [...lasting, renamed]);
    this.isInvalid = isRejected;
    const paths = (isRejected ? lasting : [...lasting, renamed]).map(pathOf);
    for (const path of this.live.keys())
      if (!paths.includes(path)) isRejected ? this.wasHeld.add(path) : this.#drop(path);
    for (const path of paths) {
      this.gone.delete(path);
      this.wasHeld.delete(path);
      this.live.set(path, this.live.get(path));
    }
  }

  spoil(daemon: Daemon, text: string) {
    if (this.form === undefined) return;
    daemon.write(this.#file, text);
    this.isInvalid = true;
    for (const path of this.live.keys()) this.wasHeld.add(path);
  }

  uninstall(daemon: Daemon) {
    if (this.form === undefined) return;
    this.#removeFiles(daemon);
    for (const path of this.live.keys())
      if (this.form === "package" || path !== pathOf(this.#account)) this.#drop(path);
    this.form = undefined;
    this.isInvalid = false;
  }

  get #account() {
    return object("v1", "ServiceAccount", this.name);
  }

  get #file() {
    return this.form === "plain" ? `${this.name}.yaml` : `${this.name}/release.yaml`;
  }

  #write(daemon: Daemon, objects: KubeObject[]) {
    daemon.write(this.#file, file(...(this.form === "plain" ? objects.map(reconciled) : objects)));
    const descriptor = {
      apiVersion: "keelson.dev/v1alpha1",
      kind: "Addon",
      metadata: { name: this.name },
      spec: { manifests: ["release.yaml"] },
    };
    if (this.form === "package") daemon.write(`${this.name}/keelson.yaml`, JSON.stringify(descriptor));
  }

  #removeFiles(daemon: Daemon) {
    for (const path of [this.name, `${this.name}.yaml`]) if (existsSync(join(daemon.path, path))) daemon.remove(path);
  }

  #drop(path: string) {
    this.live.delete(path);
    this.gone.add(path);
  }
}

const OPERATIONS: Record<string, (addon: Addon, daemon: Daemon) => void> = {
  "is released as a plain file": (addon, daemon) => addon.release(daemon, "plain", false),
  "is released as a package": (addon, daemon) => addon.release(daemon, "package", false),
  "has a rejected plain release": (addon, daemon) => addon.release(daemon, "plain", true),
  "has a rejected package release": (addon, daemon) => addon.release(daemon, "package", true),
  "gets a syntax error": (addon, daemon) => addon.spoil(daemon, "a: ["),
  "is truncated": (addon, daemon) => addon.spoil(daemon, ""),
  "is uninstalled": (addon, daemon) => addon.uninstall(daemon),
};

describeWithControlPlane("random life cycles of add-ons", (plane) => {
  let admin: Admin;
  beforeAll(async () => {
    admin = await Admin.of(plane());
  });
  afterAll(() => admin.close());

  async function check(addons: Addon[]) {
    for (const { name, live, gone, wasHeld } of addons) {
      for (const [path, uid] of live) {
        const { metadata } = await admin.find(path);
        expect(metadata.uid, `${path} was recreated`).toBe(uid ?? metadata.uid);
        live.set(path, metadata.uid);
      }
      const mayBeHeld = (path: string) => wasHeld.has(path) && addons.some(({ isInvalid }) => isInvalid);
      for (const path of gone)
        if (!mayBeHeld(path)) expect((await admin.get(path))?.kind, `${path} exists`).toBeUndefined();
      const backend = await admin.get(pathOf(service(name)));
      const webhook = await admin.get(`/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/${name}`);
      expect(webhook !== undefined && backend === undefined, `webhook ${name} has no backend`).toBe(false);
    }
    return true;
  }

  async function play(seed: number) {
    const random = new Random(seed);
    const set = `life-${seed}`;
    const addons = ["a", "b"].map((name) => new Addon(`${set}-${name}`));
    const marker = (step: number) => reconciled(configMap(set, { step: String(step) }));
    const options = { set, prune: { settleMs: SETTLE_MS }, revisions: { namespace: "keelson-system", limit: 3 } };
    let daemon = await startDaemon(plane(), { ...options, files: { "z.yaml": file(marker(0)) } });
    await daemon.converged();
    const story: string[] = [];
    for (let step = 1; step <= STEPS; step += 1) {
      const [addon, [what, operation], isDown] = [
        random.pick(addons),
        random.pick(Object.entries(OPERATIONS)),
        random.chance(0.25),
      ];
      story.push(`${addon.name} ${what}${isDown ? " while the daemon is down" : ""}`);
      if (isDown) await daemon.stop();
      operation(addon, daemon);
      daemon.write("z.yaml", file(marker(step)));
      if (isDown) daemon = await startDaemon(plane(), { ...options, directory: daemon.path });
      try {
        await eventually(
          "the files are read",
          async () => (await admin.get(pathOf(marker(step))))?.data.step === String(step),
          PATIENT,
        );
        await pause(3 * SETTLE_MS);
        await eventually("the cluster equals the model", () => check(addons), PATIENT);
        await eventually(
          "every apply was tried",
          () => daemon.controller.view()?.status().phase !== "progressing",
          PATIENT,
        );
      } catch (cause) {
        throw new Error(`seed ${seed}:\n${story.join("\n")}\n${daemon.log.slice(-12).join("\n")}`, { cause });
      }
    }
  }

  it("deletes what was removed, and nothing that is rejected, unreadable, moved or outside the prune list", {
    timeout: 60_000 * (COUNT + REGRESSIONS.length),
  }, async () => {
    await Promise.all(REGRESSIONS.map(play));
    await playAll(COUNT, 6, play);
  });
});
