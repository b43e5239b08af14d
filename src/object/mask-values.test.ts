import { describe, expect, it } from "vitest";
import { explainDrift, type KubeObject, SecretMask } from "./index.ts";

const maskOf = (stringData: object): SecretMask =>
  new SecretMask(() => [{ apiVersion: "v1", kind: "Secret", metadata: { name: "db-postgresql" }, stringData }]);

describe("SecretMask", () => {
  it.each([
    ["a value", { v: "p@ss word/1" }, "p@ss word/1"],
    ["a value in a query", { v: "p@ss word/1" }, "p%40ss+word%2F1"],
    ["a value in base64", { v: "p@ss word/1" }, btoa("p@ss word/1")],
    ["a value without its newline", { v: "hidden-one\n" }, "hidden-one"],
    ["the password of a URL", { v: "postgres://app:hidden-one@db/app" }, "hidden-one"],
    ["a password in a file", { v: 'enabled: true\nsmtp_password: "hidden-one"\n' }, "hidden-one"],
  ])("masks %s of a Secret in a message", (_, data, text) => {
    expect(maskOf(data).text(`got ${text}.`)).toBe("got ***.");
  });

  it("leaves user names, parts of the Secret's name and the ordinary lines of a file", () => {
    const mask = maskOf({
      "admin-user": "administrator",
      v: "postgresql",
      file: "enabled: true\nlevel: information\n",
    });
    const text = "administrator postgresql enabled: true";

    expect(mask.text(text)).toBe(text);
  });

  it("masks the old value of a field whose new value is in a Secret", () => {
    const changes = [
      { path: "data.a", before: "x hidden-old", after: "x hidden-new" },
      { path: "args", before: ["hidden-old"], after: ["hidden-new"] },
      { path: "spec", after: { open: "visible", v: "hidden-new" } },
    ];

    expect(maskOf({ v: "hidden-new" }).changes(changes)).toEqual([
      { path: "data.a", before: "***", after: "*** (changed)" },
      { path: "args", before: ["***"], after: ["***"] },
      { path: "spec", after: { open: "visible", v: "***" } },
    ]);
  });

  it("masks credentials by their form, which is all that an earlier release's render shows of them", () => {
    const changes = [
      { path: "data.url", before: "db://app:hidden@one/app", after: "db://app:$(PASSWORD)@two/app" },
      { path: "spec.containers[name=a].env[name=DB_PASSWORD].value", before: "hidden" },
      { path: "spec.containers[name=a].env", before: [{ name: "API_TOKEN", value: "hidden" }] },
    ];

    expect(maskOf({}).changes(changes)).toMatchObject([
      { before: "db://app:***@one/app", after: "db://app:$(PASSWORD)@two/app" },
      { before: "***" },
      { before: [{ name: "API_TOKEN", value: "***" }] },
    ]);
  });
});

it("shows the drift of an object's fields that are not masked, unless they repeat a masked value", () => {
  const object = (data: object): KubeObject => ({
    ...{ apiVersion: "v1", kind: "ConfigMap", data },
    metadata: { name: "c", annotations: { "keelson.dev/masked": "data.a.key" } },
  });
  const [live, desired] = [
    object({ "a.key": "hidden-2", open: "2", copy: "x hidden-1" }),
    object({ "a.key": "hidden-1", open: "1", copy: "" }),
  ];

  const drift = explainDrift(live, desired, "keelson");

  expect(drift).toContainEqual(expect.objectContaining({ path: "data.open", live: "2", desired: "1" }));
  expect(JSON.stringify(drift)).not.toContain("hidden");
});
