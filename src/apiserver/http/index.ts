/**
 * # apiserver/http: HTTP
 *
 * Adds routing, content negotiation, discovery, OpenAPI, tables and watches on top of the `apiserver/rest` module.
 *
 * Invariants: once its body is read, a request is handled in one turn of the event loop. A bug causes a 500, never a
 * crash. A watch keeps no state besides its subscription.
 *
 * Responses are JSON only: no protobuf, CBOR or compression. There is no authentication.
 */
export { type HandlerContext, handleRequest } from "./handler.ts";
