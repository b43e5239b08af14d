import { readFile } from "node:fs/promises";
import type { Settings } from "../config/index.ts";
import { KeelsonError, messageOf } from "../errors/index.ts";
import type { Journal } from "../history/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { openJournal, withClient } from "../setup/index.ts";
import { parseBoundPlan } from "./bound-plan.ts";
import { applyPass, applyPlannedPass } from "./pass.ts";
import { passOptions, passPorts } from "./pass-setup.ts";
import type { ApplyReport } from "./reports.ts";
/** One pass. */
export async function apply(settings: Settings, io: OperationIo): Promise<ApplyReport> {
  return withClient(settings, io, (client) => {
    const options = passOptions(settings, io);
    return withJournal(openJournal(settings, io.log, options.instance), (journal) =>
      applyPass({ ...passPorts(settings, io, client), journal }, options, io.signal),
    );
  });
}

/** The steps of a plan, and no others; from its own directory unless `settings` name the one that was asked for. */
export async function applyPlan(
  settings: Settings,
  source: { readonly plan: string; readonly isDirectoryGiven: boolean },
  io: OperationIo,
): Promise<ApplyReport> {
  const plan = parseBoundPlan(await readPlan(source.plan), source.plan);
  const placed = source.isDirectoryGiven ? settings : { ...settings, addonPath: plan.path };
  return withClient(placed, io, (client) => {
    const options = { ...passOptions(placed, io), plan, planFrom: source.plan };
    return withJournal(openJournal(placed, io.log, options.instance), (journal) =>
      applyPlannedPass({ ...passPorts(placed, io, client), journal }, options, io.signal),
    );
  });
}

/** Calls `work` with the journal of this process, which is written and closed afterwards. */
async function withJournal<T>(journal: Journal, work: (journal: Journal) => Promise<T>): Promise<T> {
  try {
    return await work(journal);
  } finally {
    journal.close();
  }
}

async function readPlan(path: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    throw new KeelsonError("Unreadable", `cannot read the plan ${path}: ${messageOf(cause)}`, { cause, object: path });
  }
}
