import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { createServer, type IncomingMessage } from "node:http";
import { isKeelsonError, messageOf } from "../errors/index.ts";
import type { KubeClient, RawResponse } from "../kube/index.ts";
import { fieldOf } from "../object/index.ts";
import type { Workspace } from "./workspace.ts";

/**
 * Gives Helm read-only access to the cluster through Keelson's own client, on loopback, while `work` runs. Helm then needs no
 * credentials, login plugin or proxy, cannot write, and every Secret that a chart looks up is known for masking.
 *
 * @param work gets the path of a kubeconfig
 */
export async function withApiGateway<T>(
  client: Pick<KubeClient, "raw">,
  workspace: Workspace,
  work: (kubeconfig: string) => Promise<T>,
): Promise<T> {
  // client-go sends no token over plain HTTP, so the secret that keeps other local processes out is a path prefix.
  const prefix = `/${randomBytes(24).toString("hex")}`;
  workspace.secrets.addValues(prefix);
  const forward = async ({ method, url = "", headers }: IncomingMessage): Promise<RawResponse> => {
    if (method !== "GET" || !url.startsWith(`${prefix}/`)) return failure(403, "a render may only read");
    const accept =
      (headers.accept ?? "")
        .split(",")
        .filter((type) => type.includes("json"))
        .join(",") || "application/json";
    try {
      const response = await client.raw("GET", url.slice(prefix.length), {
        headers: { accept },
        signal: workspace.signal,
        once: true,
      });
      if (url.includes("/secrets")) workspace.secrets.addObject(JSON.parse(response.body));
      return response;
    } catch (error) {
      return failure((isKeelsonError(error) ? error.httpStatus : undefined) ?? 502, messageOf(error));
    }
  };
  const server = createServer(async (request, response) => {
    const { status, contentType, body } = await forward(request);
    response.writeHead(status, { "content-type": contentType }).end(body);
  });
  try {
    await once(server.listen(0, "127.0.0.1"), "listening");
    const kubeconfig = {
      apiVersion: "v1",
      kind: "Config",
      clusters: [
        { name: "keelson", cluster: { server: `http://127.0.0.1:${fieldOf(server.address(), "port")}${prefix}` } },
      ],
      contexts: [{ name: "keelson", context: { cluster: "keelson" } }],
      "current-context": "keelson",
    };
    return await work(await workspace.write("kubeconfig", JSON.stringify(kubeconfig)));
  } finally {
    server.close();
    server.closeAllConnections();
  }
}

function failure(code: number, message: string): RawResponse {
  const body = JSON.stringify({ apiVersion: "v1", kind: "Status", status: "Failure", code, message });
  return { status: code, contentType: "application/json", body };
}
