// Plays the changes of one seed with the real commands and the real Helm, on the embedded API server, and judges each.
import { createPrivateKey, X509Certificate } from "node:crypto";
import { expect } from "vitest";
import { StateStore } from "../../src/addons/index.ts";
import { descriptor, inFolder } from "../../src/addons/render/packages.case.ts";
import { type Cluster, cluster } from "../../src/commands/cli/environments.case.ts";
import { Random } from "../random.ts";
import { COMBINED, Draws, EDITS } from "./changes.ts";
import { type Chart, FORMS, filesOf, type Place, pathOf, STORE_CRD, valueIn } from "./charts.ts";
import { commandsOf, RELEASES } from "./last-release.ts";
import { helmInstall } from "./oracles.ts";

/** How often each kind of change was made, and how often it waited. */
export type Tally = Map<string, { made: number; waited: number }>;

/** The values of one owner: by form, and those of a salted form by place. */
type Values = Map<string, string>;

/** The data of each Secret and ConfigMap, by its name. */
type Settings = Readonly<Record<string, Readonly<Record<string, string>> | undefined>>;

const NEVER_WAIT: readonly string[] = ["unrelated", "append a user"];
const STEPS = [...Object.keys(EDITS), "unrelated", "append a user", "rollback", "rollback", "new passwords"];
const STARTS = ["installation", "installation", "take-over", "last release"] as const;

/** One chart in one cluster. */
export class History {
  /** What has happened, for a failure's message. */
  readonly log: string[] = [];
  readonly #draws: Draws;
  readonly #tally: Tally;
  readonly #known: Map<string, Values> = new Map();
  readonly #release: string;
  /** Whether this release has rendered what runs, and so knows the inputs of its computed fields. */
  #hasRecord = true;
  #site!: Cluster;
  #chart: Chart;
  /** The version that a rollback restores. */
  #previous: { readonly chart: Chart; readonly revision: number } | undefined;

  constructor(seed: number, tally: Tally) {
    this.#draws = new Draws(new Random(seed));
    this.#tally = tally;
    this.#release = RELEASES[seed % RELEASES.length]!;
    this.#chart = this.#draws.chart();
  }

