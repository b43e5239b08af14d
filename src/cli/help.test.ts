import { describe, expect, it } from "vitest";
import { COMMANDS } from "./command-list.ts";
import { EXIT } from "./exit-codes.ts";
import { runCli } from "./test-host.case.ts";

describe("help", () => {
  const examples = COMMANDS.flatMap(({ examples: all }) => all.map(({ args }) => args));

  it.each(examples)("has a valid example: keelson %s", async (example) => {
    const [typed = ""] = example.replace("$DIGEST", `sha256:${"0".repeat(64)}`).split(/ [|>] /);
    const args = [...typed.matchAll(/"([^"]*)"|(\S+)/g)].map(([, quoted, word]) => quoted ?? word ?? "");

    expect((await runCli(args)).code).not.toBe(EXIT.usage);
  });

  it("lists the commands in groups", async () => {
    expect((await runCli(["--help"])).out).toMatch(/^Manage add-ons:\n +run [\s\S]*^Inspect:\n +status /m);
  });

  it("prints the command's usage after an unknown flag", async () => {
    expect((await runCli(["plan", "--wrong"])).err).toContain("Usage: keelson plan [options] [DIR]");
  });
});
