import { chmodSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { KeelsonError } from "../../base/errors/index.ts";
import { clientOfServer, startServer } from "../../commands/setup/index.ts";
import { ChartText } from "./chart-text.ts";
import { findGenerated, isOwnError, type RenderClient, Renderer } from "./index.ts";
import { chartOf, configMap, folderOf, LACKS_PROGRAMS, PROGRAMS, packageOf } from "./packages.case.ts";
import { render } from "./renderer.case.ts";

const CHART = { chart: "chart" };
const LOOKS_UP = chartOf(configMap("a", '{{ len (lookup "v1" "Secret" "default" "s") }}{{ randAlpha 9 }}'));
const signal = new AbortController().signal;

/** A Helm that runs `command` instead of `helm template`, from the run with this number on, or in that one only. */
function failingHelm(run: number, command: string, test: "-ge" | "-eq" = "-ge"): string {
  const helm = join(folderOf(), "helm");
  const count = `echo >> ${helm}.runs; [ "$(wc -l < ${helm}.runs)" ${test} ${run} ] && { ${command}; }`;
  writeFileSync(
    helm,
    `#!/bin/sh\nPATH=/usr/bin:/bin\nif [ "$1" = template ]; then ${count}; fi\nexec ${PROGRAMS.helm} "$@"\n`,
  );
  chmodSync(helm, 0o755);
  return helm;
}

async function connect() {
  const server = await startServer({ controllers: false });
  const client = clientOfServer(server);
  onTestFinished(() => {
    client.close();
    return server.close();
  });
  return client;
}

async function probe(context: { readonly renderer: Renderer; readonly client: RenderClient }) {
  const output = { objects: [], hooks: [], namespace: "default" };
  const rest = { textOf: async () => new ChartText(new Map(), {}), again: async () => output, signal };
  return findGenerated(await packageOf(CHART, LOOKS_UP), output, { ...context, ...rest });
}

describe.skipIf(LACKS_PROGRAMS)("a failure that is not the chart's own", { timeout: 30_000 }, () => {
  it.each([
    ["a kill", "kill -9 $$"],
    ["the kill of a wrapper's child", "exit 137"],
    ["a crash", "echo 'fatal error: out of memory' >&2; exit 2"],
    ["a full disk", "echo 'Error: write output/a.yaml: no space left on device' >&2; exit 1"],
  ])("is no rejection of the probe: %s", async (_, command) => {
    const renderer = new Renderer({ helm: failingHelm(1, command), environment: {} });
    const context = { renderer, client: await connect() };

    await expect(probe(context)).rejects.toMatchObject({ code: "Interrupted" });
  });

  it("is no rejection of the probe: a timeout", async () => {
    const renderer = new Renderer({ helm: failingHelm(1, "exec sleep 30"), environment: {}, limits: { timeMs: 3000 } });
    const context = { renderer, client: await connect() };

    await expect(probe(context)).rejects.toThrow("ran longer than 3 s");
  });

  it.each([
    ["ServerError", 503],
    ["Forbidden", 403],
    ["Unreachable", undefined],
  ] as const)("is no rejection of the probe: a lookup that ends with %s", async (code, httpStatus) => {
    const real = await connect();
    const fault = new KeelsonError(code, "try later", httpStatus && { httpStatus });
    const raw: typeof real.raw = (method, path, options) =>
      path.includes("/secrets") ? Promise.reject(fault) : real.raw(method, path, options);
    const context = { renderer: new Renderer({ ...PROGRAMS, environment: {} }), client: { raw } };

    await expect(probe(context)).rejects.toMatchObject({ code });
  });

  it("repeats the render at once", async () => {
    const { objects } = await render(CHART, chartOf(configMap("a")), { helm: failingHelm(1, "kill -9 $$", "-eq") });

    expect(objects).toMatchObject([{ name: "a" }]);
  });

  it("does not make a render mask all of its values", async () => {
    const client = await connect();
    await client.raw("POST", "/api/v1/namespaces/default/secrets", {
      body: JSON.stringify({ apiVersion: "v1", kind: "Secret", metadata: { name: "s" }, stringData: { a: "secret" } }),
    });

    const rendered = render(CHART, LOOKS_UP, { client, helm: failingHelm(2, "kill -9 $$") });

    await expect(rendered).rejects.toMatchObject({ code: "Interrupted" });
  });

  it("includes the kill of the Helm that kustomize has started", async () => {
    const files = {
      "kustomization.yaml": "helmCharts: [{name: tiny, releaseName: a}]",
      "charts/tiny/Chart.yaml": "{apiVersion: v2, name: tiny, version: 1.0.0}",
      "charts/tiny/values.yaml": "{}",
      "charts/tiny/templates/a.yaml": configMap("a"),
    };

    const rendered = render({ kustomize: "." }, files, { helm: failingHelm(1, "kill -9 $$") });

    await expect(rendered).rejects.toMatchObject({ code: "Interrupted" });
  });

  it("excludes an error of the chart after a lookup that has found nothing", async () => {
    const files = chartOf('{{ if not (lookup "v1" "Secret" "default" "s") }}{{ fail "create it" }}{{ end }}');

    await expect(render(CHART, files, { client: await connect() })).rejects.toSatisfy(isOwnError);
  });
});
