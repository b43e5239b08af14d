import { expect, it } from "vitest";
import { encodeState, type SavedState } from "../config-maps/saved-state.ts";
import { savedStateOf } from "./older-saved-state.ts";

const CRASH = { key: "k", message: "exit 1", at: 90_000 };
const WATCHED = { kind: "watched", since: 60_000 };

it.each([
  ["that is not ready yet", {}, { kind: "rolling-out" }],
  ["that has run since 50 s", { readyAt: 50_000, from: 50_000 }, { ...WATCHED, watchedMs: 70_000 }],
  ["that is unproven", { readyAt: 50_000 }, { ...WATCHED, watchedMs: 0 }],
  ["that has failed", { readyAt: 50_000, crash: CRASH }, { kind: "failed", crash: CRASH, meanwhile: WATCHED }],
  ["that is over", { isOver: true }, { kind: "passed" }],
  ["that has kept the phase of a later leader", { phase: { kind: "on-trial" }, readyAt: 50_000 }, WATCHED],
  ["that is of this release", { phase: { kind: "on-trial" } }, { kind: "on-trial" }],
])("gives a watch %s its phase", (_, fields, phase) => {
  const verdicts = { revision: 2, addons: [], watches: [{ addon: "a", revision: 2, subjects: [], ...fields }] };
  const state = { kinds: [], confirmed: [], missing: { broken: [], wasEmpty: false, missing: [] }, verdicts };
  const status = JSON.stringify({ updated: new Date(120_000).toISOString() });

  const saved = savedStateOf({ state: encodeState(state as unknown as SavedState), "status.json": status });

  expect(saved?.verdicts?.watches).toMatchObject([{ addon: "a", phase }]);
});
