import { readFileSync } from "node:fs";
import { join } from "node:path";
import { FixtureError, repositoryRoot } from "../control-plane/index.ts";

interface Dashboard {
  readonly templating: { readonly list: readonly { readonly name: string; readonly allValue?: string }[] };
  readonly panels: readonly { readonly title: string; readonly targets?: readonly { readonly expr: string }[] }[];
}

/**
 * The queries of the Grafana dashboard, or of its panel `title`, with the variables filled in as Grafana would. Each
 * variable is set to "All", except for a given `cluster`.
 */
export function dashboardQueries({ title, cluster }: { title?: string; cluster?: string } = {}): readonly string[] {
  const file = join(repositoryRoot, "deploy/monitoring/keelson.dashboard.json");
  const { templating, panels } = JSON.parse(readFileSync(file, "utf8")) as Dashboard;
  const fill = (_: string, name: string): string => {
    if (name === "__rate_interval") return "1m";
    const all = templating.list.find((variable) => variable.name === name)?.allValue;
    if (all === undefined) throw new FixtureError(`the dashboard has no variable ${name} with a value for "All"`);
    return name === "cluster" ? (cluster ?? all) : all;
  };
  return panels
    .filter((panel) => title === undefined || panel.title === title)
    .flatMap(({ targets = [] }) => targets.map(({ expr }) => expr.replace(/\$([a-z_]+)/g, fill)));
}
