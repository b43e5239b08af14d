import { readFileSync } from "node:fs";
import { join } from "node:path";
import { repositoryRoot } from "../control-plane/index.ts";

/** The commands of a page in docs/guides, by heading. */
export function guideSections(page: string): ReadonlyMap<string, string> {
  return new Map(
    readFileSync(join(repositoryRoot, "docs/guides", page), "utf8")
      .split(/^#+ /m)
      .filter((section) => section.includes("```sh"))
      .map((section) => [
        section.split("\n")[0] ?? "",
        [...section.matchAll(/```sh\n(.*?)```/gs)].map(([, block]) => block).join(""),
      ]),
  );
}
