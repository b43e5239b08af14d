/** The authentication scheme that a server requests in `WWW-Authenticate`. */
export type Challenge =
  | { readonly kind: "basic" }
  | { readonly kind: "bearer"; readonly realm: string; readonly service: string; readonly scope: string };

const PART = /([^\s,="]+)(?:\s*=\s*(?:"((?:[^"\\]|\\.)*)"|([^\s,]*)))?/g;

/**
 * Parses a `WWW-Authenticate` header. Prefers Bearer to Basic, because Bearer also works without credentials. Undefined if
 * the header offers neither.
 */
export function parseChallenge(header = ""): Challenge | undefined {
  const schemes = new Map<string, Map<string, string>>();
  let parameters = new Map<string, string>();
  for (const [, name = "", quoted, bare] of header.matchAll(PART)) {
    const value = quoted?.replace(/\\(.)/g, "$1") ?? bare;
    if (value !== undefined) parameters.set(name.toLowerCase(), value);
    else {
      parameters = new Map();
      if (!schemes.has(name.toLowerCase())) schemes.set(name.toLowerCase(), parameters);
    }
  }
  const bearer = schemes.get("bearer");
  if (bearer === undefined || (schemes.has("basic") && !bearer.has("realm")))
    return schemes.has("basic") ? { kind: "basic" } : undefined;
  const { realm = "", service = "", scope = "" } = Object.fromEntries(bearer);
  return { kind: "bearer", realm, service, scope };
}
