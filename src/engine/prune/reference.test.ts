import { readFileSync } from "node:fs";
import { expect, it } from "vitest";
import { QUESTIONS } from "./rules.ts";

const PAGE = "../../../docs/reference/prune.md";

it("has the tables of docs/reference/prune.md generated from the rules", async () => {
  const asked: string[] = [];
  const page = readFileSync(new URL(PAGE, import.meta.url), "utf8").replace(
    /(<!-- rules: (\w+) -->\n)(?:\|.*\n)*/g,
    (_, marker: string, question: string) => {
      asked.push(question);
      const rows = QUESTIONS[question]?.flatMap(({ name, doc }) =>
        doc ? `| \`${name}\` | ${doc.join(" | ")} |\n` : [],
      );
      return `${marker}| rule | condition | outcome |\n|---|---|---|\n${rows?.join("")}`;
    },
  );

  expect(asked).toEqual(Object.keys(QUESTIONS).filter((question) => question !== "foreign"));
  await expect(page).toMatchFileSnapshot(PAGE);
});
