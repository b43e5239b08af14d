import type { Clock } from "../async/index.ts";
import { formatDuration } from "../async/index.ts";
import type { Term } from "../controller/index.ts";
import type { AddonSet, ProblemReport, UpgradeRules } from "../controllers/addon/index.ts";
import type { ObjectRow } from "../converge/index.ts";
import type { Logger } from "../log/index.ts";
import { ChangeLog } from "../log/index.ts";
import { describeRef } from "../object/index.ts";
import { storePackages } from "./pass-packages.ts";

const CHECK_EVERY_MS = 2_000;

/** A saved plan is compared with the result after all waits. Executing it has to wait all the same. */
export async function respectDependencies(set: AddonSet, term: Term): Promise<void> {
  const { dependencies, engine } = set;
  if (!dependencies.isIgnored || !dependencies.isUsed) return;
  dependencies.isIgnored = false;
  await dependencies.lead(dependencies.state);
  await storePackages(set, term);
  // The live objects were compared with the versions that now wait.
  await engine.sync(term.signal);
}

/**
 * Applies what waits for other add-ons as they become ready.
 *
 * @param pass `apply` applies what was released
 * @returns what still waits, as problems
 */
export async function finishDependencies(
  set: AddonSet,
  term: Term,
  pass: { readonly clock: Clock; readonly log: Logger; readonly withinMs: number; readonly apply: () => Promise<void> },
): Promise<readonly ProblemReport[]> {
  const { dependencies, engine, pipeline } = set;
  const { clock, apply, withinMs } = pass;
  const changeLog = new ChangeLog(pass.log);
  for (let deadline = clock.monotonic() + withinMs; ; await apply()) {
    if (await dependencies.update()) {
      await storePackages(set, term);
      deadline = clock.monotonic() + withinMs;
    } else if (dependencies.isWorthWaiting && clock.monotonic() < deadline) {
      for (const { addon, after } of dependencies.reports) {
        const fields = { addon, after: after.join(", "), limit: formatDuration(withinMs) };
        changeLog.report({
          key: `${addon} ${fields.after}`,
          level: "warn",
          message: "Add-on {addon} waits up to {limit} for {after} to become ready",
          fields,
        });
      }
      await clock.sleep(CHECK_EVERY_MS, term.signal);
      await engine.sync(term.signal);
    } else break;
  }
  const errors = new Set(pipeline.current?.rules.dependencies.map(({ error }) => error));
  return dependencies.reports
    .filter(({ reason }) => !errors.has(reason))
    .map(({ addon, object, after, reason, file = "", line = 0 }) => ({
      file,
      line,
      message: `${object === undefined ? `package ${addon}` : describeRef(object)} still waits for ${after.join(", ")}: ${reason}; run keelson apply again when that is resolved`,
    }));
}

/** The add-ons that the installation or upgrade of an object would wait for. */
export function awaitedByStep(row: ObjectRow | undefined, { dependencies }: UpgradeRules): readonly string[] {
  const own = row?.desired?.manifest;
  if (own === undefined || row?.live?.applied === own.digest) return [];
  const applying = dependencies.filter(({ addon, manifest }) =>
    manifest === undefined ? addon === own.package?.name : manifest === own,
  );
  return [...new Set(applying.flatMap(({ after }) => after))];
}
