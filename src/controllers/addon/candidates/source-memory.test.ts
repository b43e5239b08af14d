import { describe, expect, it } from "vitest";
import { type DesiredSet, resolveDesired } from "../../../engine/index.ts";
import type { ManifestSnapshot } from "../../../manifest/index.ts";
import type { ObjectRef } from "../../../object/index.ts";
import { snapshotOf } from "../samples.case.ts";
import type { SourceState } from "../state/saved-state.ts";
import { desiredAddons } from "./labels.ts";
import { factsOf } from "./source-facts.ts";
import { SourceMemory } from "./source-memory.ts";

const LABELS = "labels: {addonmanager.kubernetes.io/mode: Reconcile}";

/** A YAML manifest, with the substring `without` removed. */
function manifest(kind: string, name: string, without = ""): string {
  const group = kind === "Deployment" ? "apps/v1" : "v1";
  return `apiVersion: ${group}\nkind: ${kind}\nmetadata: {name: ${name}, ${LABELS}}\n`.replace(without, "");
}

const ref = (kind: string, name: string, namespace = "default"): ObjectRef => ({
  group: kind === "Deployment" ? "apps" : "",
  kind,
  namespace,
  name,
});

/** Simulates a directory that changes over time, and the SourceMemory that tracks it across restarts. */
class Story {
  memory: SourceMemory;
  readonly #kinds: Set<string> = new Set(["ConfigMap", "Deployment", "Service"]);

  constructor(state?: SourceState) {
    this.memory = new SourceMemory(state);
  }

  async declare(
    files: Readonly<Record<string, string>>,
    parts: Partial<ManifestSnapshot> = {},
    source = "here",
  ): Promise<DesiredSet> {
    const snapshot = snapshotOf(files, parts);
    const addons = desiredAddons(snapshot);
    const resources = { resource: "x", verbs: [], subresources: [], namespaced: true };
    const discovery = {
      find: async (gvk: { readonly group: string; readonly version: string; readonly kind: string }) =>
        this.#kinds.has(gvk.kind) ? { ...gvk, ...resources } : undefined,
    };
    const desired = await resolveDesired(addons.input, { discovery, defaultNamespace: "default" });
    this.memory.advance(desired, factsOf(snapshot, addons, { source, defaultNamespace: "default" }));
    return desired;
  }

  /** Makes the simulated API server stop serving this kind. */
  withdraw(kind: string): void {
    this.#kinds.delete(kind);
  }

  restart(...undesired: readonly string[]): void {
    this.memory = new SourceMemory(JSON.parse(JSON.stringify(this.memory.state(undesired))));
  }
}

const dns = ref("Deployment", "dns");
const DNS = "Deployment.apps/default/dns";
const whole = { "dns.yaml": manifest("Deployment", "dns"), "other.yaml": manifest("ConfigMap", "other") };
const rest = { "other.yaml": manifest("ConfigMap", "other") };

/** Returns a simulated directory that initially declares all objects. */
async function begun(): Promise<Story> {
  const story = new Story();
  await story.declare(whole);
  return story;
}

describe("an object that is removed while its file is renamed", () => {
  const kept = manifest("ConfigMap", "kept");
  const before = { "dns.yaml": `${manifest("Deployment", "dns")}---\n${kept}` };

  it("belongs to the new file, also after a restart", async () => {
    const story = new Story();
    await story.declare(before);
    await story.declare({ "core.yaml": kept });
    story.restart(DNS);

    expect(story.memory.fileOf(dns)).toBe("core.yaml");
  });

  it.each([
    ["at once", [], "dns.yaml"],
    ["after it was missing", [{ "core.yaml": kept }], "core.yaml"],
  ])("is protected if the former file is empty %s", async (_, between, file) => {
    const story = new Story();
    for (const files of [before, ...between]) await story.declare(files);
    await story.declare({ "core.yaml": kept }, { blank: new Set(["dns.yaml"]) });

    expect(story.memory.doubtOf(dns)).toContain("dns.yaml");
    expect(story.memory.fileOf(dns)).toBe(file);
  });
});

