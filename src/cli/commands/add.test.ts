import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { descriptorOf, directoryWith, type Files, unlabelled } from "../../operations/files.case.ts";
import * as operations from "../operations.ts";
import { runCli } from "../test-host.case.ts";

const DOWNLOADS = {
  "v1.yaml": `\ufeff# as released\r\n${unlabelled("cni")}`,
  "v2 $&.yaml": unlabelled("cni", "2"),
  "extra.yaml": unlabelled("extra"),
  "broken.yaml": `${unlabelled("cni")}---\na: [`,
  "empty.yaml": "",
  "404.tgz": "Not Found",
};

function fixture(files: Files = {}) {
  const [root, downloads] = [directoryWith(files), directoryWith(DOWNLOADS)];
  const keelson = (...args: string[]) =>
    runCli(
      args.map((arg) => (arg in DOWNLOADS ? join(downloads, arg) : arg)),
      { operations, environment: { ADDON_PATH: root } },
    );
  return {
    keelson,
    read: (path: string) => readFileSync(join(root, path), "utf8"),
    list: () => readdirSync(root, { recursive: true }).sort(),
  };
}

it("creates a package with unmodified files, whose objects need no label", async () => {
  const { keelson, read } = fixture();

  expect((await keelson("add", "cni", "v1.yaml", "-n", "net", "--mode", "EnsureExists")).out).toContain("cni created");

  expect(read("cni/v1.yaml")).toBe(DOWNLOADS["v1.yaml"]);
  expect((await keelson("lint")).out).toMatch(/EnsureExists +ConfigMap net\/cni/);
  expect((await keelson("add", "cni", "v1.yaml")).out).toContain("cni unchanged");
});

it.each([" [release.yaml]", "\n  - release.yaml", " # ours\n    - ./release.yaml"])(
  "upgrades a package in any folder and keeps comments: %j",
  async (list) => {
    const descriptor = `# pinned\n${descriptorOf("cni").replace(" [release.yaml]", list)}  mode: EnsureExists # why\n`;
    const bed = fixture({ "net/keelson.yaml": descriptor, "net/release.yaml": unlabelled("cni"), "net/NOTES": "x" });

    expect((await bed.keelson("add", "cni", "v2 $&.yaml")).out).toContain("cni upgraded");

    expect(bed.list()).toEqual(["net", "net/NOTES", "net/keelson.yaml", "net/v2 $&.yaml"]);
    expect(bed.read("net/keelson.yaml")).toMatch(/^# pinned\n.*v2 \$&\.yaml.*EnsureExists # why\n$/s);
    expect((await bed.keelson("lint")).code).toBe(0);
  },
);

it.each([
  ["cni broken.yaml", /broken\.yaml:\d+: /],
  ["cni empty.yaml", /no objects/],
  ["cni missing.yaml", /cannot read missing\.yaml/],
  ["cni 404.tgz", /not a usable chart archive/],
  ["cni v1.yaml v1.yaml", /two files/],
  ["cni extra.yaml", /would all be pruned/],
  ["cni https://example.test/a.yaml", /download it first/],
  ["../Out v1.yaml", /lower-case/],
  ["plain v1.yaml", /is not the package plain/],
])("rejects add %s and changes nothing", async (line, message) => {
  const { keelson, list } = fixture({
    "cni/keelson.yaml": descriptorOf("cni"),
    "cni/release.yaml": unlabelled("cni"),
    "plain/a.yaml": "",
  });
  const before = list();

  expect(await keelson("add", ...line.split(" "))).toMatchObject({ code: 3, err: expect.stringMatching(message) });
  expect(list()).toEqual(before);
});

it("takes a package's folder for one add-on, never for the whole set", async () => {
  const folder = join(
    directoryWith({ "cni/keelson.yaml": descriptorOf("cni"), "cni/release.yaml": unlabelled("cni") }),
    "cni",
  );

  expect((await runCli(["lint", folder], { operations })).out).toMatch(/Reconcile +ConfigMap \S+\/cni/);
  expect(await runCli(["plan", folder, "--offline"], { operations })).toMatchObject({
    code: 2,
    err: expect.stringContaining("pass the whole add-on directory"),
  });
});

it("leaves --version to the program after every other command", async () => {
  expect(await runCli(["status", "--version"])).toMatchObject({ code: 0, out: "keelson 1.2.3\n" });
});
