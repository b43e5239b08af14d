import { expect, it } from "vitest";
import { type Step, UNTIL_PACKAGE_PROCEEDS, UNTIL_RESUMED } from "../../engine/index.ts";
import { desired } from "../samples.case.ts";
import { pausedMessage } from "./log-messages.ts";

it.each([
  [Date.UTC(2030, 0, 1), "warn", { until: "2030-01-01T00:00:00.000Z" }],
  [UNTIL_PACKAGE_PROCEEDS, "info", { pause: "paused until its package's hook or render has ended" }],
  [UNTIL_RESUMED, "warn", { pause: "paused until keelson resume" }],
])("a skipped write names the real end of its pause (%d)", (until, level, end) => {
  const object = desired({ name: "a" });
  const step = { kind: "create", key: object.key, desired: object, reason: { kind: "deleted" } } as Step;

  const report = pausedMessage(step, until);

  expect(report.level).toBe(level);
  expect(report.fields).toEqual({
    object: expect.stringMatching(/a$/),
    step: expect.stringMatching(/^create: /),
    ...end,
  });
});