describe("an object that is missing", () => {
  it.each(["db/keelson.yaml", "db/other.yaml"])("is protected if %s has become empty", async (file) => {
    const story = await begun();
    await story.declare(rest, { blank: new Set([file]) });
    story.restart(DNS);
    await story.declare(rest, { blank: new Set([file]) });

    expect(story.memory.doubtOf(dns)).toContain(file);
  });

  it.each([
    ["its file was removed", rest],
    ["its document was taken out", { ...whole, "dns.yaml": manifest("Service", "dns2") }],
    [
      "another one of its name stays without a label, as it always was",
      { ...rest, "dns.yaml": manifest("Service", "x") },
    ],
  ])("may be deleted if %s", async (_, files) => {
    const story = await begun();

    await story.declare(files);

    expect(story.memory.doubtOf(dns)).toBeUndefined();
    expect(story.memory.protectedBy(dns)).toBeUndefined();
  });

  it.each([
    ["its file is empty", { ...rest, "dns.yaml": "" }, "dns.yaml exists but declares nothing"],
    ["its file is empty as another breaks", { ...rest, "dns.yaml": "", "other.yaml": "a: [" }, "dns.yaml exists but"],
    ["its file breaks with another", { ...rest, "a.yaml": "a: [", "dns.yaml": "a: [" }, "dns.yaml has an error"],
    ["its file holds comments alone", { ...rest, "dns.yaml": "# soon\n" }, "declares nothing"],
    ["its file cannot be read", { ...rest, "dns.yaml": "a: [" }, "dns.yaml has an error"],
    [
      "another file broke as it left",
      { "other.yaml": "a: [", "more.yaml": manifest("Service", "x") },
      "other.yaml has an error",
    ],
    ["the directory declares nothing", {}, "missing or empty"],
  ])("is held if %s", async (_, files, reason) => {
    const story = await begun();

    await story.declare(files);

    expect(story.memory.doubtOf(dns)).toContain(reason);
    story.restart(DNS);
    await story.declare(files);
    expect(story.memory.doubtOf(dns)).toContain(reason);
  });

  it.each([
    ["a typo in its kind", manifest("Deployment", "dns").replace("kind: Deployment", "kind: Deploymnt")],
    [
      "a typo in its apiVersion",
      manifest("Deployment", "dns").replace("apps/v1", "aps/v1").replace("Deployment", "Deploymen"),
    ],
    ["a typo in its label", manifest("Deployment", "dns").replace("mode: Reconcile", "mode: Reconcil")],
    ["no label", manifest("Deployment", "dns", LABELS)],
    ["no kind", manifest("Deployment", "dns", "kind: Deployment\n")],
    [
      "another namespace and no label",
      manifest("Deployment", "dns", LABELS).replace("name: dns", "name: dns, namespace: x"),
    ],
  ])("is protected by a document with %s", async (_, text) => {
    const story = await begun();

    await story.declare({ ...rest, "dns.yaml": text });

    expect(story.memory.protectedBy(dns)).toMatch(/^dns\.yaml:1 still names it/);
    story.restart(DNS);
    await story.declare({ ...rest, "dns.yaml": text });
    expect(story.memory.protectedBy(dns)).toMatch(/^dns\.yaml:1 still names it/);
  });

  it("is protected by a document whose version is no longer served, even in another group", async () => {
    const story = await begun();

    story.withdraw("Deployment");
    await story.declare(whole);

    expect(story.memory.protectedBy({ ...dns, group: "extensions" })).toContain("does not serve apps/v1 Deployment");
  });

  it("is not protected by a document that existed together with its own", async () => {
    const story = new Story();
    const unlabelled = manifest("ConfigMap", "dns", LABELS);
    await story.declare({ ...rest, "dns.yaml": `${manifest("Deployment", "dns")}---\n${unlabelled}` });

    await story.declare({ ...rest, "dns.yaml": unlabelled });

    expect(story.memory.protectedBy(dns)).toBeUndefined();
    expect(story.memory.protectedBy(ref("ConfigMap", "dns"))).toContain("no label selects it");
  });

  it.each([
    ["does not parse", "a: ["],
    ["has a mistyped label", manifest("Deployment", "dns").replace("mode: Reconcile", "mode: Reconcil")],
  ])("stays held if a new file that %s becomes empty, until that file is removed", async (_, text) => {
    const story = await begun();
    await story.declare({ ...rest, "new.yaml": text });

    await story.declare({ ...rest, "new.yaml": "" });
    story.restart(DNS);
    await story.declare({ ...rest, "new.yaml": "" });

    expect(story.memory.doubtOf(dns)).toContain("new.yaml exists but declares nothing");
    await story.declare(rest);
    expect(story.memory.doubtOf(dns)).toBeUndefined();
  });

  it("is not held by a file that was empty before", async () => {
    const story = new Story();

    for (const files of [whole, whole, rest]) await story.declare({ ...files, "old.yaml": "" });

    expect(story.memory.doubtOf(dns)).toBeUndefined();
  });

  it("is held only while a former mount point is not mounted", async () => {
    const story = new Story();
    const mounts = new Set(["site"]);
    await story.declare({ ...rest, "site/dns.yaml": manifest("Deployment", "dns") }, { mounts });

    await story.declare(rest);
    expect(story.memory.doubtOf(dns)).toContain("the folder site is no longer mounted");
    story.restart(DNS);
    await story.declare(rest);
    expect(story.memory.doubtOf(dns)).toContain("the folder site is no longer mounted");
    await story.declare(rest, { mounts });
    expect(story.memory.doubtOf(dns)).toBeUndefined();
  });

  it("is held while one of two files that declared it is empty, and the other is gone", async () => {
    const story = new Story();
    await story.declare({ ...whole, "dns2.yaml": manifest("Deployment", "dns") });

    for (const files of [
      { ...rest, "dns.yaml": "" },
      { ...rest, "dns2.yaml": "" },
    ]) {
      await story.declare(files);
      expect(story.memory.doubtOf(dns)).toContain("exists but declares nothing");
      story.restart(DNS);
      await story.declare(files);
      expect(story.memory.doubtOf(dns)).toContain("exists but declares nothing");
    }
    await story.declare(rest);
    expect(story.memory.doubtOf(dns)).toBeUndefined();
  });

  it("stays held if the directory was empty and fills again", async () => {
    const story = await begun();

    await story.declare({});
    await story.declare(rest);

    expect(story.memory.doubtOf(dns)).toContain("missing or empty");
  });

  it.each([
    ["may be deleted if the empty directory gets the same files back", ["b"], undefined],
    ["stays held if the empty directory gets other files", ["c"], expect.stringContaining("missing or empty")],
    ["may be deleted if the same files come back in two steps", ["c", "b"], undefined],
    ["stays held by an earlier time that it was empty", ["c", "", "c"], expect.stringContaining("missing or empty")],
  ])("%s, even after a restart", async (_, digests, doubt) => {
    const story = await begun();
    await story.declare(rest, { contentDigest: "b" });
    await story.declare({}, { contentDigest: "" });
    story.restart(DNS);

    for (const contentDigest of digests) await story.declare(contentDigest === "" ? {} : rest, { contentDigest });

    expect(story.memory.doubtOf(dns)).toEqual(doubt);
  });

  it("may be deleted if its file was invalid all along, even after a restart", async () => {
    const story = new Story();
    const broken = { "broken.yaml": "a: [", "blank.yaml": "" };
    await story.declare({ ...whole, ...broken });

    story.restart();
    await story.declare({ ...rest, ...broken });

    expect(story.memory.doubtOf(dns)).toBeUndefined();
  });
});

