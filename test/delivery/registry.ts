import { spawn } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { connect } from "node:net";
import { join } from "node:path";
import { buildGoProgram } from "../../tools/go-program.ts";
import { eventually, findFreePorts } from "../control-plane/index.ts";

/** A real registry on loopback. */
export interface RealRegistry {
  readonly host: string;
  stop(): Promise<void>;
}

/** crane's registry, which keeps everything in memory. */
export function startCrane(): Promise<RealRegistry> {
  return start("crane", (host) => ["registry", "serve", "--address", host]);
}

/** crane's registry with the referrers API enabled. Needs Go. */
export function startReferrersRegistry(): Promise<RealRegistry> {
  return start(buildGoProgram("referrers-registry"), (host) => [host]);
}

/**
 * Starts the reference registry (Distribution) with these `auth` and `http.tls` settings. Registries with the same `home`
 * share their content.
 */
export function startDistribution(home: string, { auth, tls }: { auth?: object; tls?: object }): Promise<RealRegistry> {
  return start("docker-registry", (addr) => {
    const file = join(mkdtempSync(join(home, "registry-")), "config.yml");
    const storage = { filesystem: { rootdirectory: join(home, "registry") } };
    writeFileSync(file, JSON.stringify({ version: "0.1", storage, auth, http: { addr, tls } }));
    return ["serve", file];
  });
}

async function start(program: string, argsFor: (host: string) => readonly string[]): Promise<RealRegistry> {
  const [port = 0] = await findFreePorts(1);
  const server = spawn(program, argsFor(`127.0.0.1:${port}`), { stdio: "ignore" });
  const ended = once(server, "exit");
  const stop = async (): Promise<void> => {
    server.kill("SIGKILL");
    await ended;
  };
  await eventually("the registry listens", async () => {
    const socket = connect(port, "127.0.0.1");
    return once(socket, "connect").finally(() => socket.destroy());
  }).catch(async (error: unknown) => {
    await stop();
    throw error;
  });
  return { host: `127.0.0.1:${port}`, stop };
}
