import { describe, expect, it } from "vitest";
import { UnrecordedVersions } from "./unrecorded-versions.ts";

const object = (name: string, digest: string, mode = "Reconcile") => ({
  digest,
  mode,
  manifest: { origin: { file: `${name}/objects.yaml` }, package: { name } },
});
const setOf = (objects: object) =>
  ({ remarks: [], objects: new Map(Object.entries(objects).map(([key, each]) => [key, { key, ...each }])) }) as never;

it("counts no change for a package that becomes the first to declare a shared Namespace", async () => {
  const versions = new UnrecordedVersions({ store: { list: async () => [] } } as never);
  const web = { "ConfigMap/apps/web": object("web", "1") };
  const before = { "Namespace/apps": object("db", "db", "EnsureExists"), "ConfigMap/apps/db": object("db", "1") };
  await versions.begin({ signal: new AbortController().signal } as never, setOf({ ...before, ...web }), false);

  const changed = versions.changedBy(setOf({ "Namespace/apps": object("web", "web", "EnsureExists"), ...web }));

  expect([...changed]).toEqual(["db"]);
});

describe("a new leader", () => {
  const [db, web] = [{ "ConfigMap/apps/db": object("db", "1") }, { "ConfigMap/apps/web": object("web", "1") }];
  const edited = setOf({ ...db, "ConfigMap/apps/web": object("web", "2") });
  const entry = (name: string) => ({ digest: "1", mode: "Reconcile", file: `${name}/objects.yaml`, package: { name } });
  const recorded = { "ConfigMap/apps/db": entry("db"), "ConfigMap/apps/web": entry("web") };

  async function lead(desired: never, members: object = recorded, errorDigests: object = {}) {
    const store = {
      list: async () => [{ revision: 7, errorDigests }],
      members: async () => new Map(Object.entries(members)),
    };
    const changeLog = {
      clear: () => {},
      report: ({ fields }: { fields: { error: string } }) => expect.fail(fields.error),
    };
    const versions = new UnrecordedVersions({
      store,
      files: () => ({
        snapshot: { problems: [{ file: "dns/typo.yaml" }] },
        addons: { omitted: [{ manifest: { origin: { file: "dns/label.yaml" } }, hint: "mistyped" }] },
      }),
      changeLog,
      names: { statusConfigMap: "keelson-status" },
    } as never);
    const client = { patch: async () => ({ object: { metadata: {} } }) };
    await versions.begin({ client, signal: new AbortController().signal } as never, desired, false);
    return versions;
  }

  it.each([
    ["no add-on if they are unchanged", setOf({ ...db, ...web }), false, []],
    ["the edited add-on", edited, false, ["web"]],
    ["the removed add-on", setOf(web), false, ["db"]],
    ["no add-on if they are outdated", edited, true, []],
  ])("that gets its files late lists %s", async (_, desired, isLagging, expected) => {
    const versions = await lead({ objects: new Map(), isEmpty: true } as never);

    await versions.declaring(desired, versions.changedBy(desired), isLagging);

    expect(versions.stored?.addons ?? []).toEqual(expected);
  });

  it.each([
    ["a recorded error hides", "dns/typo.yaml", { "dns/": "1" }, ["web"]],
    ["a recorded typo in a label hides", "dns/label.yaml", { "dns/": "1" }, ["web"]],
    ["a new error hides", "dns/typo.yaml", {}, ["dns/", "web"]],
    ["was removed beside a recorded error", "dns/removed.yaml", { "dns/": "1" }, ["dns/", "web"]],
  ])("compares an object that %s", async (_, file, errorDigests, expected) => {
    const versions = await lead(edited, { ...recorded, "ConfigMap/apps/dns": { digest: "1", file } }, errorDigests);

    expect(versions.stored?.addons).toEqual(expected);
  });

  it("does not list an add-on for a removal that the revision has recorded", async () => {
    const versions = await lead(edited, { ...recorded, "ConfigMap/apps/old": { ...entry("db"), isLeaving: true } });

    expect(versions.stored?.addons).toEqual(["web"]);
  });
});