describe("the stored state", () => {
  it("stays the same across restarts while the directory is unchanged", async () => {
    const story = new Story();
    const files = { ...whole, "broken.yaml": "a: [", "blank.yaml": "" };
    await story.declare(files);
    const stored = story.memory.state([]);

    story.restart();
    await story.declare(files);
    await story.declare(files);

    expect(story.memory.state([])).toEqual(stored);
    await story.declare({});
    const emptied = story.memory.state([]);
    story.restart();
    await story.declare({});
    expect(story.memory.state([])).toEqual(emptied);
  });
});

describe("a source that takes over", () => {
  it("holds objects that its first set lacks, even after a restart, and allows later removals", async () => {
    const story = await begun();
    story.restart();

    await story.declare({ ...rest, "new.yaml": manifest("Service", "new") }, {}, "there");
    expect(story.memory.doubtOf(dns)).toContain(
      "from another source (path, --source or default namespace), and there does not declare it",
    );
    story.restart(DNS);
    await story.declare(rest, {}, "there");

    expect(story.memory.doubtOf(dns)).toContain(
      "from another source (path, --source or default namespace), and there does not declare it",
    );
    expect(story.memory.wasElsewhere(dns)).toBe(true);
    expect(story.memory.doubtOf(ref("Service", "new"))).toBeUndefined();
    expect(story.memory.wasElsewhere(ref("Service", "new"))).toBe(false);
  });

  it("is the same source after a restart, so objects removed meanwhile may be deleted", async () => {
    const story = await begun();

    story.restart();
    await story.declare(rest);

    expect(story.memory.doubtOf(dns)).toBeUndefined();
  });

  it("is any source if the previous one is unknown", async () => {
    const story = new Story();

    await story.declare(rest);

    expect(story.memory.doubtOf(dns)).toContain("from another source");
  });
});

