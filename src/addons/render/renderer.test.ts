import { execFileSync } from "node:child_process";
import { once } from "node:events";
import { chmodSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { KeelsonError, messageOf } from "../../base/errors/index.ts";
import { clientOfServer, startServer } from "../../commands/setup/index.ts";
import { chartFolder } from "../source/index.ts";
import { differences, firstExpiry, type Rendered, Renderer } from "./index.ts";
import { archiveOf, chartOf, configMap, folderOf, LACKS_PROGRAMS, PROGRAMS, packageOf } from "./packages.case.ts";
import { render } from "./renderer.case.ts";

const valuesOf = (objects: Rendered["objects"]) =>
  Object.fromEntries(objects.map(({ name, body }) => [name, JSON.parse(body).data?.v]));
const CHART = { chart: "chart" };
const LOOP = "{{ range until 99999 }}{{ range until 99999 }}{{ end }}{{ end }}";

describe.skipIf(LACKS_PROGRAMS)("a chart", () => {
  it("gets values files in order and then values, whatever they are called", async () => {
    const spec = { chart: "--help.tgz", valuesFiles: ["-f a,b.yaml", "$(id).yaml"], values: { c: "--set=$(id);`x`" } };
    const archive = archiveOf(chartOf(configMap("a", "{{ .Values.a }} {{ .Values.b }} {{ .Values.c }}")));

    const { objects, chart } = await render(spec, {
      "--help.tgz": archive,
      "-f a,b.yaml": "{a: 1, b: 1, c: 1}",
      "$(id).yaml": "{b: 2, c: 2}",
    });

    expect(valuesOf(objects)).toEqual({ a: "1 2 --set=$(id);`x`" });
    expect(objects[0]).toMatchObject({ origin: { file: "p/tiny/templates/all.yaml" }, package: { name: "p" } });
    expect(chart).toEqual({ name: "tiny", version: "1.0.0", appVersion: "7" });
  });

  it.each([4096, 8192])("gets values whose JSON has %i bytes", async (size) => {
    const values = { v: "x".repeat(size - JSON.stringify({ v: "" }).length) };

    const { objects } = await render({ ...CHART, values }, chartOf(configMap("a", "{{ .Values.v }}")));

    expect(valuesOf(objects)).toEqual({ a: values.v });
  });

  it("is rendered without a request or validation if its schema refers to the network", async () => {
    const requests: unknown[] = [];
    await using server = createServer((request, response) => response.end(String(requests.push(request.url) && "{}")));
    await once(server.listen(0, "127.0.0.1"), "listening");
    const schema = { $ref: `http://127.0.0.1:${Object(server.address()).port}/schema.json` };

    const { objects } = await render(CHART, {
      ...chartOf(configMap("a")),
      "chart/values.schema.json": JSON.stringify(schema),
    });

    expect([valuesOf(objects), requests]).toEqual([{ a: "1" }, []]);
  });

  it("has its hooks separated from its objects, without test and rollback hooks", async () => {
    const hooks = ["pre-install", "test", "pre-rollback"].map((event) =>
      configMap(event, "1", `helm.sh/hook: ${event}`),
    );
    const files = {
      ...chartOf(configMap("a") + hooks.join("")),
      "chart/crds/c.yaml": configMap("c"),
      "chart/templates/empty.yaml": "",
    };

    expect(await render(CHART, files)).toMatchObject({
      objects: [{ name: "c" }, { name: "a" }],
      hooks: [{ name: "pre-install" }],
      blank: ["p/chart/templates/empty.yaml"],
    });
  });

  it("selects hooks by their events, and needs no name for one that does not run", async () => {
    const nameless = (event: string) => configMap("x", "1", `helm.sh/hook: ${event}`).replace("name:", "generateName:");
    const files = chartOf(
      configMap("both", "1", "helm.sh/hook: 'pre-install,test'") +
        configMap("undo", "1", "helm.sh/hook: pre-rollback") +
        nameless("test"),
    );
    const unnamed = chartOf(configMap("a") + nameless("post-install"));

    expect(await render(CHART, files)).toMatchObject({
      objects: [],
      hooks: [{ name: "both" }],
      rollbackHooks: ["pre-rollback ConfigMap undo"],
    });
    await expect(render(CHART, unnamed)).rejects.toThrow("generateName");
    expect((await render({ ...CHART, hooks: "Skip" }, unnamed)).objects).toHaveLength(1);
  });

  it("uses the last of duplicate keys or objects, and reads null as an empty string", async () => {
    const template = `${configMap("a", "first")}${configMap("a", "{{ .Values.v }}", "note: ")}  e:\n  k: one\n  k: two\n`;
    const files = { ...chartOf(template), "v.yaml": "v: 1\nv: 2\n---\nw: 3\n" };

    const { objects } = await render({ ...CHART, valuesFiles: ["v.yaml"] }, files);

    expect(objects.map(({ body }) => JSON.parse(body))).toMatchObject([
      { metadata: { annotations: { note: "" } }, data: { v: "2", e: "", k: "two" } },
    ]);
    expect(objects[0]?.package?.isChart).toBe(true);
  });

  it("warns of an annotation of Keelson that has no effect", async () => {
    const { warnings } = await render(CHART, chartOf(configMap("a", "1", "keelson.dev/ready-when: conditon=Ready")));

    expect(warnings).toEqual([expect.stringMatching(/^ConfigMap a: .*is never met/)]);
  });

  it("names the line of a values file that does not parse", async () => {
    const files = { ...chartOf(configMap("a")), "v.yaml": "a: 1\nb: [\n" };

    await expect(render({ ...CHART, valuesFiles: ["v.yaml"] }, files)).rejects.toThrow(/^v.yaml:\d: /);
  });

  it("leaves out the files that Helm's own .helmignore leaves out", async () => {
    const names = ["a.txt", "b.md", "ci/c.txt", "docs/ci", "docs/a.txt", "x/y/z1", "x/y/zz", "[q]"];
    const files = {
      ...chartOf(configMap("a", "{{ range $path, $_ := .Files }}{{ $path }} {{ end }}")),
      ...Object.fromEntries(names.map((name) => [`chart/${name}`, "text"])),
      "chart/.helmignore": "# comment\r\n*.md\r\nci/\n/a.txt\nx/*/z[0-9]\n\\[q]\n",
    };
    const direct = execFileSync(PROGRAMS.helm, ["template", join(folderOf(files), "chart")], { encoding: "utf8" });

    expect(direct).toContain(`v: '${valuesOf((await render(CHART, files)).objects).a}'`);
    expect([...chartFolder((await packageOf(CHART, files)).tree ?? new Map(), "chart").keys()].sort()).toEqual(
      ["Chart.yaml", "templates/all.yaml", ...(/v: '(.*) '/.exec(direct)?.[1]?.split(" ") ?? [])].sort(),
    );
  });

  it("is rendered a second time for a caller that discards the same objects only if they differ", async () => {
    const server = await startServer({ controllers: false });
    const client = clientOfServer(server);
    onTestFinished(() => {
      client.close();
      return server.close();
    });
    const renderer = new Renderer(PROGRAMS);
    const { signal } = new AbortController();
    const secondOf = async (value: string) => {
      const found = await packageOf(CHART, chartOf(configMap("a", value)));
      const { objects: previous } = await renderer.render(found, {}, signal);
      return (await renderer.render(found, { client, previous, discardsSame: true }, signal)).second;
    };

    expect(await secondOf("{{ len (randAlpha 9) }}")).toBeUndefined();
    expect(await secondOf("{{ randAlpha 9 }}")).toBeDefined();
  });

  it("sees the kinds of its crds/ before they exist, but not those of a disabled subchart", async () => {
    const server = await startServer({ controllers: false });
    const client = clientOfServer(server);
    onTestFinished(() => {
      client.close();
      return server.close();
    });
    const crd = (group: string) =>
      `{apiVersion: apiextensions.k8s.io/v1, kind: CustomResourceDefinition, metadata: {name: knobs.${group}},
        spec: {group: ${group}, scope: Namespaced, names: {kind: Knob, plural: knobs}, versions: [{name: v1, served: true}]}}`;
    const has = (group: string) => `{{ .Capabilities.APIVersions.Has "${group}/v1/Knob" }}`;
    const found =
      '{{ len (lookup "own.test/v1" "Knob" "default" "").items }} {{ len (lookup "own.test/v1" "Knob" "default" "k") }}';
    const files = {
      ...chartOf(configMap("a", `${has("own.test")} ${has("sub.test")} ${found}`)),
      "chart/Chart.yaml":
        "{apiVersion: v2, name: tiny, version: 1.0.0, dependencies: [{name: sub, version: 1.0.0, condition: sub.enabled}]}",
      "chart/crds/k.yaml": crd("own.test"),
      "chart/charts/sub/Chart.yaml": "{apiVersion: v2, name: sub, version: 1.0.0}",
      "chart/charts/sub/crds/k.yaml": crd("sub.test"),
    };

    const { objects, traits } = await render({ ...CHART, values: { sub: { enabled: false } } }, files, { client });

    expect(valuesOf(objects)).toEqual({ "knobs.own.test": undefined, a: "true false 0 0" });
    expect(traits).toMatchObject({ looksUp: true, promised: [{ group: "own.test" }] });
    const skipped = await render(
      { ...CHART, crds: "Skip" },
      { ...files, "chart/templates/all.yaml": configMap("a", has("own.test")) },
      { client },
    );
    expect(valuesOf(skipped.objects)).toEqual({ a: "false" });
  });

  it("shows its generated fields and the expiry of its certificate", async () => {
    const files = chartOf(configMap("a") + configMap("ca", '{{ (genCA "ca" 10).Cert | b64enc }}'));

    const first = await render(CHART, files);
    const second = await render(CHART, files);

    expect(differences(first.objects, second.objects)).toEqual(["ConfigMap ca: data.v"]);
    expect(Math.round(((firstExpiry(first.objects)?.at ?? 0) - Date.now()) / 86_400_000)).toBe(10);
  });

  it.each([
    ["renders no objects", "# nothing", {}],
    ["metadata is missing", `${configMap("a")}---\nkind: A\napiVersion: v1\n`, {}],
    ["install Helm 4 on PATH", configMap("a"), { helm: "no-such-program" }],
    ["ran longer than 0.5 s", LOOP, { limits: { timeMs: 500 } }],
    ["renders more than", configMap("a", '{{ repeat 2000 "x" }}'), { limits: { outputBytes: 1024 } }],
  ])("fails with %j", async (message, template, settings) => {
    await expect(render(CHART, chartOf(template), settings)).rejects.toThrow(message);
  });

  it.runIf(process.platform === "linux")("is killed at the memory limit", async () => {
    const files = chartOf(`{{ $x := repeat 200000000 "x" }}${LOOP}`);

    await expect(render(CHART, files, { limits: { residentBytes: 2 ** 27 } })).rejects.toThrow("more than 128 MiB");
  });

  it.runIf(process.platform === "linux")("is killed if all renders together exceed their memory limit", async () => {
    const files = chartOf(`{{ $x := repeat 200000000 "x" }}${LOOP}`);

    await expect(render(CHART, files, { limits: { totalBytes: 2 ** 27 } })).rejects.toThrow("128 MiB together");
  });

  it("is killed when the signal fires", async () => {
    const stop = new AbortController();
    setTimeout(() => stop.abort(), 400);

    await expect(render(CHART, chartOf(LOOP), { signal: stop.signal })).rejects.toMatchObject({ code: "Aborted" });
  });

  it("fails if a lookup is forbidden, instead of finding nothing", async () => {
    const server = await startServer({ controllers: false });
    const allowed = clientOfServer(server);
    onTestFinished(() => {
      allowed.close();
      return server.close();
    });
    const forbidden = new KeelsonError("Forbidden", "secrets is forbidden", { httpStatus: 403 });
    const raw: typeof allowed.raw = (method, path, options) =>
      path.includes("/secrets") ? Promise.reject(forbidden) : allowed.raw(method, path, options);
    const files = chartOf(configMap("a", '{{ lookup "v1" "Secret" "default" "s" }}'));

    await expect(render(CHART, files, { client: { raw } })).rejects.toThrow("secrets is forbidden");
  });

  it("is not rendered by Helm 3", async () => {
    const helm = join(folderOf({ helm: "#!/bin/sh\necho v3.19.0\n" }), "helm");
    chmodSync(helm, 0o755);

    await expect(render(CHART, chartOf(configMap("a")), { helm })).rejects.toThrow(
      'need Helm 4, but helm is "v3.19.0"',
    );
  });

  it("has values masked in its errors", async () => {
    const files = {
      ...chartOf('{{ fail (printf "bad %s %s %q" .Values.password (b64enc .Values.dsn) .Values.dsn) }}'),
      "v.yaml": "password: 1x3",
    };

    await expect(
      render({ ...CHART, valuesFiles: ["v.yaml"], values: { dsn: 'db://"hunter2"' } }, files),
    ).rejects.toThrow(/all.yaml:1.*bad \*\*\* \*\*\* "\*\*\*"$/);
  });

  it("is rejected if its archive is cut or leaves the chart", async () => {
    const files = chartOf(configMap("a"));
    const escaping = archiveOf(files, "-P", "--transform=s,templates/,../../,");

    await expect(render({ chart: "c.tgz" }, { "c.tgz": archiveOf(files).subarray(0, 99) })).rejects.toThrow(
      "c.tgz is not a usable chart archive",
    );
    await expect(render({ chart: "c.tgz" }, { "c.tgz": escaping })).rejects.toThrow("leaves the chart");
  });
});

describe.skipIf(LACKS_PROGRAMS)("a kustomization", () => {
  it("is built with its base and inline patches", async () => {
    const site = JSON.stringify({
      resources: ["../base/"],
      namePrefix: "site-",
      patchesStrategicMerge: [configMap("c", "2")],
    });
    const files = {
      "base/kustomization.yaml": "resources: [c.yaml]",
      "base/c.yaml": configMap("c"),
      "site/kustomization.yaml": site,
    };

    expect(valuesOf((await render({ kustomize: "./site/" }, files)).objects)).toEqual({ "site-c": "2" });
  });

  it.each([
    ["resources: ['http://127.0.0.1:1/a.yaml']", "is remote"],
    ["Components: ['git@localhost:a/b']", "is remote"],
    ["configMapGenerator: [{name: a, files: ['k=http://127.0.0.1:1/a']}]", "is remote"],
    ["transformers: [plugin.yaml]", "is remote"],
    ["resources: [../../other]", "with a kustomization in the source"],
    ["resources: [/etc/hostname]", "is not inside the package"],
    ["resources: [empty.yaml]", "is empty"],
    ["", "is empty"],
    ["helmCharts: [{name: a}]", "has no repo"],
    ["helmCharts: [{name: a, repo: 'http://127.0.0.1:1', version: 1.0.0}]", "is remote: download it with keelson add"],
  ])("is rejected before the build if a base has %j", async (base, message) => {
    const files = {
      "kustomization.yaml": "resources: [base]",
      "base/kustomization.yaml": base,
      "base/empty.yaml": "",
      "base/plugin.yaml": "kind: PatchTransformer\npath: http://127.0.0.1:1/p",
    };

    await expect(render({ kustomize: "." }, files, { kustomize: "no-such-program" })).rejects.toThrow(message);
  });

  it("has Secret values masked in its errors", async () => {
    const files = { "kustomization.yaml": "secretGenerator: [{name: s, literals: [a=hunter2, broken]}]" };

    const message = await render({ kustomize: "." }, files).catch(messageOf);

    expect(message).toContain("a=***");
    expect(message).not.toContain("hunter2");
  });
});

describe.skipIf(LACKS_PROGRAMS)("patches", () => {
  it("see the default namespace, keep origins, and warn if they match nothing", async () => {
    const patch = '[{"op": "replace", "path": "/data/v", "value": "on"}]';
    const patches = [
      { target: { name: "a", namespace: "kube-system" }, patch },
      { target: { kind: "Pod" }, patch },
      { path: "b.yaml" },
      { patch: configMap("absent") },
      { patch: `${configMap("d")}$patch: delete\n` },
    ];
    const files = {
      "r.yaml": configMap("a") + configMap("b") + configMap("c", "yes") + configMap("d"),
      "b.yaml": configMap("b", "010"),
    };

    const { objects, warnings } = await render({ manifests: ["r.yaml"], patches }, files);

    expect(valuesOf(objects)).toEqual({ a: "on", b: "010", c: "yes" });
    expect(objects[1]?.origin).toEqual({ file: "p/r.yaml", line: 10 });
    expect(JSON.parse(objects[2]?.body ?? "")).toEqual({
      apiVersion: "v1",
      kind: "ConfigMap",
      metadata: { name: "c" },
      data: { v: "yes" },
    });
    expect(warnings).toEqual([1, 3].map((at) => `spec.patches[${at}] matches no object and was skipped`));
  });

  it("change nothing that they do not name", async () => {
    const ports = [{ containerPort: 53, protocol: "UDP" }, { containerPort: 53 }, { containerPort: 9153 }];
    const metadata = { name: "a" };
    const all = [
      { apiVersion: "v1", kind: "Pod", metadata, spec: { containers: [{ name: "c", image: "a", ports }] } },
      { apiVersion: "own.test/v1", kind: "Knob", metadata, spec: { size: null, list: [null], empty: {} } },
    ];
    const patch = JSON.stringify({ kind: "any", metadata: { name: "a", labels: { site: "x" } } });
    const spec = { manifests: ["r.json"], patches: [{ target: { name: "a" }, patch }] };

    const { objects } = await render(spec, { "r.json": all.map((each) => JSON.stringify(each)).join("\n") });

    expect(objects.map(({ body }) => JSON.parse(body))).toEqual(
      all.map((each) => ({ ...each, metadata: { name: "a", labels: { site: "x" } } })),
    );
  });

  it("warn of an image name that matches nothing", async () => {
    const pod =
      "{apiVersion: v1, kind: Pod, metadata: {name: a}, spec: {containers: [{name: c, image: 'a.example/dns/dns:1'}]}}";
    const images = [
      { name: "a.example/dns", newName: "b.example/dns" },
      { name: "a.example/dns/dns", newTag: "2" },
    ];

    const { warnings } = await render({ manifests: ["r.yaml"], images }, { "r.yaml": `---\n${pod}` });

    expect(warnings).toEqual([expect.stringContaining("spec.images[0] matches no image")]);
  });

  it("reach a hook that has the name of an object", async () => {
    const files = chartOf(configMap("a") + configMap("a", "1", "helm.sh/hook: pre-install"));

    const { objects, hooks } = await render({ ...CHART, patches: [{ patch: configMap("a", "2") }] }, files);

    expect([valuesOf(objects), valuesOf(hooks)]).toEqual([{ a: "2" }, { a: "2" }]);
  });
});
