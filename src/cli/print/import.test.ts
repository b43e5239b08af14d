import { describe, expect, it } from "vitest";
import type { ImportedRelease } from "../../import/index.ts";
import { printImport } from "./import.ts";
import type { Paint } from "./report.ts";

const PLAIN = new Proxy({}, { get: () => String }) as Paint;

function release(
  name: string,
  outcome: ImportedRelease["outcome"],
  kind: "HelmRelease" | "HelmChart",
): ImportedRelease {
  const sourceChart = { namespace: "flux-system", name: `apps-${name}` };
  const controller = { kind, name, namespace: "apps", ...(kind === "HelmRelease" && { sourceChart }) };
  return { name, namespace: "apps", outcome, controller, needsAdopt: true };
}

function commandsFor(...releases: ImportedRelease[]): readonly string[] {
  const text = printImport({ clusterName: "test", path: "addons", releases, hasOverrides: false }, PLAIN);
  return [...text.matchAll(/^ +((?:kubectl|keelson) \S+ \S+)/gm)].map(([, command = ""]) => command);
}

describe("the steps that import prints", () => {
  const differing = [release("shop", "differs", "HelmRelease"), release("edge", "differs", "HelmChart")];

  it("write nothing if every release differs", () => {
    expect(commandsFor(...differing)).toEqual(["keelson plan addons"]);
  });

  it("stop only the controllers of the releases that take over", () => {
    expect(commandsFor(...differing, release("db", "takes-over", "HelmRelease"))).toEqual([
      "keelson plan addons",
      "kubectl patch helmrelease",
      "keelson adopt helm/db",
      "keelson apply addons",
      "kubectl delete helmrelease",
      "kubectl delete helmcharts.source.toolkit.fluxcd.io",
    ]);
  });
});