it("an error protects only the object that it hides, after two leaders with older files", async () => {
  const [story, broken] = [await begun(), { "dns.yaml": "", "a.yaml": manifest("Service", "a") }];
  await story.declare({ ...rest, ...broken });
  story.restart(DNS);
  for (const _leader of [1, 2]) {
    story.memory.suspend(true);
    // Such a leader applies the hidden object from a revision, so it is not among the undesired ones.
    story.restart();
  }

  await story.declare(broken);

  expect(story.memory.doubtOf(dns)).toContain("dns.yaml");
  expect(story.memory.doubtOf(ref("ConfigMap", "other"))).toBeUndefined();
});

describe("another leader's state", () => {
  it("applies, together with errors that only this instance sees", async () => {
    const [theirs, ours] = [await begun(), await begun()];
    await ours.declare({ ...rest, "dns.yaml": "" });
    await theirs.declare({ ...whole, "a.yaml": manifest("Service", "a") });
    await theirs.declare({ ...whole, "a.yaml": "" });

    ours.memory.remember(theirs.memory.state(["Service/default/a"]));

    expect(ours.memory.doubtOf(dns)).toContain("dns.yaml");
    expect(ours.memory.fileOf(ref("Service", "a"))).toBe("a.yaml");
    expect(ours.memory.doubtOf(ref("Service", "a"))).toMatch(/^dns.yaml/);
  });
});

describe("a directory that was empty before this instance became the leader", () => {
  it.each([
    ["blocks deletions while a part of it is still missing", rest, expect.stringContaining("missing or empty")],
    ["blocks nothing once all of it has been back", whole, undefined],
  ])("%s", async (_, restored, doubt) => {
    const [theirs, ours] = [await begun(), await begun()];
    await ours.declare({});
    await ours.declare(restored);
    await ours.declare(rest);

    ours.memory.remember(theirs.memory.state([]));

    expect(ours.memory.doubtOf(dns)).toEqual(doubt);
  });
});
