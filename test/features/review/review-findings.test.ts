import { describe, expect, it } from "vitest";
import { configMap, descriptor, LACKS_PROGRAMS } from "../../../src/addons/render/packages.case.ts";
import { chart, crd, deployment, type Edits, linesOf, PullRequest, plain } from "./review.case.ts";

const FORMATS = [[], ["--summary"], ["-o", "markdown"], ["-o", "json"]];
const chartYaml = (version: string, more = ""): Edits => ({
  "c/chart/Chart.yaml": `apiVersion: v2\nname: tiny\nversion: ${version}\n${more}`,
});
const ENC = "ENC[AES256_GCM,data:AAAA,iv:AAAA,tag:AAAA,type:str]";
const secret = (password: string, ...recipients: string[]): string =>
  plain({
    kind: "Secret",
    metadata: { name: "db" },
    stringData: { password },
    ...(recipients.length > 0 && {
      sops: { version: "3.10.0", mac: ENC, age: recipients.map((recipient) => ({ recipient })) },
    }),
  });

it("says in one line what a new workload and a new binding get", async () => {
  const securityContext = { privileged: true, capabilities: { add: ["SYS_ADMIN"] } };
  const agent = JSON.parse(JSON.stringify(deployment("agent", { securityContext })));
  Object.assign(agent.spec.template.spec, { hostNetwork: true, volumes: [{ name: "v", hostPath: { path: "/etc" } }] });
  const group = "rbac.authorization.k8s.io";
  const binding = {
    apiVersion: `${group}/v1`,
    kind: "ClusterRoleBinding",
    metadata: { name: "b" },
    roleRef: { apiGroup: group, kind: "ClusterRole", name: "cluster-admin" },
    subjects: [{ kind: "ServiceAccount", namespace: "default", name: "agent" }],
  };
  const request = new PullRequest({ "a/a.yaml": plain({ kind: "ConfigMap", metadata: { name: "a" } }) }).edit({
    "a/b.yaml": plain(agent) + plain(binding),
  });

  for (const flags of FORMATS) {
    const { out } = await request.run(...flags);
    expect(out).toContain(
      "runs registry.example/app:1; the host's network; host paths /etc; privileged; capabilities SYS_ADMIN",
    );
    expect(out).toContain("binds ClusterRole cluster-admin to ServiceAccount default/agent");
  }
});

it("rejects a request above its limit", async () => {
  const sized = (memory: string): Edits => ({
    "a/a.yaml": plain(deployment("a", { resources: { requests: { memory }, limits: { memory: "256Mi" } } })),
  });

  expect(await new PullRequest(sized("0.25Gi")).edit(sized("1Gi")).run()).toMatchObject({
    code: 3,
    out: expect.stringContaining("must be less than or equal to memory limit of 256Mi"),
  });
});

it.each([
  ["in its place", { "a/s.yaml": secret("canary") }],
  ["under another name", { "a/s.yaml": undefined, "b/t.yaml": secret("canary") }],
  [
    "beside an encrypted one",
    {
      "a/s.yaml": secret("canary") + secret(ENC, "age1a").replace('"db"', '"other"').replace("data:AAAA", "data:BBBB"),
    },
  ],
])("fails for a Secret that has lost its encryption, %s", async (_, edits) => {
  const base = secret(ENC.replace("data:AAAA", "data:CCCC"), "age1a");
  const { code, out } = await new PullRequest({ "a/s.yaml": base, "a/README.md": "a" }).edit(edits).run("--fields");

  expect(code).toBe(3);
  expect(out).toContain("# keelson.dev/clear-text");
  expect(out).not.toContain("canary");
});

const SOPS = `sops:\n  version: 3.10.0\n  mac: ${ENC}\n`;
const overrideOf = (value: string): string =>
  `apiVersion: v1\nkind: ConfigMap\nmetadata: {name: a}\ndata:\n  v: ${value}\n`;

it.each([[], ["--environment", "production"]])(
  "fails for a decrypted override of a renamed environment, case %#",
  async (...flags) => {
    const request = new PullRequest({
      "a.yaml": plain({ kind: "ConfigMap", metadata: { name: "a" } }),
      "_environments/prod/a.yaml": overrideOf(ENC) + SOPS,
    }).edit({ "_environments/prod": undefined });
    const moved = (text: string) => request.edit({ "_environments/production/a.yaml": text }).run("--fields", ...flags);

    expect(await moved(overrideOf("canary"))).toMatchObject({ code: 3, out: expect.not.stringContaining("canary") });
    expect(await moved(overrideOf(ENC.replace("AAAA", "BBBB")) + SOPS)).toMatchObject({ code: 1 });
  },
);

