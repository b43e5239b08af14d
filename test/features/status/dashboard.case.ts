import { createServer } from "node:net";
import { expect, vi } from "vitest";
import { type Cluster, startDaemon } from "../../../src/commands/cli/environments.case.ts";

/** Returns the JSON of a route of the dashboard's API, such as `addon?name=a`. */
export type Page = <T>(path: string) => Promise<T>;

/** Runs the daemon until the test ends, and reads its dashboard with a read-only key. */
export async function startDashboard(site: Cluster): Promise<Page> {
  const address = `127.0.0.1:${await freePort()}`;
  await startDaemon(site, address);
  const key = await vi.waitFor(async () => {
    const { out, err } = await site.run("dashboard --no-browser");
    expect(out + err).toContain("#token=");
    return /#token=(\S+)/.exec(out + err)?.[1];
  }, 30_000);
  return async <T>(path: string) => {
    const response = await fetch(`http://${address}/api/v1/${path}`, { headers: { authorization: `Bearer ${key}` } });
    return (await response.json()) as T;
  };
}

function freePort(): Promise<number> {
  const server = createServer();
  return new Promise((resolve) => {
    server.listen(0, "127.0.0.1", () => {
      const address = server.address();
      server.close(() => resolve(typeof address === "object" && address !== null ? address.port : 0));
    });
  });
}
