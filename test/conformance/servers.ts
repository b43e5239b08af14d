import { type ApiServer, type ApiServerOptions, startApiServer } from "../../src/apiserver/index.ts";
import type { ControlPlane } from "../control-plane/index.ts";
import { Target } from "./target.ts";

/** An embedded API server, and a client for it. */
export interface Embedded {
  readonly server: ApiServer;
  readonly target: Target;
  close(): Promise<void>;
}

export async function startEmbedded(options: ApiServerOptions = {}): Promise<Embedded> {
  const server = await startApiServer(options);
  const target = new Target("embedded", server.url);
  return {
    server,
    target,
    async close() {
      target.close();
      await server.close();
    },
  };
}

export function realTarget(plane: ControlPlane): Target {
  return new Target("real", plane.serverUrl, plane.tokenFor("admin"));
}
