import { createServer } from "node:net";
import { FixtureError } from "./errors.ts";

// Use ports below the ephemeral range (32768 and up on Linux), so that a stopped server's port is still free when the
// server restarts.
const firstPort = 20_000;
const portCount = 12_000;

/** Picks `count` different loopback ports that are free now. They are not reserved, so another process may still take one. */
export async function findFreePorts(count: number): Promise<readonly number[]> {
  const free = new Set<number>();
  for (let tries = 0; free.size < count; tries += 1) {
    if (tries > 1000) throw new FixtureError(`no ${count} free loopback ports from ${firstPort}`);
    const port = firstPort + Math.floor(Math.random() * portCount);
    if (await isFree(port)) free.add(port);
  }
  return [...free];
}

function isFree(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once("error", () => resolve(false));
    server.listen(port, "127.0.0.1", () => server.close(() => resolve(true)));
  });
}
