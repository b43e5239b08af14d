import type { Random } from "../random.ts";
import type { Json } from "./target.ts";

/** Describes how to generate random objects and changes of one kind, for the differential test. */
export interface KindSpec {
  readonly apiVersion: string;
  readonly kind: string;
  readonly resource: string;
  readonly namespaced: boolean;
  /** A valid object without metadata.name. Its optional fields are chosen at random. */
  readonly content: (random: Random) => Json;
  /** Random changes, for patches and updates. */
  readonly edits: (random: Random) => Json;
  /** Generates a random status. Set only if the kind has a status subresource. */
  readonly status?: (random: Random) => Json;
  readonly scale?: boolean;
  readonly custom?: boolean;
}
