// A rollback does not undo what a hook has done, such as the migration of a database. Pure.
import { listSome } from "../../kubernetes/object/index.ts";
import { type Addon, activeOf, pinOf, renderOf } from "../decide/index.ts";
import { commandLine, resume } from "../explain/index.ts";
import type { SetView } from "../situation/view.ts";
import { eventOf } from "../state/store/rendered.ts";
import { isAwaited } from "../tasks/hooks/owned-data.ts";

const NAMED = 3;

/** For each add-on that is rolled back past a hook: a warning that names it. */
export function undoneHookWarnings(view: SetView): readonly (readonly [addon: string, message: string])[] {
  return [...view.state.addons].flatMap(([name, addon]) => {
    const hooks = hooksAfterTarget(addon, view);
    if (hooks.length === 0) return [];
    const isSetPinned = pinOf(view.situation, name) !== undefined && !view.situation.requests.pins.has(name);
    const forward = commandLine(resume(isSetPinned ? {} : { addon: name }));
    const message = `the rollback does not undo the hooks that have already run: ${listSome(hooks, NAMED)}; if the earlier version cannot work after them, go forward with ${forward}`;
    return [[name, message] as const];
  });
}

/** The Jobs and Pods that the versions after a rollback's target have run as hooks. */
function hooksAfterTarget(addon: Addon, { bodies }: SetView): readonly string[] {
  const { history, settings } = addon;
  const { restores } = history.at(-1) ?? {};
  const running = activeOf(addon).render;
  if (restores === undefined || running === undefined || settings.skipsHooks) return [];
  const undone = history.filter(({ revision, version }) => revision > restores && (version.render ?? 0) > running);
  const names = undone.flatMap(({ version }) => {
    const render = renderOf(addon, version.render);
    if (render === undefined) return [];
    const phases = (["pre", "post"] as const).filter((phase) => render.hooksDone[phase] >= render.hooks[phase]);
    const events = phases.map((phase) => eventOf(phase, render.isUpgrade));
    return (render.hookManifests ?? [])
      .flatMap((member) => bodies.get(member) ?? [])
      .filter((hook) => isAwaited(hook) && events.some((event) => hook.hooks?.includes(event)))
      .map(({ kind, name }) => `${kind} ${name}`);
  });
  return [...new Set(names)];
}
