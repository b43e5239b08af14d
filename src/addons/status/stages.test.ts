import { describe, expect, it } from "vitest";
import {
  advance,
  choose,
  EMPTY_STATE,
  type Files,
  manifestsOf,
  NO_OVERRIDES,
  named,
  type Requests,
  type Situation,
} from "../decide/index.ts";
import type { SetView } from "../situation/view.ts";
import { type Control, parseControl } from "../state/config-maps/control.ts";
import { pinReports } from "./control-reports.ts";
import { catchingUp, lagOf } from "./source-state.ts";
import { stagesOf } from "./stages.ts";
import { pausedEdits } from "./waiting.ts";

const KEY = "ConfigMap/default/a";
const AUTHOR = { by: "alice", at: 0, reason: undefined };

/** A source with one plain add-on, whose only object has this content. */
function filesOf(name: string, content: string): Files {
  const plain = manifestsOf([[KEY, { digest: content, file: `${name}a.yaml`, role: "other" }]]);
  const source = {
    digest: content,
    plain,
    overrides: NO_OVERRIDES,
    mentions: new Set<string>(),
    protects: new Set<string>(),
  };
  const settings = { mode: "Reconcile", skipsHooks: false, rollsBack: true, after: [] } as const;
  return { digest: name + content, addons: new Map([[name, { source, settings }]]) };
}

/** A set whose leader stores its decisions and applies them at once. */
class World {
  control: Control = parseControl(undefined);
  state = EMPTY_STATE;
  files: Files | undefined;
  nodesAhead: readonly string[] = [];
  /** The content that is never healthy, and the one that the API server rejects. */
  readonly bad = { unhealthy: "unhealthy", rejected: "rejected" };

  deliver(name: string, content: string): this {
    this.files = filesOf(name, content);
    return this.settle();
  }

  request(control: Partial<Control>): this {
    this.control = { ...this.control, ...control };
    return this.settle();
  }

  settle(): this {
    for (let turn = 0; turn < 4; turn++) this.state = advance(this.situation);
    return this;
  }

  get requests(): Requests {
    const { pins = [], pauses } = this.control;
    const none = new Set<string>();
    return {
      pins: new Map(pins.map(({ addon = "", revision }) => [addon, revision])),
      pausedAddons: new Set(pauses.flatMap(({ target }) => (target.kind === "addon" ? target.addon : []))),
      ...{ pausedFiles: none, pausedObjects: none, invalid: none, allowed: none, confirmed: none },
      ...{ refresh: new Map(), unchecked: new Map(), adopted: new Map() },
    };
  }

  get situation(): Situation {
    const live = this.state.inventory.get(KEY)?.member?.digest;
    return {
      state: this.state,
      requests: this.requests,
      cluster: {
        checkResultOf: () => ({ rejections: [], unanswered: [] }),
        uidOf: () => live && "uid",
        isManaged: () => live !== undefined,
        matches: (_, { digest }) => digest === live && live !== this.bad.rejected,
        hasOtherValues: () => false,
        isReady: () => true,
        isProven: () => true,
        isProtected: () => false,
        blockedBy: () => [],
        outcomeOf: () => "due",
        stampOn: () => undefined,
        labelledAs: () => [],
        jobs: new Map(),
        rulingOn: () =>
          live === this.bad.unhealthy
            ? { health: "unknown", rollback: { to: "healthy", failure: { reason: "it crashes", at: 1_000 } } }
            : { health: "healthy" },
        apis: "",
      },
      leader: {
        ...{ files: this.files, node: undefined, nodes: new Map() },
        ...{ isSettled: true, isComplete: () => true, isRevisionOpen: false },
      },
      merge: ({ manifests }) => manifests,
      limits: { revisions: 10, versions: 5 },
    };
  }

  get view(): SetView {
    const { state, situation, control, nodesAhead } = this;
    const view: Partial<SetView> = {
      ...{ state, situation, control, nodesAhead, isLoaded: true, isDeclared: true },
      choiceOf: (name) => {
        const subject = named(state, name);
        return subject && choose(situation, subject);
      },
      itemsOf: (name) => [...state.inventory].filter(([, { addon }]) => addon === name),
      manifestOf: () => undefined,
    };
    return view as SetView;
  }

