// Rollbacks by users and automatic ones.
import * as core from "../../../src/addons/decide/index.ts";
import { LIMITS } from "../cluster.ts";
import { generated } from "../files.ts";
import { chart, plain, type Scenario, type Stage } from "./stage.ts";

function expectUndone(stage: Stage): void {
  stage.expectSame("after the rollback");
  stage.expect(!stage.contentOf(stage.keys.deploy), "the new object stays");
}

/** Makes so many revisions with the add-on `other` that the earlier ones expire. */
function churn(stage: Stage): void {
  const { newest } = stage.world;
  for (let at = 0; at < LIMITS.revisions + 2; at++)
    stage.add({ ...newest, [stage.other]: plain({ [stage.keys.spare]: `${at}` }) });
}

export const ROLLBACK_SCENARIOS: Record<string, Scenario> = {
  "a rollback undoes an upgrade, and a resume runs no hook": (stage) => {
    stage.upgrade("1");
    stage.settle();
    const upgraded = stage.snapshot();

    stage.rollBack();
    expectUndone(stage);
    stage.expect(
      stage.hooksOf(() => stage.resume()) === "" && stage.snapshot() === upgraded,
      "the resume was an upgrade",
    );
    stage.rollBack();
  },

  "an add-on keeps its versions however often others change": (stage) => {
    const { cm } = stage.keys;
    for (const value of ["1", "2"]) stage.install(plain({ [cm]: value }));
    churn(stage);
    stage.install(plain({ [cm]: "3" }));
    stage.expect(
      core.entryAt(stage.cluster.state.addons.get(stage.extra)!, stage.revision + 1),
      "its first version has expired",
    );
  },

  "an object that was deleted and has returned is a new one": (stage) => {
    const { cm, spare } = stage.keys;
    const both = plain({ [cm]: "1", [spare]: "1" });
    stage.install(both);
    stage.world.release({ ...stage.base, [stage.extra]: plain({ [spare]: "1" }) });
    stage.runUntil(() => !stage.contentOf(cm));
    const without = stage.cluster.state.revision;
    stage.install(both);
    stage.pin(stage.extra, without);
    stage.expect(!stage.contentOf(cm), "the rollback keeps it");
  },

  "an object stays for a pin that a pause delays": (stage) => {
    const { cm, spare } = stage.keys;
    const first = stage.install(plain({ [cm]: "1", [spare]: "1" }));
    stage.add({ [stage.extra]: plain({ [spare]: "1" }), [stage.other]: plain({ [cm]: "1" }) });
    stage.control.pausedAddons.add(stage.extra);
    stage.pin(stage.extra, first);
    stage.install(plain({ [spare]: "1" }));
    stage.expect(stage.contentOf(cm), "it was deleted");
  },

  "a rollback of the set deletes a new object that has moved": (stage) => {
    const { cm, spare } = stage.keys;
    stage.install(plain({ [cm]: "1", [spare]: "1" }));
    stage.add({ [stage.extra]: plain({ [spare]: "1" }), [stage.other]: plain({ [cm]: "1" }) });
    stage.control.setPin = stage.revision;
    stage.settle();
    stage.expect(!stage.contentOf(cm) && !stage.contentOf(spare), stage.snapshot([cm, spare]));
    stage.control.setPin = undefined;
  },

  "an upgrade that waits for its hook continues after a rollback": (stage) => {
    const files = (value: string) => chart({ [stage.keys.secret]: value });
    const first = stage.install(files("1"));
    stage.install(files("2"));
    stage.install(files("3"), { hooksFail: 1 });
    const { lastRender } = stage.cluster.state;
    stage.pin(stage.extra, first);
    stage.world.retry();
    stage.resume(stage.extra);
    stage.expect(stage.cluster.state.lastRender === lastRender, "it was rendered again");
  },

  "a pinned add-on that is renamed waits": (stage) => {
    stage.upgrade("1");
    stage.settle();
    stage.rollBack();
    const { [stage.name]: files, ...rest } = stage.world.newest;
    stage.world.release({ ...rest, [stage.extra]: files! });
    stage.settle();
    expectUndone(stage);
  },

  "a rename with an upgrade is rolled back under the new name": (stage) => {
    const isAutomatic = stage.world.random.chance(0.5);
    const { [stage.name]: files, ...rest } = stage.base;
    const objects = { ...files!.objects, [stage.keys.deploy]: isAutomatic ? "sick" : "1" };
    stage.world.release({ ...rest, [stage.extra]: { ...files!, objects } });
    stage.settle();
    stage.adopt();
    stage.expect(stage.contentOf(stage.keys.deploy), "the upgrade did not run");
    if (isAutomatic) stage.timeOut();
    else stage.rollBack(stage.extra);
    expectUndone(stage);
  },

  "a split or a move starts a new history": (stage) => {
    const { cm, spare } = stage.keys;
    const isSplit = stage.world.random.chance(0.5);
    stage.install(chart({ [cm]: "1", ...(isSplit && { [spare]: "1" }) }));
    stage.add({
      [stage.other]: plain({ [cm]: "2" }),
      [isSplit ? `${stage.extra}z` : stage.extra]: chart({ [spare]: "2" }),
    });
    stage.expect(stage.targetOf(stage.other) === undefined, "a part has earlier versions");
  },

  "a rollback deletes only what its add-on has created, and asks before data": (stage) => {
    const { cm, spare, deploy, pvc } = stage.keys;
    const first = stage.install(plain({ [cm]: "1" }));
    stage.add({ [stage.extra]: plain({ [cm]: "1" }), [stage.other]: plain({ [spare]: "1" }) });
    stage.install(plain({ [cm]: "2", [spare]: "1", [deploy]: "1", [pvc]: "1" }));
    stage.pin(stage.extra, first);
    stage.expect(
      stage.contentOf(spare) && stage.contentOf(pvc) && !stage.contentOf(deploy),
      stage.snapshot([spare, pvc, deploy]),
    );
    stage.confirm();
    stage.expect(stage.contentOf(spare) && !stage.contentOf(pvc), stage.snapshot([spare, pvc]));
  },

  "a rollback takes back an object that has moved out": (stage) => {
    const { cm, spare } = stage.keys;
    stage.install(plain({ [cm]: "1", [spare]: "1" }));
    stage.add({ [stage.extra]: plain({ [spare]: "1" }), [stage.other]: plain({ [cm]: "2" }) });
    stage.rollBack(stage.extra);
    stage.expect(stage.contentOf(cm) === "1", stage.snapshot([cm]));
  },

  "a rollback deletes nothing before its target is applied": (stage) => {
    const { cm, spare } = stage.keys;
    const first = stage.install(plain({ [cm]: "invalid" }));
    stage.install(plain({ [cm]: "1", [spare]: "1" }));
    stage.expect(stage.targetOf(stage.extra) === undefined, "a version that was never applied is a target");
    stage.pin(stage.extra, first);
    stage.expect(stage.contentOf(spare), "it was deleted");
  },

  "a rollback pins the active version if the files are ahead": (stage) => {
    const files = (value: string) => chart({ [stage.keys.secret]: value });
    stage.install(files("1"));
    const second = stage.install(files("2"));
    stage.install(files("3"), { hooksFail: 1 });
    stage.expect(stage.targetOf(stage.extra) === second, `the target is ${stage.targetOf(stage.extra)}`);
  },

  "a pinned version and the last healthy one do not expire": (stage) => {
    const { deploy } = stage.keys;
    const first = stage.install(plain({ [deploy]: "1" }));
    const second = stage.install(plain({ [deploy]: "sick" }));
    for (let at = 0; at < LIMITS.versions; at++) stage.install(plain({ [deploy]: `sick${at}` }));
    stage.control.pausedAddons.add(stage.extra);
    stage.world.pin(stage.extra, second);
    churn(stage);
    stage.world.unpause();
    stage.settle();
    stage.expect(stage.world.reasonOf(stage.extra) === "pinned", "the pinned version has expired");
    stage.pin(stage.extra, first);
    stage.expect(stage.contentOf(deploy) === "1", "the healthy version has expired");
  },

  "rejected files stay rejected until a resume": (stage) => {
    const { deploy } = stage.keys;
    stage.upgrade("sick");
    stage.settle();
    const bad = stage.world.newest;
    stage.timeOut();
    expectUndone(stage);
    stage.expect(stage.targetOf(stage.name) === undefined, "there is a target during an automatic rollback");
    stage.add({});
    stage.expect(stage.effectsOf(() => stage.add(bad)).length === 0, "rejected files ran again");
    stage.resume();
    stage.timeOut();
    stage.expect(stage.contentOf(deploy), "the resumed version does not stay");
    stage.pin(stage.name, stage.revision);
  },

  "an unhealthy upgrade keeps what it has removed, and its CRDs stay": (stage) => {
    const { deploy, cm, crd } = stage.keys;
    const isChart = stage.world.random.chance(0.5);
    stage.install(chart({ [deploy]: "1", [cm]: "1", [crd]: "1" }, { isChart }));
    const before = stage.snapshot([deploy, cm]);
    stage.install(chart({ [deploy]: "sick", [crd]: "2" }, { isChart }));
    stage.timeOut();
    stage.expect(
      stage.snapshot([deploy, cm]) === before && stage.contentOf(crd) === "2",
      stage.snapshot([deploy, cm, crd]),
    );
    stage.install(chart({ [deploy]: "2", [crd]: "2" }, { isChart }));
    const fixed = stage.cluster.state.revision;
    stage.rollBack(stage.extra);
    stage.expect(stage.contentOf(deploy) === "1", "the rollback went to the rejected version");
    stage.expect(fixed < stage.cluster.state.revision, "the rollback made no revision");
  },

  "an automatic rollback leaves paused objects and those of others alone": (stage) => {
    const { deploy, cm, spare } = stage.keys;
    stage.install(plain({ [deploy]: "1", [cm]: "1", [spare]: "1" }));
    stage.add({ [stage.extra]: plain({ [deploy]: "sick", [spare]: "2" }), [stage.other]: plain({ [cm]: "2" }) });
    stage.control.pausedAddons.add(stage.extra);
    stage.timeOut();
    stage.world.unpause();
    stage.control.pausedObjects.add(spare);
    stage.expect(stage.world.reasonOf(stage.extra) === "current", "a paused add-on was rolled back");
    stage.timeOut();
    stage.world.unpause();
    stage.settle();
    stage.expect(
      [deploy, cm, spare].map((key) => stage.contentOf(key)).join() === "1,2,1",
      stage.snapshot([deploy, cm, spare]),
    );
  },

  "a change of the mode alone is not rolled back": (stage) => {
    const objects = { [stage.keys.deploy]: "1" };
    stage.install(chart(objects, { mode: "EnsureExists" }));
    const revision = stage.install(chart(objects));
    stage.world.crash(stage.extra);
    stage.settle();
    stage.cluster.crashing.clear();
    stage.expect(stage.cluster.state.revision === revision, "it was rolled back, and applied again");
  },

  "a crash after a healthy start is rolled back": (stage) => {
    const { deploy } = stage.keys;
    stage.install(plain({ [deploy]: "1" }));
    stage.install(plain({ [deploy]: "2" }));
    stage.world.crash(stage.extra);
    stage.settle();
    stage.cluster.crashing.clear();
    stage.expect(stage.contentOf(deploy) === "1", "it still runs");
  },

  "a rollback keeps the CRDs of a package and EnsureExists objects, and a revert does not": (stage) => {
    const { crd, cm } = stage.keys;
    const isChart = stage.world.random.chance(0.5);
    const first = chart({ [crd]: "1", [cm]: "1" }, { isChart });
    stage.install(first);
    stage.install(chart({ [crd]: "2", [cm]: "2,ensure" }, { isChart }));
    stage.cluster.live.set(cm, { ...stage.cluster.live.get(cm)!, content: "edited" });
    stage.rollBack(stage.extra);
    stage.expect(
      stage.contentOf(crd) === (isChart ? "2" : "1") && stage.contentOf(cm) === "edited",
      stage.snapshot([crd, cm]),
    );
    stage.install(first);
    stage.expect(stage.hooksOf(() => stage.resume(stage.extra)) === "", "the revert ran a hook");
    stage.expect(stage.contentOf(crd) === "1" && stage.contentOf(cm) === "1", stage.snapshot([crd, cm]));
  },

  "a rollback writes no value that was never in use": (stage) => {
    const { secret } = stage.keys;
    const first = stage.install(chart({ [secret]: "1" }));
    const value = generated(stage.contentOf(secret));
    stage.world.release({ ...stage.base, [stage.extra]: chart({ [secret]: "2" }) });
    const entry = () => stage.cluster.state.addons.get(stage.extra)!.history.at(-1)!;
    stage.runUntil(() => entry().revision > first);
    const skipped = entry().revision;
    stage.world.pin(stage.extra, first);
    stage.store();
    stage.pin(stage.extra, skipped);
    stage.expect(generated(stage.contentOf(secret)) === value, "the value was replaced");
  },

  "a rollback that overtakes a revert keeps its values after a resume": (stage) => {
    const files = (value: string) => chart({ [stage.keys.secret]: value });
    const first = stage.install(files("1"));
    stage.install(files("2"));
    stage.install(files("1"), { hooksFail: 1 });
    stage.pin(stage.extra, first);
    stage.world.retry();
    stage.resume(stage.extra);
  },

  "rejected files that a pin has brought back can be refreshed": (stage) => {
    const { deploy } = stage.keys;
    stage.install(chart({ [deploy]: "1" }));
    const rejected = stage.install(chart({ [deploy]: "sick" }));
    stage.timeOut();
    stage.pin(stage.extra, rejected);
    stage.control.pins.clear();
    stage.control.refresh.set(stage.extra, stage.cluster.clock);
    stage.settle();
    const addon = stage.cluster.state.addons.get(stage.extra)!;
    stage.expect(
      core.runsItsFiles(stage.cluster.situation(), { name: stage.extra, addon }),
      "the new render does not run",
    );
  },

  "nothing is rolled back to a version whose health has lapsed": (stage) => {
    const { deploy } = stage.keys;
    stage.install(plain({ [deploy]: "1" }));
    stage.cluster.lapsed.add(stage.extra);
    stage.settle();
    stage.world.release({ ...stage.base, [stage.extra]: plain({ [deploy]: "sick" }) });
    stage.settle();
    stage.cluster.lapsed.clear();
    stage.timeOut();
    stage.expect(stage.contentOf(deploy) === "sick", "it was rolled back");
  },

  "a version is no fallback before its post hook has succeeded": (stage) => {
    const { deploy } = stage.keys;
    stage.install(chart({ [deploy]: "1" }));
    stage.world.release({ ...stage.base, [stage.extra]: chart({ [deploy]: "2" }) });
    stage.runUntil(() => stage.cluster.jobs.get(stage.extra)?.phase === "post");
    stage.settle({ hooksFail: 1 });
    stage.install(chart({ [deploy]: "sick" }));
    stage.timeOut();
    stage.expect(stage.contentOf(deploy) === "1", stage.snapshot([deploy]));
  },

  "a resumed version deletes nothing while it is unhealthy": (stage) => {
    const { deploy, cm } = stage.keys;
    stage.install(plain({ [deploy]: "1", [cm]: "1" }));
    stage.install(plain({ [deploy]: "sick" }));
    stage.timeOut();
    stage.resume(stage.extra);
    stage.expect(stage.contentOf(deploy) === "sick" && stage.contentOf(cm), stage.snapshot([deploy, cm]));
  },

  "versions that never ran do not replace those that did": (stage) => {
    const { cm } = stage.keys;
    const first = stage.install(plain({ [cm]: "1" }));
    stage.install(plain({ [cm]: "2" }));
    for (let at = 0; at < LIMITS.revisions + 2; at++) stage.install(plain({ [cm]: `invalid${at}` }));
    stage.pin(stage.extra, first);
    stage.expect(stage.contentOf(cm) === "1", "it has expired");
  },

  "a rollback is not rolled back": (stage) => {
    const files = (value: string) => plain({ [stage.keys.deploy]: value });
    const first = stage.install(files("1"));
    stage.install(files("2"));
    stage.pin(stage.extra, first);
    stage.install(files("1"));
    stage.resume(stage.extra);
    stage.world.crash(stage.extra);
    stage.settle();
    stage.expect(stage.contentOf(stage.keys.deploy) === "1", "the undone version runs again");
  },

  "a rollback keeps an object that existed before the set had it": (stage) => {
    const { cm, spare } = stage.keys;
    const first = stage.install(plain({ [cm]: "1" }));
    stage.cluster.live.set(spare, { content: "1", uid: spare, isOrphaned: true });
    stage.install(plain({ [cm]: "1", [spare]: "2" }));
    stage.pin(stage.extra, first);
    stage.expect(stage.contentOf(spare), "it was deleted");
  },
};
