// Sources that may be the wrong ones, and inputs that are no files of an add-on.
import * as core from "../../../src/addons/decide/index.ts";
import { NODES } from "../cluster.ts";
import { chart, plain, type Scenario } from "./stage.ts";

export const SOURCE_SCENARIOS: Record<string, Scenario> = {
  "a new empty file holds the removals up to it": (stage) => {
    const { cm, spare } = stage.keys;
    const { cluster } = stage;
    stage.install(plain({ [cm]: "1", [spare]: "1" }));
    cluster.suspects = ["an empty file"];
    stage.install(plain({ [spare]: "1" }));
    stage.add({});
    stage.expect(stage.contentOf(cm) && !stage.contentOf(spare), stage.snapshot([cm, spare]));
    cluster.suspects = [];
    stage.settle();
    stage.expect(!stage.contentOf(cm), "it stays without the fault");
  },

  "another source deletes only what a user confirms or rolls back": (stage) => {
    const { cm, spare, deploy } = stage.keys;
    const first = stage.install(plain({ [cm]: "1", [spare]: "1" }));
    stage.install(plain({ [cm]: "1", [spare]: "1", [deploy]: "1" }));
    stage.cluster.source += " moved";
    stage.pin(stage.extra, first);
    stage.expect(!stage.contentOf(deploy), "the rollback waits");
    stage.control.pins.clear();
    stage.cluster.source += " again";
    stage.install(plain({ [spare]: "1" }));
    stage.add({});
    stage.expect(stage.contentOf(cm) && !stage.contentOf(spare), stage.snapshot([cm, spare]));
    stage.confirm();
    stage.expect(!stage.contentOf(cm), "the confirmed object stays");
  },

  "new ignore patterns hold the removals up to them": (stage) => {
    const { cm, spare } = stage.keys;
    stage.install(plain({ [cm]: "1", [spare]: "1" }));
    stage.cluster.exclusion = `patterns ${stage.cluster.clock}`;
    stage.install(plain({ [spare]: "1" }));
    stage.add({});
    stage.expect(stage.contentOf(cm) && !stage.contentOf(spare), stage.snapshot([cm, spare]));
    stage.confirm();
    stage.expect(!stage.contentOf(cm), "the confirmed object stays");
  },

  "the files after an empty source are doubted, unless they are the accepted ones": (stage) => {
    const { cm, spare } = stage.keys;
    const both = plain({ [cm]: "1", [spare]: "1" });
    const hasReturned = stage.world.random.chance(0.5);
    stage.install(both);
    stage.world.release({});
    stage.settle();
    stage.expectSame("while the source is empty");
    if (hasReturned) stage.install(both);
    stage.install(plain({ [spare]: "1" }));
    stage.expect(!stage.contentOf(cm) === hasReturned, stage.snapshot([cm]));
  },

  "a node with an empty source does not doubt newer files": (stage) => {
    const { cm, spare } = stage.keys;
    const { cluster, world } = stage;
    const [ahead, behind] = NODES as [string, string];
    world.release({}, [behind]);
    world.release({ ...stage.base, [stage.extra]: plain({ [cm]: "1", [spare]: "1" }) }, [ahead]);
    for (const node of [ahead, behind]) {
      world.elect(node);
      world.settle();
    }
    stage.expect(cluster.state.isEmptied !== true, "the lagging leader has stored its doubt");
    stage.install(plain({ [spare]: "1" }));
    stage.expect(!stage.contentOf(cm), "it is held");
  },

  "an empty source is accepted once a user has confirmed it": (stage) => {
    const { cluster, world } = stage;
    world.release({});
    stage.settle();
    const situation = cluster.situation();
    const remaining = (all: core.State["addons"]) => [...all.values()].filter(({ source }) => source).length;
    stage.expect(remaining(cluster.state.addons) > 0, "it was accepted without a confirmation");
    const files = { ...situation.leader.files!, isEmptyMeant: true };
    const alone = core.advance({ ...situation, leader: { ...situation.leader, files, node: undefined } });
    stage.expect(remaining(alone.addons) === 0, "it is not accepted");
  },

  "a value from the cluster upgrades its package": (stage) => {
    const files = (value: string) => chart({ [stage.keys.secret]: "1" }, { value });
    stage.install(files("1"));
    const { digest } = stage.cluster.state;
    const hooks = stage.hooksOf(() => stage.install(files("2")));
    stage.expect(hooks === "pre,post" && stage.cluster.state.digest === digest, hooks);
  },

  "an override is an edit only of the package that it changes": (stage) => {
    const { cm, spare, deploy, pvc } = stage.keys;
    const third = `${stage.extra}z`;
    const failing = chart({ [spare]: "invalid" }, { hooks: "none" });
    const overridden = (value: string) => chart({ [deploy]: "1" }, { overrides: { [deploy]: value } });
    const release = (value: string, objects: Record<string, string>) =>
      stage.add({ [stage.other]: failing, [third]: overridden(value), [stage.extra]: plain(objects) });
    release("2", { [cm]: "1", [pvc]: "1" });
    stage.expect(stage.hooksOf(() => release("3", { [pvc]: "1" })) === "", "the override ran hooks");
    stage.expect(!stage.contentOf(cm) && stage.contentOf(deploy) === "3", stage.snapshot([cm, deploy]));
    release("3", { [cm]: "1", [pvc]: "1" });
    release("invalid", { [pvc]: "1" });
    stage.expect(stage.contentOf(cm), "it was deleted beside the failed override");
  },

  "an unreadable object is neither repaired nor deleted, until a rollback": (stage) => {
    const { cm, spare } = stage.keys;
    const broken = (value: string) => ({ ...plain({ [cm]: value, [spare]: "1" }), unreadable: [spare] });
    stage.install(plain({ [cm]: "1", [spare]: "1" }));
    const second = stage.install(broken("2"));
    stage.world.deleteByHand(spare);
    stage.install(broken("3"));
    stage.expect(!stage.contentOf(spare), "it was created from files that no longer exist");
    stage.pin(stage.extra, second);
    stage.expect(stage.contentOf(spare) === "1", "the rollback lacks it");
  },

  "a CRD from crds/ yields to any other declaration": (stage) => {
    const { crd, cm } = stage.keys;
    const shipped = (value: string) => ({ [stage.extra]: chart({ [crd]: "1,crds", [cm]: value }) });
    const managed = { [stage.other]: plain({ [crd]: "2" }) };
    stage.add(shipped("1"));
    stage.add({ ...shipped("1"), ...managed });
    stage.expect(stage.contentOf(crd) === "2", "the chart keeps it");
    stage.add({ ...shipped("2"), ...managed });
    stage.expect(stage.contentOf(cm) === "2" && stage.contentOf(crd) === "2", stage.snapshot([cm, crd]));
    stage.expect(core.isReady(stage.cluster.situation(), stage.extra), "the chart does not finish");
  },

  "an automatic rollback does not compete for a CRD from crds/": (stage) => {
    const { crd, deploy } = stage.keys;
    stage.install(plain({ [crd]: "1", [deploy]: "1" }));
    stage.install(plain({ [deploy]: "sick" }));
    stage.timeOut();
    stage.add({ ...stage.world.newest, [stage.other]: chart({ [crd]: "2,crds" }) });
    stage.expect(stage.contentOf(crd) === "2,crds", stage.snapshot([crd]));
  },

  "files without a readable object count as an empty source": (stage) => {
    const { cm, spare } = stage.keys;
    stage.install(plain({ [cm]: "1", [spare]: "1" }));
    stage.world.release({ [stage.extra]: { ...plain({ [cm]: "1" }), unreadable: [cm] } });
    stage.settle();
    stage.install(plain({ [spare]: "1" }));
    stage.expect(stage.contentOf(cm), "it was deleted");
  },
};
