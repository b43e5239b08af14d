import { execFile, spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempDisposableSync, readFileSync } from "node:fs";
import { type AddressInfo, createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it, onTestFinished } from "vitest";
import { CLIENT, SERVER } from "./traffic-programs.ts";

it.each([
  ["the server of its own run", "t", "20", ["address"]],
  ["no server of an earlier run", "earlier", "1", []],
])("a client reaches %s", async (_, token, SECONDS, expected) => {
  using folder = mkdtempDisposableSync(join(tmpdir(), "keelson-traffic-"));
  const free = createServer().listen(0, "127.0.0.1");
  await once(free, "listening");
  const PORT = String((free.address() as AddressInfo).port);
  await free[Symbol.asyncDispose]();
  const server = spawn(process.execPath, ["-e", SERVER], { env: { PORT, TOKEN: token, HOST: "127.0.0.1" } });
  onTestFinished(() => void server.kill());
  const env = { PORT, SECONDS, TOKEN: "t", HOSTS: '{"address": "127.0.0.1"}', RESULT: join(folder.path, "result") };

  await promisify(execFile)(process.execPath, ["-e", CLIENT], { env });

  expect(JSON.parse(readFileSync(env.RESULT, "utf8"))).toEqual(expected);
});