  /** Installs the chart, and makes `count` changes. */
  async play(count: number): Promise<void> {
    await this.#start();
    const { random } = this.#draws;
    for (let made = 0; made < count;) {
      // An upgrade costs much more time than an edit.
      const kinds = random.chance(0.4) ? random.pick(COMBINED) : undefined;
      const steps =
        kinds === undefined
          ? [random.pick(STEPS)]
          : Array.from({ length: Math.min(6, count - made) }, () => random.pick(kinds));
      made += steps.length;
      if (steps[0] === "new passwords") await this.#refresh();
      else if (steps[0] !== "rollback") await this.#edit(steps);
      else await (this.#previous === undefined ? this.#edit(["unrelated"]) : this.#rollBack(this.#previous));
    }
  }

  async #start(): Promise<void> {
    this.#site = await cluster({});
    const { client, root, environment } = this.#site;
    await client.raw("POST", "/apis/apiextensions.k8s.io/v1/customresourcedefinitions", { body: STORE_CRD });
    const start = this.#draws.random.pick(STARTS);
    this.#write(start, this.#chart);
    if (start === "take-over") {
      await helmInstall(this.#site, "db", filesOf(this.#chart).values);
      await this.#judge(this.#chart);
    }
    const run = start === "last release" ? commandsOf(this.#release) : undefined;
    this.#hasRecord = run === undefined;
    if (run === undefined) await this.#must("apply DIR --yes");
    else expect(await run(["apply", root, "--yes"], environment)).toMatchObject({ code: 0 });
    if (start !== "installation") this.#count(start, false);
    await this.#judge(this.#chart);
  }

  async #edit(names: readonly string[]): Promise<void> {
    const edited = names.reduce((chart, name) => EDITS[name]!(chart, this.#draws), this.#chart);
    const next = { ...edited, note: this.#draws.id("note") };
    const name = names.join(", ");
    const before = await this.#objects();
    const settings = await this.#settings();
    const revision = await this.#revision();
    this.#write(name, next);
    const { code, out, err } = await this.#site.run("apply DIR --yes");
    const said = (out + err).replace(/\s+/g, " ");
    const waits = said.includes("Nothing was written");
    for (const each of names.length === 1 ? names : names.map(() => "edits in a combination")) this.#count(each, waits);
    this.#count("(upgrades)", waits);
    if (waits) {
      this.log.push(said);
      expect(
        names.every((each) => NEVER_WAIT.includes(each)),
        said,
      ).toBe(false);
      expect(await this.#objects()).toEqual(before);
      expect(said).toMatch(/but \w+ [\w-]+: (?:data|spec|template)\S+ .* undo the edit/);
      // Only a user can know that the value which disappears is not the one that appears.
      if (name !== "replace a user" || !said.includes("generate only the new values with keelson adopt helm/db")) {
        this.#write("undo the edit", this.#chart);
        await this.#must("apply DIR --yes");
        return this.#judge(this.#chart);
      }
      await this.#must("adopt helm/db", "apply DIR --yes");
    } else expect(code, said).toBe(0);
    await this.#judgeComputed(settings, next, names);
    this.#hasRecord = true;
    this.#previous = { chart: this.#chart, revision };
    this.#chart = next;
    await this.#judge(next);
  }

  async #revision(): Promise<number> {
    const state = await new StateStore(this.#site.client, "").load(new AbortController().signal);
    return state?.addons.get("db")?.history.at(-1)?.revision ?? 0;
  }

  async #rollBack({ chart: target, revision }: { readonly chart: Chart; readonly revision: number }): Promise<void> {
    this.log.push("rollback");
    const { code, err } = await this.#site.run(`rollback db ${revision} --yes`);
    this.#count("rollback", code !== 0);
    if (code !== 0) return void expect(err).toMatch(/generated/);
    await this.#must("apply DIR --yes");
    // A rollback runs no hook.
    await this.#judge(target, { skipsHooks: true });
    await this.#must("resume db --yes", "apply DIR --yes");
    await this.#judge(this.#chart);
  }

  async #refresh(): Promise<void> {
    this.log.push("new passwords");
    await this.#must("refresh db --new-passwords --yes", "apply DIR --yes");
    this.#count("new passwords", false);
    const replaced = this.#chart.groups.flatMap(({ lookup, users }) => (lookup === undefined ? users : []));
    const before = replaced.map((user) => this.#known.get(user)?.get("plain"));
    for (const user of replaced) this.#known.delete(user);
    // Another salt is no other password.
    for (const values of this.#known.values())
      for (const key of values.keys()) if (key.includes(" ")) values.delete(key);
    await this.#judge(this.#chart);
    for (const [at, user] of replaced.entries()) expect(this.#known.get(user)?.get("plain")).not.toBe(before[at]);
  }

  /** Every owner has its own value in all copies, no owner has another's, and the declared text is that of the chart. */
  async #judge(chart: Chart, { skipsHooks = false } = {}): Promise<void> {
    expect(await this.#site.data("note")).toEqual({ v: chart.note });
    for (const { users, places } of chart.groups)
      for (const place of places.filter(({ layout }) => !skipsHooks || layout !== "hook")) {
        const object = JSON.parse((await this.#site.client.raw("GET", pathOf(place))).body);
        for (const user of users) this.#judgeValue(object, place, user);
      }
    if (chart.hasExtras) await this.#judgeExtras(chart);
    await this.#judgeCertificate(chart);
  }

  /** The key, the certificate, its CA and the webhook's CA are of one render. */
  async #judgeCertificate({ host }: Chart): Promise<void> {
    const { ca = "", crt = "", key = "" } = (await this.#settings()).tls ?? {};
    const path = "/apis/admissionregistration.k8s.io/v1/validatingwebhookconfigurations/db";
    const { webhooks } = JSON.parse((await this.#site.client.raw("GET", path)).body);
    const certificate = new X509Certificate(atob(crt));
    expect(webhooks[0].clientConfig.caBundle).toBe(ca);
    expect(certificate.subjectAltName).toBe(`DNS:${host}`);
    expect(certificate.verify(new X509Certificate(atob(ca)).publicKey)).toBe(true);
    expect(certificate.checkPrivateKey(createPrivateKey(atob(key)))).toBe(true);
  }

  /** A certificate and a salt change only with their inputs, and an unrelated edit changes nothing but the note. */
  async #judgeComputed(before: Settings, next: Chart, edits: readonly string[]): Promise<void> {
    const after = await this.#settings();
    if (next.host === this.#chart.host) expect(after.tls).toEqual(before.tls);
    if (!this.#hasRecord) return;
    expect(after.salted).toEqual(before.salted);
    if (!next.hasExtras && edits.every((edit) => edit === "unrelated"))
      expect(after).toEqual({ ...before, note: after.note });
  }

  async #settings(): Promise<Settings> {
    const [secrets = "", configMaps = ""] = await this.#objects();
    const all = [secrets, configMaps].flatMap((list) => JSON.parse(list));
    const own = all.filter(({ metadata }) => !metadata.name.startsWith("sh.helm."));
    return Object.fromEntries(own.map(({ metadata, data }) => [metadata.name, data]));
  }

  #judgeValue(object: Record<string, unknown>, place: Place, user: string): void {
    const where = `${user} in ${place.id} (${place.layout}, ${place.form})`;
    const value = valueIn(object, place, user) ?? expect.fail(`${where} is missing: ${JSON.stringify(object)}`);
    const values = this.#known.get(user) ?? new Map<string, string>();
    const form = FORMS[place.form];
    const key = "isSalted" in form ? `${place.form} ${place.id} ${place.object}` : place.form;
    const plain = values.get("plain");
    if (plain !== undefined)
      expect(form.fits(value, plain, user), `${where} is no copy of ${plain}: ${value}`).toBe(true);
    // A hash that can be checked may get another salt.
    if (place.form !== "encrypted") expect(value, where).toBe(values.get(key) ?? value);
    this.#known.set(user, values.set(key, value));
    const others = [...this.#known].filter(([other, theirs]) => other !== user && [...theirs.values()].includes(value));
    expect(
      others.map(([other]) => other),
      `${where} has the value of another`,
    ).toEqual([]);
  }

  async #judgeExtras({ note }: Chart): Promise<void> {
    const { v } = (await this.#site.data("order")) as { v: string };
    expect(v.split(/[, ]/).sort()).toEqual([..."abcdef", note, `of-${note}`]);
    const since = JSON.stringify(await this.#site.data("since"));
    if (!this.#known.has("since") || this.log.at(-1) === "new passwords")
      this.#known.set("since", new Map([["time", since]]));
    expect(since).toBe(this.#known.get("since")?.get("time"));
  }

  async #objects(): Promise<readonly string[]> {
    const paths = ["secrets", "configmaps", "podtemplates"].map((kind) => `/api/v1/namespaces/default/${kind}`);
    const lists = [...paths, "/apis/example.test/v1/namespaces/default/stores"].map((path) =>
      this.#site.client.raw("GET", path),
    );
    return (await Promise.all(lists)).map(({ body }) => JSON.stringify(JSON.parse(body).items));
  }

  #write(what: string, chart: Chart): void {
    const { files, values } = filesOf(chart);
    this.log.push(`${what}: ${JSON.stringify(chart.groups)}`);
    this.#site.write(
      inFolder("db", { ...files, "keelson.yaml": descriptor({ chart: "chart", values }, "db", "default") }),
    );
  }

  async #must(...lines: readonly string[]): Promise<void> {
    for (const line of lines) {
      const { code, out, err } = await this.#site.run(line);
      expect(code, `${line}: ${out}${err}`).toBe(0);
    }
  }

  #count(name: string, waits: boolean): void {
    const { made = 0, waited = 0 } = this.#tally.get(name) ?? {};
    this.#tally.set(name, { made: made + 1, waited: waited + Number(waits) });
  }
}
