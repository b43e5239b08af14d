import { it, type TestContext } from "vitest";
import { IS_NIGHTLY } from "./nightly.ts";

/**
 * Declares a slow test that runs only nightly. Use it if a quicker test covers the same feature. Other runs do not list the
 * test as skipped.
 */
export function itNightly(name: string, test: (context: TestContext) => Promise<void>, timeoutMs?: number): void {
  if (IS_NIGHTLY) it(name, test, timeoutMs);
}
