// "environment": the extra cost of `--environment` in a `keelson apply` that changes nothing.
import { join } from "node:path";
import { BenchError } from "../errors.ts";
import { emptyCluster, type Fixture, markRequests, untilQuiet, withFixture } from "../fixture.ts";
import { keelsonApply } from "../keelson.ts";
import { writeLoad } from "../load.ts";
import type { Settings } from "../options.ts";
import { type Ratio, reportRatios } from "../ratios.ts";
import { countRequests } from "../requests.ts";
import type { Section } from "../results.ts";
import { type Command, runPass } from "../run-pass.ts";
import { requireOverridden, writeOverrides } from "./overrides.ts";

const VARIANTS = ["environment", "--overrides", "no overrides"] as const;
type Variant = (typeof VARIANTS)[number];
type Sample = Readonly<Record<"cpuSeconds" | "requests", number>>;

export async function measureEnvironment(settings: Settings): Promise<readonly Section[]> {
  const { workspace, mainSize, rounds, isQuick } = settings;
  const passes = isQuick ? 1 : 5;
  const plain = writeLoad(join(workspace, "no-environments"), mainSize);
  const load = writeLoad(join(workspace, "environments"), mainSize);
  writeOverrides(join(load.directory, "_environments/staging"), load);
  const overrides = writeOverrides(join(load.directory, "_environments/production"), load);
  const commandOf = (fixture: Fixture, variant: Variant): Command => {
    const apply = keelsonApply(fixture, (variant === "environment" ? load : plain).directory);
    const flags = { environment: ["--environment=production"], "--overrides": [`--overrides=${overrides.directory}`] };
    return { ...apply, args: [...apply.args, ...(variant === "no overrides" ? [] : flags[variant])] };
  };
  const samples: Record<Variant, Sample[]> = { environment: [], "--overrides": [], "no overrides": [] };
  await withFixture(async (fixture) => {
    for (let round = 1; round <= rounds; round += 1)
      for (const variant of round % 2 === 0 ? VARIANTS.toReversed() : VARIANTS) {
        settings.progress(`environment, round ${round}: ${variant}`);
        const apply = commandOf(fixture, variant);
        await runPass([apply]);
        await requireOverridden(fixture, variant === "no overrides" ? 0 : overrides.count);
        await untilQuiet(fixture);
        for (let pass = 0; pass < passes; pass += 1) samples[variant].push(await unchanged(fixture, apply));
        await emptyCluster(fixture);
      }
  });
  const ratios = VARIANTS.slice(1).flatMap((peer): readonly Ratio[] => {
    const series = (field: keyof Sample): Pick<Ratio, "own" | "other" | "peer"> => ({
      peer,
      own: samples.environment.map((sample) => sample[field]),
      other: samples[peer].map((sample) => sample[field]),
    });
    return [
      { name: "CPU time", unit: "s", limit: 1.05, ...series("cpuSeconds") },
      { name: "requests", unit: "requests", limit: 1, ...series("requests") },
    ];
  });
  const method = `An unchanged \`keelson apply\` of ${mainSize} objects selects one of two environments with ${overrides.count} overrides each. It is compared with the same overrides in \`--overrides\`, and with none. The three alternate ${rounds} times on one control plane, with ${passes} passes each time. The requests include those for Keelson's own objects.`;
  return [{ part: "environment", title: "Environments", method, ...reportRatios(ratios), tables: [], notes: [] }];
}

async function unchanged(fixture: Fixture, apply: Command): Promise<Sample> {
  const since = await markRequests(fixture);
  const { cpuSeconds } = await runPass([apply]);
  const requests = await since();
  if (countRequests(requests).writes > 0) throw new BenchError("an unchanged apply has written objects");
  return { cpuSeconds, requests: requests.length };
}
