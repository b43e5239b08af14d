// What only the Helm of the images can do. `make test` may have an older one, so this file is in `make test-all`.
import { execFileSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { satisfies } from "../../base/semver/index.ts";
import { chartOf, configMap, LACKS_PROGRAMS, PROGRAMS } from "./packages.case.ts";
import { render } from "./renderer.case.ts";

describe.skipIf(LACKS_PROGRAMS)("a chart", () => {
  it("is validated by a schema that contains the documents whose addresses it names", async ({ skip }) => {
    // A distribution adds its own build metadata, as in v4.2.0+conda-forge+g3e5ed4b.
    const [version] = execFileSync(PROGRAMS.helm, ["version", "--short"], { encoding: "utf8" }).trim().split("+");
    skip(!satisfies(">=4.3.3", String(version)), "needs the Helm of tools/shipped-programs");
    const $id = "http://127.0.0.1:1/text.json";
    const schema = { properties: { v: { $ref: $id } }, $defs: { text: { $id, type: "string" } } };
    const files = { ...chartOf(configMap("a")), "chart/values.schema.json": JSON.stringify(schema) };

    expect((await render({ chart: "chart", values: { v: "1" } }, files)).objects).toHaveLength(1);
    await expect(render({ chart: "chart", values: { v: 1 } }, files)).rejects.toThrow("want string");
  });
});
