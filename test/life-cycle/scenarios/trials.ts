// A workload with the trait `first` runs on one node first. Its value stands for its Pod template.
import * as core from "../../../src/addons/decide/index.ts";
import { LIMITS } from "../cluster.ts";
import { chart, plain, type Scenario, type Stage } from "./stage.ts";

function pass(stage: Stage): void {
  const draft = new core.Draft(stage.cluster.situation());
  draft.editAddon(stage.extra, ({ trials }) => ({ trials: trials?.map((each) => ({ ...each, hasPassed: true })) }));
  stage.cluster.state = draft.state;
  stage.settle();
}

export const TRIAL_SCENARIOS: Record<string, Scenario> = {
  "a new template stays on trial until that passes, fails or is ended": (stage) => {
    const { deploy, cm } = stage.keys;
    const { cluster, world, extra } = stage;
    const files = (value: string) => chart({ [deploy]: `${value},first` });
    const runs = (content: string) =>
      stage.expect(stage.contentOf(deploy) === content, `${stage.contentOf(deploy)}, not ${content}`);
    stage.install(files("1"));
    cluster.trialOutlook = { kind: "impossible", why: "a permission is missing" };
    stage.expect(
      stage.effectsOf(() => stage.install(files("2"))).length === 0,
      "it has not waited for its permissions",
    );
    cluster.trialOutlook = { kind: "possible" };
    stage.expect(stage.hooksOf(() => stage.settle()) === "pre", "the hooks are not around the trial");
    runs("2,first,staged");
    const { revision } = cluster.state;
    stage.expect(
      stage.hooksOf(() => pass(stage)) === "post" && cluster.state.revision === revision,
      "it has not ended in place",
    );
    runs("2,first");

    const cutShort = stage.install(files("3"));
    cluster.trialOutlook = { kind: "needless" };
    stage.install(files("4"));
    runs("4,first,staged");
    cluster.trialOutlook = { kind: "possible" };
    stage.control.unchecked.set(extra, core.trialDigestOf(cluster.state.addons.get(extra)!));
    stage.settle();
    runs("4,first");
    stage.pin(extra, cutShort);
    runs("2,first");
    stage.resume(extra);
    runs("4,first,staged");
    cluster.failedTrials.add(extra);
    stage.settle();
    cluster.failedTrials.clear();
    stage.expect(world.reasonOf(extra) === "rejected", `${world.reasonOf(extra)}`);
    runs("2,first");

    cluster.trialOutlook = { kind: "needless" };
    stage.install(chart({ [deploy]: "5,first", [cm]: "1" }));
    runs("5,first");
    cluster.trialOutlook = { kind: "possible" };

    stage.install(files("6"));
    pass(stage);
    stage.install(chart({ [deploy]: "5,first", [cm]: "1" }));
    runs("5,first");
    stage.install(files("6"));
    runs("6,first,staged");
    pass(stage);
  },

  "a trial outlasts an error in its file, and keeps the version that the other nodes run": (stage) => {
    const { deploy, cm } = stage.keys;
    const { cluster, extra } = stage;
    const files = (value: string) => plain({ [deploy]: `${value},first`, [cm]: "1" });
    // This version is neither applied nor healthy, so no other rule keeps it.
    stage.install(plain({ [deploy]: "sick,first", [cm]: "invalid" }));
    stage.install(files("2"));
    stage.install({ ...files("2"), unreadable: [deploy] });
    stage.install(files("2"));
    stage.expect(stage.contentOf(deploy) === "2,first,staged", stage.snapshot([deploy]));
    for (let at = 3; at < LIMITS.revisions + 5; at++) stage.install(files(`${at}`));
    stage.expect(stage.contentOf(deploy)?.startsWith(`${LIMITS.revisions + 4},`), stage.snapshot([deploy]));
    cluster.failedTrials.add(extra);
    stage.settle();
    cluster.failedTrials.clear();
    stage.expect(stage.contentOf(deploy) === "sick,first", stage.snapshot([deploy]));
  },
};
