// Like `program.ts`, but each read of a cached choice or package view is compared with one that is derived afresh.
import { Choices } from "../../../src/addons/cycle/choices.ts";
import { choose, named } from "../../../src/addons/decide/index.ts";
import { PackageViews } from "../../../src/addons/packages/package-views.ts";

export * from "./program.ts";

/** The number of comparisons so far, and the first one that has failed. */
export const compared: { choices: number; views: number; difference?: { cached: string; full: string } } = {
  choices: 0,
  views: 0,
};

function compare(what: "choices" | "views", ...values: [cached: unknown, full: unknown]): void {
  const [cached = "", full = ""] = values.map((each) => JSON.stringify(each));
  compared[what] += 1;
  if (cached !== full) compared.difference ??= { cached, full };
}

const choiceOf = Choices.prototype.of;
Choices.prototype.of = function (situation, name) {
  const { isSteady, ...uncached } = situation;
  const subject = named(situation.state, name);
  if (subject && isSteady?.(situation, subject))
    compare("choices", choose(situation, subject), choose(uncached, subject));
  return choiceOf.call(this, situation, name);
};

const viewsOf = PackageViews.prototype.of;
PackageViews.prototype.of = function (packages, sources) {
  const views = viewsOf.call(this, packages, sources);
  compare("views", views, viewsOf.call(new PackageViews(), packages, sources));
  return views;
};
