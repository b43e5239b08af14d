import type { Random } from "../random.ts";
import type { Json } from "./target.ts";

/** A kind that sequences are generated for. */
export interface KindSpec {
  readonly apiVersion: string;
  readonly kind: string;
  readonly resource: string;
  readonly namespaced: boolean;
  /** A valid object without metadata.name. Its optional fields are chosen at random. */
  readonly content: (random: Random) => Json;
  /** Random changes, for patches and updates. */
  readonly edits: (random: Random) => Json;
  /** A status, if the kind has the subresource. */
  readonly status?: (random: Random) => Json;
  readonly scale?: boolean;
  readonly custom?: boolean;
}
