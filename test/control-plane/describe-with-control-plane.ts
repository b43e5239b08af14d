import { afterAll, beforeAll, describe, it } from "vitest";
import { findBinaries } from "./binaries.ts";
import { type ControlPlane, startControlPlane } from "./control-plane.ts";
import { FixtureError } from "./errors.ts";
import type { ControlPlaneOptions } from "./setting.ts";

/** Returns the suite's control plane. Call it only in hooks and tests, not while tests are being declared. */
export type GetControlPlane = () => ControlPlane;

/**
 * A `describe` whose tests share one control plane, started before them and stopped after them. If a test fails, the logs
 * stay in test-logs/<name>.
 *
 * If the control plane's binaries are missing:
 * - With Go installed, the suite fails and names the command that builds them.
 * - Without Go, the suite is skipped with a warning. With CI=true, it fails instead.
 */
export function describeWithControlPlane(
  name: string,
  declare: (plane: GetControlPlane) => void,
  options: ControlPlaneOptions = {},
): void {
  const availability = findBinaries();
  if (availability.kind === "impossible" && process.env.CI !== "true") {
    process.stderr.write(`\n*** SKIPPED without a control plane: ${name}: ${availability.why} ***\n\n`);
    describe.skip(`${name} (skipped: ${availability.why})`, () => declare(refuse));
    return;
  }
  if (availability.kind !== "ready") {
    describe(name, () => {
      it("has a control plane to run on", () => {
        throw new FixtureError(availability.why);
      });
    });
    return;
  }
  describe(name, () => {
    let plane: ControlPlane | undefined;
    beforeAll(async () => {
      plane = await startControlPlane({ suite: folderName(name), ...options });
    });
    // biome-ignore lint/correctness/noEmptyPattern: vitest takes the first parameter's pattern for a list of fixtures
    afterAll(async ({}, suite) => {
      await plane?.stop({ keepLogs: hasFailure(suite.tasks) });
    });
    declare(() => plane ?? refuse());
  });
}

function refuse(): never {
  throw new FixtureError("the control plane is available only in hooks and tests");
}

interface Task {
  readonly result?: { readonly state?: string } | undefined;
  readonly tasks?: readonly Task[];
}

function hasFailure(tasks: readonly Task[]): boolean {
  return tasks.some(({ result, tasks: inner = [] }) => result?.state === "fail" || hasFailure(inner));
}

function folderName(name: string): string {
  return name
    .toLowerCase()
    .replace(/[^a-z0-9]+/g, "-")
    .replace(/^-|-$/g, "");
}
