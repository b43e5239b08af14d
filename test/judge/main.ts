// The program behind tools/judge.
import { writeFileSync } from "node:fs";
import { parseArgs } from "node:util";
import { play } from "./history.ts";
import { buildJudgeMutants, RECORD } from "./mutants.ts";

const text = { type: "string" } as const;
const { values } = parseArgs({ options: { seed: text, count: text, show: text, rules: { type: "boolean" } } });
const first = Number(values.seed ?? Math.trunc(Math.random() * 1e9));
const seeds = Array.from({ length: Number(values.count ?? 1_000) }, (_, at) => first + at);
const print = (line: string) => void process.stdout.write(`${line}\n`);

function search(): void {
  const found = Map.groupBy(
    seeds
      .map((seed) => ({ seed, ...play(seed) }))
      .map(({ seed, kind, what }) => ({ seed, name: `${kind}: ${what.slice(0, 90).replace(/\d+/g, "N")}` })),
    ({ name }) => name,
  );
  print(`Seeds ${first} to ${seeds.at(-1)}`);
  for (const [name, all] of [...found].sort(([a], [b]) => a.localeCompare(b)))
    print(
      `${String(all.length).padStart(6)} ${name}${
        name.startsWith("right")
          ? ""
          : ` (${all
              .slice(0, 4)
              .map(({ seed }) => seed)
              .join(" ")})`
      }`,
    );
  if ([...found.keys()].some((name) => name.startsWith("wrong"))) process.exitCode = 1;
}

function searchRules(): void {
  const { mutants, isNoticed } = buildJudgeMutants();
  const record = Object.fromEntries(
    mutants.toSorted().map((mutant) => [mutant, seeds.find((seed) => isNoticed(mutant, seed)) ?? null]),
  );
  writeFileSync(RECORD, `${JSON.stringify(record, undefined, 2)}\n`);
  for (const [mutant, seed] of Object.entries(record)) if (seed === null) print(`No history notices ${mutant}`);
}

if (values.show !== undefined) print(JSON.stringify(play(Number(values.show), print)));
else if (values.rules) searchRules();
else search();
