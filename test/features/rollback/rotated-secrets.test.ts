// biome-ignore-all lint/suspicious/noTemplateCurlyInString: these are Flux's variables
import { describe, expect, it } from "vitest";
import { chartOf, configMap, descriptor, inFolder, LACKS_PROGRAMS } from "../../../src/addons/render/packages.case.ts";
import { cluster } from "../../../src/commands/cli/environments.case.ts";

const AGENT = `---
{apiVersion: apps/v1, kind: DaemonSet, metadata: {name: agent}, spec: {selector: {matchLabels: {a: b}},
 template: {metadata: {labels: {a: b}}, spec: {hostNetwork: true, containers: [{name: a, image: a}]}}}}
`;
const FROM = { substituteFrom: [{ kind: "Secret", name: "given" }] };
const manifests = (v: string, more = "", from: object = FROM) =>
  inFolder("db", {
    "keelson.yaml": descriptor({ manifests: ["a.yaml"], substitute: {}, ...from }, "db", "default"),
    "a.yaml": configMap("app", v) + configMap("login", "${password:=none}") + more,
  });
const chart = (v: string) =>
  inFolder("db", {
    ...chartOf(configMap("app", v) + configMap("login", "{{ .Values.password }}")),
    "keelson.yaml": descriptor({ chart: "chart", valuesFrom: [{ kind: "Secret", name: "given" }] }, "db", "default"),
  });

/** Installs the files as revision 1, with the password `first-password`. */
async function installed(files: ReturnType<typeof manifests>) {
  const made = await cluster(files);
  const { client, run, data } = made;
  const patch = (path: string, body: object) =>
    client.raw("PATCH", `${path}?fieldManager=test&force=true`, {
      body: JSON.stringify(body),
      headers: { "content-type": "application/apply-patch+yaml" },
    });
  const give = (password: string, more = {}) =>
    patch("/api/v1/namespaces/keelson-system/secrets/given", {
      ...{ apiVersion: "v1", kind: "Secret", metadata: { name: "given" } },
      stringData: { password, "values.yaml": `password: ${password}`, ...more },
    });
  const must = async (...lines: readonly string[]): Promise<void> => {
    for (const line of lines) expect(await run(line), line).toMatchObject({ code: 0 });
  };
  const apply = async (edit: typeof files): Promise<void> => {
    made.write(edit);
    await must("apply DIR --yes");
  };
  await client.raw("POST", "/api/v1/namespaces", { body: '{"metadata":{"name":"keelson-system"}}' });
  await give("first-password");
  await apply({});
  const rotate = async (): Promise<void> => {
    await give("second-password");
    await apply({});
  };
  const values = async () => [await data("app"), await data("login")].map((each) => Object(each).v);
  return { ...made, give, must, apply, rotate, values };
}

describe("a rollback past a rotated Secret", { timeout: 60_000 }, () => {
  it.each(LACKS_PROGRAMS ? [manifests] : [manifests, chart])("is refused, with two ways on: %#", async (of) => {
    const { apply, rotate, run, must, values } = await installed(of("good"));
    await apply(of("bad"));
    await rotate();

    for (const line of ["rollback db 1 --yes", "rollback db 1 --dry-run", "rollback 1 --yes"]) {
      const { code, err } = await run(line);
      expect([code, err.replace(/\s+/g, " ")]).toEqual([
        3,
        expect.stringMatching(/Secret keelson-system\/given, .* git revert.* rollback (db )?1 --restore-secrets/),
      ]);
    }
    await apply({});
    expect(await values()).toEqual(["bad", "second-password"]);
    await must("rollback db 1 --restore-secrets --yes", "apply DIR --yes");

    expect(await values()).toEqual(["good", "first-password"]);
  });

  it("restores the earlier value, with a warning, if it undoes nothing else", async () => {
    const { rotate, run, apply, values } = await installed(manifests("good"));
    await rotate();

    const { code, out, err } = await run("rollback db --yes");
    await apply({});

    expect([code, await values()]).toEqual([0, ["good", "first-password"]]);
    expect(out + err).toContain("restores an earlier value of Secret keelson-system/given");
  });

  it("of the set is refused if it undoes the edit of another add-on", async () => {
    const other = (v: string) => ({
      "web/keelson.yaml": descriptor({ manifests: ["a.yaml"] }, "web", "default"),
      "web/a.yaml": configMap("web", v),
    });
    const { apply, rotate, run } = await installed({ ...manifests("good"), ...other("good") });
    await apply(other("bad"));
    await rotate();
    const { revisions } = JSON.parse((await run("history -o json")).out);

    expect((await run(`rollback ${revisions.at(-3).revision} --yes`)).code).toBe(3);
    expect((await run("rollback web --yes")).code).toBe(0);
  });

  it.each([
    ["still has the value", false, 0],
    ["has been rotated since", true, 3],
  ])("asks the Secret that the bad version no longer reads, which %s", async (_, isRotated, code) => {
    const { apply, rotate, run } = await installed(manifests("good"));
    await apply(manifests("bad", "", {}));
    if (isRotated) await rotate();

    expect((await run("rollback db 1 --yes")).code).toBe(code);
  });

  it("is not refused for a value that was only added", async () => {
    const { apply, give, run } = await installed(manifests("good"));
    await give("first-password", { token: "a-new-token" });
    await apply(manifests("bad", configMap("token", "${token}")));

    expect(await run("rollback db 1 --yes")).toMatchObject({ code: 0 });
  });

  it.each(["a node has no network", "its host-network DaemonSet is gone"])("is not refused if %s", async (cause) => {
    const { apply, rotate, run, client } = await installed(manifests("good", AGENT));
    await apply(manifests("bad", AGENT));
    await rotate();
    expect((await run("rollback db 1 --yes")).code).toBe(3);
    const status = { conditions: [{ type: "Ready", status: "False", message: "NetworkPluginNotReady" }] };
    const node = JSON.stringify({ apiVersion: "v1", kind: "Node", metadata: { name: "a" }, status });

    if (cause.startsWith("a node")) await client.raw("POST", "/api/v1/nodes", { body: node });
    else await client.raw("DELETE", "/apis/apps/v1/namespaces/default/daemonsets/agent");

    expect((await run("rollback db 1 --yes")).code).toBe(0);
  });
});
