import { join } from "node:path";
import { expect, it } from "vitest";
import { ManualClock } from "../async/index.ts";
import { configMap, useSourceBed } from "./directory/source-bed.case.ts";
import { withOverrides } from "./with-overrides.ts";

const bed = useSourceBed();

it("waits longer for an override file that shrank, and counts its change for prunes", async () => {
  const whole = `${configMap("a")}---\n${configMap("b")}`;
  bed.putOld("addons/a.yaml", whole);
  bed.putOld("overrides/o.yaml", whole);
  const clock = new ManualClock(Date.now() + 3_600_000);
  const source = withOverrides(
    { root: join(bed.path, "addons"), clock },
    { root: join(bed.path, "overrides"), clock, shrinkSettleMs: 2_000 },
  );
  const textAfter = async (ms: number): Promise<string> => {
    await clock.advance(ms);
    return new TextDecoder().decode((await source.look(bed.signal)).overrides?.nested?.get("o.yaml")?.bytes);
  };
  await source.load(bed.signal);

  const file = bed.put("overrides/o.yaml", configMap("a"));

  expect((await source.look(bed.signal)).lastChange?.file).toBe(file);
  expect(await textAfter(1_900)).toBe(whole);
  expect(await textAfter(200)).toBe(configMap("a"));
});