it.each([
  ["token: x7Qk2Zp9Lw4R", 3],
  ["other: x7Qk2Zp9Lw4R", 3],
  ["password: correcthorse", 3],
  ["other: example.test", 1],
  ["other: x7Qk2Zp9Lw4RxY", 1],
])("takes %s in another file for a removed ciphertext of 12 bytes: exit code %i", async (line, code) => {
  const request = new PullRequest({
    "a.yaml": plain({ kind: "ConfigMap", metadata: { name: "a" } }),
    "_environments/prod/a.yaml": overrideOf(ENC.replace("AAAA", "A".repeat(16))) + SOPS,
  });
  const moved = overrideOf("").replace("v: ", line);

  const ran = await request
    .edit({ "_environments/prod": undefined, "_environments/live/b.yaml": moved })
    .run("--fields");

  expect(ran.code).toBe(code);
  expect(ran.out).not.toContain(line.split(" ")[1]);
});

it("shows no new text of an add-on that loses a ciphertext, and all new text of another", async () => {
  const settings = (name: string, data: object): string => plain({ kind: "ConfigMap", metadata: { name }, data });
  const request = new PullRequest({
    "a/s.yaml": secret(ENC, "age1a"),
    "a/c.yaml": settings("a", {}),
    "b/c.yaml": settings("b", {}),
  }).edit({
    "a/s.yaml": undefined,
    "a/c.yaml": settings("a", { relay: "canary one", "canary-two": "" }) + settings("canary-three", {}),
    "b/c.yaml": settings("b", { relay: "visible" }),
  });

  const { code, out } = await request.run("-o", "markdown");
  const { changes } = await request.json();
  const invalid = await request.edit({ "a/d.yaml": settings("canary four", {}) }).run();

  expect(out + JSON.stringify(changes) + invalid.out).not.toContain("canary");
  expect([code, out]).toEqual([1, expect.stringContaining("visible")]);
  expect(changes[0]?.steps).toContainEqual(expect.objectContaining({ action: "apply", addon: "a/", diff: [] }));
  expect(changes[0]?.notCompared).toMatchObject([{ addon: "a/", cause: "encrypted" }]);
  expect(invalid).toMatchObject({ code: 3, out: expect.stringContaining("a/d.yaml") });
});

it("fails for a decrypted Secret with another name and folder, but not for a neighbour of a changed one", async () => {
  const other = { "b/t.yaml": secret("canary").replace('"db"', '"other"') };
  const request = new PullRequest({ "a/s.yaml": secret(ENC, "age1a") });

  expect((await request.edit({ ...other, "a/s.yaml": secret(ENC.replace("AAAA", "BBBB"), "age1a") }).run()).code).toBe(
    1,
  );
  expect((await request.edit({ a: undefined }).run()).code).toBe(3);
});

it.each([
  ["encrypted_regex: (?i)^DATA$", 3],
  ["unencrypted_regex: ^(apiVersion|kind|metadata)$", 3],
  ["encrypted_suffix: v", 1],
])("checks a key that an editor has added against %s", async (rule, code) => {
  const file = (more: string): Edits => ({
    "_environments/prod/a.yaml": `${overrideOf(ENC)}${more}${SOPS}  ${rule}\n`,
  });
  const request = new PullRequest({ "a.yaml": plain({ kind: "ConfigMap", metadata: { name: "a" } }), ...file("") });

  const ran = await request.edit(file("  added: canary\n")).run("--fields");

  expect([ran.code, ran.out.includes("data.added is in clear text"), ran.out.includes("canary")]).toEqual([
    code,
    code === 3,
    code === 1,
  ]);
});

it("accepts clear text that is meant, and names other recipients", async () => {
  const request = new PullRequest({ "a/s.yaml": secret(ENC, "age1a", "age1b") });

  expect(await request.edit({ "a/s.yaml": secret(ENC, "age1a", "age1c") }).run()).toMatchObject({
    code: 1,
    out: expect.stringContaining("a/s.yaml: adds the recipient age1c; removes the recipient age1b"),
  });
  expect(await request.edit({ "a/s.yaml": `# keelson.dev/clear-text\n${secret("open")}` }).run()).toMatchObject({
    code: 1,
  });
});

it("fails for a problem of lint only if the change adds it", async () => {
  const override = (name: string): string => JSON.stringify({ ...deployment(name, {}), spec: { replicas: 2 } });
  const request = new PullRequest({
    "a/a.yaml": plain(deployment("a", {})),
    "_environments/prod/old.yaml": override("old"),
  });

  expect(await request.edit({ "_environments/prod/a.yaml": override("a") }).run()).toMatchObject({ code: 1 });
  const { code, changes } = await request.edit({ "_environments/prod/a.yaml": override("b") }).json();

  expect(code).toBe(3);
  expect(changes[0]?.problems).toEqual([
    {
      file: "_environments/prod/a.yaml",
      line: 1,
      message: expect.stringContaining("Deployment b is not in any add-on"),
    },
  ]);
});

it("says that a new tag beside the same digest has no effect", async () => {
  const tagged = (tag: string): Edits => ({
    "c/keelson.yaml": descriptor({ chart: `oci://registry.example/c:${tag}@sha256:${"0".repeat(64)}` }, "c"),
  });

  const { out } = await new PullRequest(tagged("1.0.0")).edit(tagged("1.1.0")).run();

  expect(out).toContain("c: the new tag 1.1.0 has no effect");
  expect(out).toContain("No chart was rendered");
});

