/** Thrown if a measurement cannot be taken. A result that misses its target is not an error. */
export class BenchError extends Error {
  override readonly name = "BenchError";
}

/** The first line of an error's message. */
export function messageOf(error: unknown): string {
  return (error instanceof Error ? error.message : String(error)).split("\n")[0] ?? "";
}
