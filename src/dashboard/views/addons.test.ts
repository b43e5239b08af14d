import { describe, expect, it } from "vitest";
import type { ObjectRowView } from "../api/types.ts";
import { addonsOf, withPackageStatus } from "./addons.ts";

function row(file: string | undefined, given: Partial<ObjectRowView> = {}): ObjectRowView {
  const name = { group: "", kind: "ConfigMap", namespace: "kube-system", name: "a" };
  const place = file === undefined ? {} : { file, line: 1 };
  return { ...name, key: "k", state: "converged", readiness: "Current", ...place, ...given };
}

describe("addonsOf", () => {
  it("tells the worst of a file's objects, and why", () => {
    const rows = [
      row("dns.yaml"),
      row("dns.yaml", { state: "failed", message: "Forbidden" }),
      row("dns.yaml", { readiness: "InProgress", message: "1 of 2 ready" }),
    ];

    const [addon] = addonsOf(rows, [], []);

    const file = {
      path: "dns.yaml",
      objects: 3,
      state: "failed",
      readiness: "InProgress",
      states: { converged: 2, failed: 1 },
      ready: 2,
      message: "Forbidden",
      problems: [],
    };
    expect(addon).toEqual({ ...file, files: [file] });
  });

  it("tells why a converged file is not ready", () => {
    const rows = [row("dns.yaml", { readiness: "InProgress", message: "1 of 2 ready" })];

    expect(addonsOf(rows, [], [])[0]).toMatchObject({
      state: "converged",
      readiness: "InProgress",
      message: "1 of 2 ready",
    });
  });

  it("lists a file that yields no object at all", () => {
    const problem = { file: "broken.yaml", line: 3, message: "no YAML" };

    expect(addonsOf([], [problem], [])).toMatchObject([
      { path: "broken.yaml", objects: 0, state: "failed", readiness: "Unknown", problems: [problem] },
    ]);
  });

  it("takes a folder for one add-on, with the worst of all its files", () => {
    const rows = [row("dns/a.yaml"), row("dns/deep/b.yaml", { state: "failed" }), row("alone.yaml")];

    expect(addonsOf(rows, [], [])).toMatchObject([
      { path: "alone.yaml", files: [{ path: "alone.yaml" }] },
      {
        path: "dns/",
        objects: 2,
        state: "failed",
        files: [
          { path: "dns/a.yaml", state: "converged" },
          { path: "dns/deep/b.yaml", state: "failed" },
        ],
      },
    ]);
  });

  it("leaves out what is in no file", () => {
    expect(addonsOf([row(undefined, { state: "held" })], [], [])).toEqual([]);
  });

  it("shows the pause of a file", () => {
    const pause = { target: { kind: "file", file: "dns.yaml" }, until: "2026-11-30T10:00:00Z" } as const;

    expect(addonsOf([row("dns.yaml"), row("net.yaml")], [], [pause]).map((addon) => addon.pause)).toEqual([
      pause,
      undefined,
    ]);
  });
});

describe("withPackageStatus", () => {
  it("lists a chart that waits for its first hook and has no objects yet", () => {
    const counts = { asDeclared: false, healthy: true, objects: 0, converged: 0, ready: 0 };
    const chart = { name: "coredns", version: "1.0.0", appVersion: "2" };

    const addons = withPackageStatus(
      [],
      [{ name: "dns", kind: "package", path: "dns", state: "progressing", message: "a hook", chart, ...counts }],
    );

    expect(addons).toMatchObject([
      { path: "dns", state: "pending", message: "a hook", chart: "coredns 1.0.0 (app 2)" },
    ]);
  });
});