describe.skipIf(LACKS_PROGRAMS)("with charts", () => {
  it("shows a changed hook in every format, also one that runs only later", async () => {
    const hooked = (image: string, event: string): Edits => {
      const spec = { template: { spec: { restartPolicy: "Never", containers: [{ name: "c", image }] } } };
      const job = {
        apiVersion: "batch/v1",
        kind: "Job",
        metadata: { name: "j", annotations: { "helm.sh/hook": event } },
        spec,
      };
      return chart("c", `${configMap("a")}\n---\n${JSON.stringify(job, undefined, 1)}`);
    };
    for (const event of ["pre-upgrade", "pre-delete"]) {
      const request = new PullRequest(hooked("old:1", event)).edit(hooked("new:2", event));

      for (const flags of event === "pre-upgrade" ? FORMATS : [[]]) {
        const { code, out } = await request.run(...flags);
        expect([code, out]).toEqual([1, expect.stringContaining("new:2")]);
        expect(out).not.toContain("Plan: nothing");
      }
    }
  });

  it("shows a new hook that a chart has only if the cluster serves an API", async () => {
    const hook = `{apiVersion: v1, kind: Pod, metadata: {name: p, annotations: {helm.sh/hook: pre-upgrade}}, spec: {containers: [{name: c, image: "new:2"}]} }`;
    const template = `${configMap("a")}\n{{ if .Capabilities.APIVersions.Has "example.test/v1" }}\n---\n${hook}\n{{ end }}`;

    const { code, out } = await new PullRequest(chart("c", configMap("a"))).edit(chart("c", template)).run();

    expect([code, out]).toEqual([1, expect.stringMatching(/create pre-upgrade hook Pod \S*p\n +runs new:2/)]);
  });

  it("fails for a values file that has lost its encryption", async () => {
    const files = chart("c", configMap("a", "{{ .Values.key }}"), { valuesFiles: ["v.yaml"] });
    const request = new PullRequest({ ...files, "c/v.yaml": `key: ${ENC}\nsops:\n  version: 3.10.0\n  mac: ${ENC}\n` });

    const { code, out } = await request.edit({ "c/v.yaml": "key: canary" }).run();

    expect([code, out.includes("c/v.yaml"), out.includes("canary")]).toEqual([3, true, false]);
  });

  it("fails for a values file that has lost its encryption in a renamed folder", async () => {
    const files = chart("c", configMap("a", "{{ .Values.key }}"), { valuesFiles: ["v.yaml"] });
    const request = new PullRequest({ ...files, "c/v.yaml": `key: ${ENC}\n${SOPS}` });
    const moved = Object.fromEntries(Object.entries(files).map(([path, text]) => [path.replace("c/", "d/"), text]));

    const { code, out } = await request.edit({ c: undefined, ...moved, "d/v.yaml": "key: canary" }).run("--fields");

    expect([code, out.includes("d/v.yaml"), out.includes("canary")]).toEqual([3, true, false]);
  });

  it("names a downgrade, a skipped minor version and a misspelt value", async () => {
    const files = {
      ...chart("c", configMap("a", "{{ .Values.replicaCount }}")),
      "c/chart/values.yaml": "replicaCount: 1",
    };
    const request = new PullRequest({ ...files, ...chartYaml("1.8.1") });

    expect((await request.edit(chartYaml("1.7.0")).run()).out).toContain("downgrade tiny 1.8.1 to 1.7.0");
    request.edit({
      ...chartYaml("1.12.0"),
      "c/keelson.yaml": descriptor({ chart: "chart", values: { replicaCont: 3 } }, "c", "default"),
    });
    const { out } = await request.run();

    expect(out).toContain("skips a minor version");
    expect(out).toContain("replicaCont has no effect: did you mean replicaCount?");
  });

  it("checks the kubeVersion of a chart that it does not render", async () => {
    const request = new PullRequest({ ...chart("c", configMap("a")), ...chartYaml("1.0.0", "kubeVersion: <1.37.0") });

    expect(await request.json("--kube-version", "1.36")).toMatchObject({ code: 0, rendered: [] });
    expect(await request.run("--kube-version", "1.37")).toMatchObject({
      code: 3,
      out: expect.stringContaining("requires kubeVersion <1.37.0"),
    });
    expect(request.renders).toEqual([]);
  });

  it("renders the unchanged charts that name an API which the change adds or removes", async () => {
    const template = `${configMap("a")}\n{{ if .Capabilities.APIVersions.Has "example.test/v1" }}\n---\n${configMap("more")}\n{{ end }}`;
    const charts = { ...chart("c", template), ...chart("other", configMap("b")) };
    const definition = { "crds/a.yaml": plain(crd("Monitor")) };

    const adding = await new PullRequest(charts).edit(definition).json();
    const removing = await new PullRequest({ ...charts, ...definition }).edit({ crds: undefined }).json();

    expect(adding.rendered).toEqual(["c"]);
    expect(linesOf(adding.changes[0])).toContain("create ConfigMap default/more");
    expect(removing.changes[0]?.conditional).toMatchObject([
      { action: "delete", object: { name: "more" }, condition: "the cluster no longer serves example.test/v1/Monitor" },
    ]);
  });
});
