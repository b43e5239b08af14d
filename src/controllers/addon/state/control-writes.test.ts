import { expect, it } from "vitest";
import { startConfigMapServer } from "../config-map-server.case.ts";
import { parseControl } from "./control.ts";
import { endAutomaticPin, retargetPin, writeAutomaticPin, writePin, writeResume } from "./control-writes.ts";
import { namesOf } from "./identity.ts";
import { readOwn } from "./own-config-map.ts";
import { verdictsOf } from "./rejections.ts";

async function fixture() {
  const { client } = await startConfigMapServer();
  const [names, { signal }] = [namesOf(""), new AbortController()];
  const [term, request] = [
    { client, signal },
    { by: "admin", at: "2030-01-01T00:00:00Z", signal },
  ];
  const control = async () => parseControl(await readOwn(client, names.controlConfigMap, signal));
  const pinOf = async (addon: string) => (await control()).pins!.find((each) => each.addon === addon)!;
  return {
    verdicts: async () => {
      const { rejected, resumed } = verdictsOf((await control()).rejected?.values());
      return { rejected: [...new Set(rejected)].sort(), resumed };
    },
    reject: (addon: string, input: string) =>
      writeAutomaticPin(term, names, { ...request, addon, revision: 1, inputs: [input], version: undefined }),
    fix: async (addon: string) => endAutomaticPin(term, names, { ...request, pin: await pinOf(addon) }),
    offer: async (addon: string, ...retried: string[]) =>
      retargetPin(term, names, { pin: await pinOf(addon), retried }),
    rollBack: (addon: string, aliases: string[]) =>
      writePin(client, names, { ...request, addon, aliases, revision: 2 }),
    resume: (addon: string) => writeResume(client, names, { ...request, addon }),
  };
}

it.each(["db/", "renamed/"])("resume allows only the version in the source, under the name %s", async (name) => {
  const { verdicts, reject, fix, offer, resume } = await fixture();
  await reject("db/", "v2");
  await fix("db/");

  await reject(name, "v3");
  await offer(name, "v2");
  await resume(name);

  expect(await verdicts()).toEqual({ rejected: ["v3"], resumed: ["v2"] });
  expect(await reject(name, "v2")).toBe(false);
});

it.each(["db/", "renamed/"])("a version that was only offered is blocked again, under the name %s", async (name) => {
  const { verdicts, reject, fix, offer } = await fixture();
  await reject("db/", "v2");
  await fix("db/");

  await reject(name, "v3");
  await offer(name, "v2");
  await fix(name);

  expect(await verdicts()).toEqual({ rejected: ["v2", "v3"], resumed: [] });
});

it.each(["db/", "renamed/"])("a resumed version stays allowed after a later rollback of %s", async (name) => {
  const { verdicts, reject, fix, resume } = await fixture();
  await reject("db/", "v2");
  await resume("db/");

  await reject(name, "v3");
  await fix(name);

  expect(await verdicts()).toEqual({ rejected: ["v3"], resumed: ["v2"] });
});

it("a user's rollback under a former name keeps blocking what the automatic one rejected", async () => {
  const { verdicts, reject, rollBack, offer, resume } = await fixture();
  await reject("renamed/", "v2");

  await rollBack("db/", ["renamed/"]);
  await offer("db/");
  await resume("db/");

  expect(await verdicts()).toEqual({ rejected: ["v2"], resumed: [] });
});

it("two pins do not contend for a version that was rejected under a name which another add-on has now", async () => {
  const { verdicts, reject, fix, offer } = await fixture();
  await reject("db/", "v2");
  await fix("db/");
  await reject("db/", "other");
  await reject("renamed/", "v3");

  await offer("renamed/", "v2");
  await offer("db/", "other");

  expect(await verdicts()).toEqual({ rejected: ["v3"], resumed: ["v2", "other"] });
});
