import { it, type TestContext } from "vitest";
import { IS_NIGHTLY } from "./nightly.ts";

/**
 * Declares a slow test that runs only in the nightly run. Other runs omit the test instead of listing it as skipped. Use
 * this only if a quicker test covers the same feature.
 */
export function itNightly(name: string, test: (context: TestContext) => Promise<void>, timeoutMs?: number): void {
  if (IS_NIGHTLY) it(name, test, timeoutMs);
}
