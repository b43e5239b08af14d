import { rmSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { chartOf, configMap, inFolder, LACKS_PROGRAMS } from "../../../src/addons/render/packages.case.ts";
import { descriptorOf, type Files, writeFiles } from "../../../src/commands/operations/files.case.ts";
import { cluster } from "../addons.case.ts";

const CLAIM = "{accessModes: [ReadWriteOnce], resources: {requests: {storage: 1Gi}}}";
const VOLUMES = {
  "a claim": `{apiVersion: v1, kind: PersistentVolumeClaim, metadata: {name: db}, spec: ${CLAIM}}`,
  "claim templates": `{apiVersion: apps/v1, kind: StatefulSet, metadata: {name: db}, spec: {serviceName: db,
  selector: {matchLabels: {app: db}}, volumeClaimTemplates: [{metadata: {name: data}, spec: ${CLAIM}}],
  template: {metadata: {labels: {app: db}}, spec: {containers: [{name: db, image: example.test/db}]}}}}`,
};

/**
 * A chart with an optional volume and an optional Secret, each enabled by a chart value. The Secret's password is generated
 * once, and reused while the Secret exists.
 */
function db(volume: string, values: string): Files {
  const template = `${configMap("a", "1")}---
{{ if .Values.secret }}{{ $old := lookup "v1" "Secret" "default" "db" }}
{apiVersion: v1, kind: Secret, metadata: {name: db}, data: {password: "{{ if $old }}{{ $old.data.password }}{{ else }}{{ randAlphaNum 12 | b64enc }}{{ end }}"}}
{{ end }}
---
{{ if .Values.volume }}
${volume}
{{ end }}
`;
  return {
    ...inFolder("db", chartOf(template)),
    "db/keelson.yaml": descriptorOf("db, namespace: default").replace(
      /manifests.*/,
      `{chart: chart, values: {${values}}}`,
    ),
  };
}

async function database() {
  const fixture = await cluster();
  const password = async (): Promise<string | undefined> => {
    const { items } = JSON.parse((await fixture.client.raw("GET", "/api/v1/namespaces/default/secrets")).body);
    return items[0]?.data.password;
  };
  return { ...fixture, password };
}

const ON = "secret: true, volume: true";

describe.skipIf(LACKS_PROGRAMS).each(Object.entries(VOLUMES))(
  "the password of a chart with %s",
  { timeout: 60_000 },
  (_, volume) => {
    it("survives an upgrade that switches the database off, as the plan says", async () => {
      const { root, apply, run, password } = await database();
      await apply(db(volume, ON));
      const before = await password();
      expect(before).toBeDefined();

      writeFiles(root, db(volume, ""));
      expect((await run("plan DIR")).out).toContain("cannot give back its generated values");
      for (const values of ["", "other: 1", ON]) {
        await apply(db(volume, values));
        expect(await password()).toBe(before);
      }
    });

    it("survives a rollback to a version without the database", async () => {
      const { apply, run, password } = await database();
      await apply(db(volume, ""));
      await apply(db(volume, ON));
      const before = await password();

      expect((await run("rollback db --yes")).code).toBe(0);
      expect((await run("apply -R -f DIR")).out).toContain("cannot give back its generated values");

      expect(await password()).toBe(before);
    });

    it("stays with the volume when the chart is removed later", async () => {
      const { root, apply, run, password } = await database();
      await apply(db(volume, ON));
      const before = await password();
      await apply(db(volume, ""));
      rmSync(join(root, "db"), { recursive: true });
      await apply();

      expect((await run("prune db")).out).toContain("cannot give back its generated values");

      await apply(db(volume, ON));
      expect(await password()).toBe(before);
    });

    it("needs a confirmation if the volume stays without it, and returns even after that", async () => {
      const { apply, run, password } = await database();
      await apply(db(volume, ON));
      const before = await password();

      await apply(db(volume, "volume: true"));
      expect(await password()).toBe(before);
      await run("prune db --yes");
      await apply();
      expect(await password()).toBeUndefined();

      await apply(db(volume, ON));
      expect(await password()).toBe(before);
    });
  },
);

describe.skipIf(LACKS_PROGRAMS)("the password in a pre-install hook", { timeout: 60_000 }, () => {
  const hook = `{apiVersion: v1, kind: Secret, metadata: {name: db, annotations: {helm.sh/hook: pre-install}},
  data: {password: "{{ randAlphaNum 12 | b64enc }}"}}`;

  it("survives the reinstallation of a chart with claim templates, with other values too", async () => {
    const { root, apply, password } = await database();
    const template = `${VOLUMES["claim templates"]}\n---\n${hook}`;
    await apply(db(template, "volume: true"));
    const before = await password();
    rmSync(join(root, "db"), { recursive: true });
    await apply();

    await apply(db(template, "volume: true, other: 1"));

    expect([before?.length, await password()]).toEqual([16, before]);
  });

  it("survives a rollback of the installation, and a resume with other values", async () => {
    const { apply, run, password } = await database();
    await apply(db(hook, "volume: true"));
    const before = await password();
    expect((await run("rollback 1 --yes")).code).toBe(0);
    await apply();
    await run("resume");

    await apply(db(hook, "volume: true, other: 1"));

    expect([before?.length, await password()]).toEqual([16, before]);
  });
});

describe.skipIf(LACKS_PROGRAMS)("a generated Secret of a chart without volumes", { timeout: 60_000 }, () => {
  const secret = (data: string): string =>
    `{apiVersion: v1, kind: Secret, metadata: {name: {{ .Values.name }} }, data: {password: "{{ ${data} | b64enc }}"}}`;
  const RANDOM = secret("randAlphaNum 12");
  const CERTIFICATE = secret('(genCA "ca" 365).Cert');
  const LOOKED_UP = secret(
    'dig "data" "password" "" (lookup "v1" "Secret" "default" .Values.name) | b64dec | default (genCA "ca" 365).Cert',
  );

  it.each([
    ["asks if its value is lost", RANDOM, "", ["first"]],
    ["is deleted if its value moves to another Secret", RANDOM, "volume: true, name: second", ["second"]],
    ["is deleted if it has only a certificate", CERTIFICATE, "", []],
    ["is deleted if it has only a looked-up certificate", LOOKED_UP, "", []],
  ])("%s", async (_, template, values, expected) => {
    const { apply, client } = await database();
    await apply(db(template, "volume: true, name: first"));

    await apply(db(template, values));

    const { items } = JSON.parse((await client.raw("GET", "/api/v1/namespaces/default/secrets")).body);
    expect(items.map(({ metadata }: { metadata: { name: string } }) => metadata.name)).toEqual(expected);
  });
});
