import type { Random } from "../random.ts";
import type { Json } from "./target.ts";

export const KEYS: readonly string[] = ["a", "b", "c", "d"];
export const text = (r: Random): string => r.pick<Json>(["x", "y", "z", "10", "true"]);

export function map(r: Random, share = 0.5): Json {
  return Object.fromEntries(r.some(KEYS, share).map((key) => [key, text(r)]));
}

export function maybe(r: Random, share: number, fields: () => Json): Json {
  return r.chance(share) ? fields() : {};
}

export const SELECTOR: Json = { matchLabels: { app: "x" } };

export const conditions = (r: Random): Json =>
  r.some(["Available", "Progressing"], 0.7).map((type) => ({
    type,
    status: r.pick<Json>(["True", "False"]),
    reason: "R",
    message: "m",
    lastTransitionTime: "2030-01-01T00:00:00Z",
  }));
