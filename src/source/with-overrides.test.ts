import { join } from "node:path";
import { expect, it } from "vitest";
import { ManualClock } from "../async/index.ts";
import { configMap, useSourceFixture } from "./directory/source-fixture.case.ts";
import { withOverrides } from "./with-overrides.ts";

const fixture = useSourceFixture();

it("waits longer for an override file that shrank, and counts its change for prunes", async () => {
  const whole = `${configMap("a")}---\n${configMap("b")}`;
  fixture.putOld("addons/a.yaml", whole);
  fixture.putOld("overrides/o.yaml", whole);
  const clock = new ManualClock(Date.now() + 3_600_000);
  const source = withOverrides(
    { root: join(fixture.path, "addons"), clock },
    { root: join(fixture.path, "overrides"), clock, shrinkSettleMs: 2_000 },
  );
  const textAfter = async (ms: number): Promise<string> => {
    await clock.advance(ms);
    return new TextDecoder().decode((await source.scanNow(fixture.signal)).overrides?.nested?.get("o.yaml")?.bytes);
  };
  await source.load(fixture.signal);

  const file = fixture.put("overrides/o.yaml", configMap("a"));

  expect((await source.scanNow(fixture.signal)).lastChange?.file).toBe(file);
  expect(await textAfter(1_900)).toBe(whole);
  expect(await textAfter(200)).toBe(configMap("a"));
});
