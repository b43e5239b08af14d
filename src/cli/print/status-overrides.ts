import type { StatusReport } from "../../addons/index.ts";
import { formatYaml, type Paint } from "./report.ts";

const SHORT = 2;

/** Prints the overrides that end field manager conflicts. They are never wrapped or cut, so that they can be pasted. */
export function printOverrides(
  { objects }: StatusReport,
  { paint, isWhole }: { readonly paint: Paint; readonly isWhole: boolean },
): string {
  const overrides = objects.flatMap(({ override }) => override ?? []).slice(0, isWhole ? undefined : SHORT);
  if (overrides.length === 0) return "";
  const title = paint.faint("To end the conflict, save this in your overrides or environment:");
  return `  ${title}\n${overrides.map((each) => `---\n${formatYaml(each)}`).join("")}`;
}