  stageOf(name: string) {
    return stagesOf({ view: this.view, packages: { views: [], errorOf: () => undefined } }).get(name);
  }
}

const upgraded = (): World => new World().deliver("web/", "1").deliver("web/", "2");
const pin = (revision: number): Partial<Control> => ({ pins: [{ ...AUTHOR, addon: "web/", revision }] });
const PAUSE: Partial<Control> = { pauses: [{ ...AUTHOR, target: { kind: "addon", addon: "web/" }, until: 60_000 }] };

describe("the stage of an add-on", () => {
  it("is current once its files are applied, and behind until then", () => {
    expect(upgraded().stageOf("web/")).toEqual({ stage: "current" });
    expect(upgraded().deliver("web/", "rejected").stageOf("web/")).toEqual({ stage: "current", isBehind: true });
  });

  it("names the pinned revision, and the changes that wait for the end of the pin", () => {
    const world = upgraded().request(pin(1));

    expect(world.stageOf("web/")).toMatchObject({ stage: "pinned", revision: 1, isBehind: false });
    expect(pinReports(world.view).pins).toMatchObject([{ revision: 1, waiting: { changed: 1, added: 0, removed: 0 } }]);
  });

  it("shows a pause only if something waits for it, and lists those objects", () => {
    const world = upgraded().request(PAUSE);
    expect(world.stageOf("web/")).toEqual({ stage: "current" });
    expect(pausedEdits(world.view)).toEqual([]);

    world.deliver("web/", "3");

    const reason = expect.stringContaining("keelson unpause web/");
    expect(world.stageOf("web/")).toMatchObject({ stage: "paused", reason, isUnderWay: true, isBlocked: true });
    expect(pausedEdits(world.view)).toMatchObject([{ addon: "web/", state: "paused", object: { name: "a" } }]);
  });

  it("shows a pause before a pin, and is in sync only if the pin was applied first", () => {
    expect(upgraded().request(PAUSE).request(pin(1)).stageOf("web/")).toMatchObject({
      stage: "paused",
      isUnderWay: true,
    });
    expect(upgraded().request(pin(1)).request(PAUSE).stageOf("web/")).toMatchObject({ stage: "paused", revision: 1 });
    expect(upgraded().request(pin(1)).request(PAUSE).stageOf("web/")?.isUnderWay).toBeUndefined();
  });

  it("shows an automatic rollback as a pin until other files arrive", () => {
    const world = upgraded().deliver("web/", "unhealthy");

    const reason = expect.stringMatching(/^rolled back to revision 2: .*keelson resume web\/$/);
    expect(world.stageOf("web/")).toMatchObject({ stage: "rolled-back", revision: 2, reason });
    expect(pinReports(world.view).pins).toMatchObject([{ automatic: true, revision: 2, reason: "it crashes" }]);
    expect(pinReports(world.deliver("web/", "3").view)).toEqual({});
  });

  it.each([
    ["pinned", pin(1), "keelson resume web/"],
    ["paused", PAUSE, "keelson unpause web/"],
  ])("says how to let a rename proceed while the add-on is %s", (_, control, command) => {
    const world = upgraded().request(control).deliver("site/", "2");

    expect(world.stageOf("site/")).toMatchObject({ stage: "waiting", reason: expect.stringContaining(command) });
    expect(world.stageOf("web/")?.renamedTo).toEqual(["site/"]);
  });

  it("says how to end a pin whose revision is lost", () => {
    const world = new World().request(pin(1)).deliver("web/", "1");

    const reason = expect.stringMatching(/not stored.*keelson resume web\/$/);
    expect(world.stageOf("web/")).toMatchObject({ stage: "control-error", reason });
    expect(pinReports(world.view).pins?.[0]?.refused).toBeDefined();
  });

  it("names the nodes that are ahead of a lagging leader", () => {
    const world = upgraded();
    world.nodesAhead = ["cp-1"];

    expect(lagOf(world.view)).toMatch(/cp-1.*upgrade this node/);
    expect(world.stageOf("web/")).toMatchObject({ stage: "lagging", revision: 2 });
  });
});

it("does not take files for applied before they are accepted", () => {
  const world = upgraded();
  expect(catchingUp(world.view)).toEqual([]);

  world.files = filesOf("web/", "3");

  expect(catchingUp(world.view)).toEqual(["web/"]);
});
