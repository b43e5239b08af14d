import { readFile } from "node:fs/promises";
import { systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import { namesOf, staleConfirmation, writeConfirmation } from "../controllers/addon/index.ts";
import { KeelsonError, messageOf } from "../errors/index.ts";
import { type Journal, RevisionStore } from "../history/index.ts";
import type { KubeClient } from "../kube/index.ts";
import type { OperationIo } from "../setup/index.ts";
import {
  addonSource,
  admissionSource,
  buildElector,
  instanceName,
  openJournal,
  setOptions,
  whoAsks,
  withClient,
} from "../setup/index.ts";
import { expandPackages } from "../source/index.ts";
import { parseBoundPlan } from "./bound-plan.ts";
import { explainPass } from "./explain.ts";
import { fsckPass } from "./fsck.ts";
import { lintReport } from "./lint.ts";
import { applyPass, applyPlannedPass, type PassOptions, type PassPorts, planPass } from "./pass.ts";
import type { ApplyReport, ConfirmReport, ExplainReport, FsckReport, LintReport, PlanReport } from "./reports.ts";
import { readStatus } from "./status.ts";

/** What one pass would do. Writes nothing. */
export async function planOnce(settings: Settings, io: OperationIo): Promise<PlanReport> {
  return withClient(settings, io, (client) =>
    planPass(passPorts(settings, io, client), passOptions(settings, io), io.signal),
  );
}

/** One object: its document, what a pass would do about it, and who owns its fields. Writes nothing. */
export async function explain(settings: Settings, object: string, io: OperationIo): Promise<ExplainReport> {
  return withClient(settings, io, (client) =>
    explainPass(passPorts(settings, io, client), { ...passOptions(settings, io), object }, io.signal),
  );
}

/** What does not fit together between directory, cluster, ownership and history; with `isFixing` what is safe is mended. */
export async function fsck(settings: Settings, isFixing: boolean, io: OperationIo): Promise<FsckReport> {
  const { set, revisionNamespace: namespace } = settings;
  return withClient(settings, io, (client) => {
    const history = new RevisionStore({ client, set, namespace });
    return fsckPass(passPorts(settings, io, client), { ...passOptions(settings, io), isFixing, history }, io.signal);
  });
}

/** One pass. */
export async function applyOnce(settings: Settings, io: OperationIo): Promise<ApplyReport> {
  return withClient(settings, io, (client) => {
    const options = passOptions(settings, io);
    return withJournal(openJournal(settings, io.log, options.instance), (journal) =>
      applyPass({ ...passPorts(settings, io, client), journal }, options, io.signal),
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

async function readPlan(path: string): Promise<string> {
  try {
    return await readFile(path, "utf8");
  } catch (cause) {
    throw new KeelsonError("Unreadable", `cannot read the plan ${path}: ${messageOf(cause)}`, { cause, object: path });
  }
}

/** Reads the directory; needs no cluster. */
export async function lint(settings: Settings, io: OperationIo): Promise<LintReport> {
  return lintReport(expandPackages(await addonSource(settings).load(io.signal)));
}

/** Releases the held objects that `digest` covers. */
export async function confirmPrune(settings: Settings, digest: string, io: OperationIo): Promise<ConfirmReport> {
  return withClient(settings, io, async (client) => {
    const { held } = await readStatus(client, settings, io);
    if (held.digest !== digest) throw staleConfirmation(digest, held.digest);
    const at = new Date(systemClock.now()).toISOString();
    const { signal } = io;
    const by = await whoAsks(client, io.environment, signal);
    await writeConfirmation(client, namesOf(settings.set), { digest, at, by, signal });
    return { digest, released: held.objects.filter(({ confirmable }) => confirmable) };
  });
}

function passPorts(settings: Settings, io: OperationIo, client: KubeClient): PassPorts {
  return {
    client,
    clock: systemClock,
    log: io.log,
    source: addonSource(settings),
    admission: admissionSource(settings),
    elector: settings.leaderElect === "always" ? undefined : buildElector(settings, client, io.log),
  };
}

/** How a single pass works. */
export function passOptions(settings: Settings, io: OperationIo): PassOptions {
  return { ...setOptions(settings, instanceName(settings), io), isForced: settings.forceLeader };
}
