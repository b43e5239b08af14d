import { fired, linkedController, withTimeout } from "../async/index.ts";
import type { Term } from "../controller/index.ts";
import type { AddonSet } from "../controllers/addon/index.ts";
import { type Pipeline, type ProblemReport, readsCluster } from "../controllers/addon/index.ts";
import { DESCRIPTOR_FILE } from "../source/index.ts";

/** Stores the overrides and the previewed renders, and takes over Helm releases. That precedes the first apply. */
export async function storePackages({ pipeline, engine }: AddonSet, term: Term): Promise<void> {
  await pipeline.lead(term);
  await Promise.all(pipeline.packages.advance(term, ["render", "move"]));
  const migrations = await Promise.all(pipeline.packages.advance(term, ["migrate"]));
  await pipeline.update(term.signal);
  // The engine has seen the release's objects as Helm's, and would mark them as adopted.
  if (migrations.length > 0) await engine.sync(term.signal);
}

/**
 * Takes the remaining steps of all packages: hooks, renders for new APIs, and removals.
 *
 * @param pass `settle` applies what a step has activated. `isBound`: a saved plan allows no render but its own.
 * @returns the packages that are still in progress
 */
export async function finishPackages(
  pipeline: Pipeline,
  term: Term,
  pass: { readonly settle: () => Promise<void>; readonly isBound: boolean; readonly withinMs: number },
): Promise<readonly ProblemReport[]> {
  const { packages } = pipeline;
  if (packages.isEmpty) return [];
  const { controller, unlink } = linkedController(term.signal);
  const takeSteps = async (): Promise<boolean> => {
    for (let seen = -1; seen !== packages.endedSteps || packages.steps.length > 0; ) {
      const steps = packages.advance({ ...term, signal: controller.signal });
      if (seen < 0 && steps.length === 0) break;
      const late = withTimeout(controller.signal, pass.withinMs);
      // A step may have ended while the objects of another one were applied.
      if (seen < 0 || seen === packages.endedSteps) await Promise.race([...steps, fired(late)]);
      if (late.aborted) return false;
      seen = packages.endedSteps;
      await pipeline.update(term.signal);
      await pass.settle();
    }
    return true;
  };
  try {
    if ((await takeSteps()) && !pass.isBound && packages.states.some(readsCluster)) {
      await packages.capabilities.read(term);
      await packages.capabilities.poll(term);
      await takeSteps();
    }
  } finally {
    controller.abort();
    unlink();
  }
  await packages.collect(term);
  const progressing = packages.views
    .filter(({ state, isWaiting }) => state === "progressing" && isWaiting !== true)
    .map(({ folder, message }) => ({
      file: `${folder}/${DESCRIPTOR_FILE}`,
      line: 0,
      message: `still ${message}: run keelson apply again`,
    }));
  const removing = packages.states.flatMap(({ record: { name, run }, error }) => {
    if (run?.event.endsWith("-delete") !== true) return [];
    const why = error ?? run.failure?.message ?? `its ${run.event} hooks have not finished: run keelson apply again`;
    return [{ file: "", line: 0, message: `package ${name} is being removed: ${why}` }];
  });
  return [...progressing, ...removing];
}
