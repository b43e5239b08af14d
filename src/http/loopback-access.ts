import type { IncomingMessage } from "node:http";
import type { AccessControl, Permit } from "./access.ts";
import type { RouteMethod } from "./route.ts";

/**
 * Access control for a server that only this machine can reach. Anyone may read, as the user `local`. POST requests still
 * need a Kubernetes token and RBAC permission. Without that check, any Pod on the host network could roll back the
 * cluster's add-ons.
 */
export class LoopbackAccess implements AccessControl {
  readonly anyone = { name: "local" } as const;
  readonly #reviews: AccessControl;

  /** `reviews` checks the requests that carry a token. */
  constructor(reviews: AccessControl) {
    this.#reviews = reviews;
  }

  async permit(
    request: IncomingMessage,
    asked: { readonly method: RouteMethod; readonly path: string },
  ): Promise<Permit> {
    if (asked.method === "POST") return this.#reviews.permit(request, asked);
    if (request.headers.authorization === undefined) return LOCAL;
    const permit = await this.#reviews.permit(request, asked);
    // If the token is valid but RBAC denies the read, allow the read as the user `local`. The same request would succeed
    // without any token.
    const mayReadAllTheSame = permit.kind === "refused" && permit.reply.status === 403;
    return mayReadAllTheSame ? LOCAL : permit;
  }
}

const LOCAL: Permit = {
  kind: "granted",
  identity: { name: "local" },
  isAllowed: (method) => Promise.resolve(method === "GET"),
};
