import { it, type TestContext } from "vitest";
import { IS_NIGHTLY } from "./nightly.ts";

/** A slow test whose feature also has a quicker one. Only the nightly run declares it, so other runs do not list it as skipped. */
export function itNightly(name: string, test: (context: TestContext) => Promise<void>, timeoutMs?: number): void {
  if (IS_NIGHTLY) it(name, test, timeoutMs);
}
