import fc from "fast-check";
import { afterAll, beforeAll, it } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { type Admin, adminOf, holdFollowed } from "../faults/fixture/index.ts";
import { WITHOUT_FILES } from "./operations.ts";
import { ROUNDS_MS, sideBySide } from "./side-by-side.ts";
import { stepsOf } from "./steps.ts";

/**
 * The random operations for each phase of a rolling upgrade:
 * - `before`: all nodes have the same files.
 * - `release`: only the first node gets the changes.
 * - `lagging`: the node with the older files is the leader.
 * - `after`: the upgrade is complete or reverted.
 */
const parts = fc.record({
  before: stepsOf(4),
  release: stepsOf(6),
  lagging: stepsOf(6, WITHOUT_FILES),
  /** The seed for corrupting a file on the node that has the older files. */
  fault: fc.option(fc.nat()),
  isTakenBack: fc.boolean(),
  after: stepsOf(4),
});

/**
 * A step that keeps the directory from being empty. The test needs an old and a new release, and Keelson does not
 * treat an empty directory as a release.
 */
const A_RELEASE = ["the CRD gets a file of its own", 0] as const;

describeWithControlPlane(
  "random changes while control-plane nodes get a release one after the other",
  (plane) => {
    let admin: Admin;
    beforeAll(async () => {
      admin = await adminOf(plane());
    });
    afterAll(() => admin?.close());

    it("leave the newest files active until every node is reverted", { timeout: ROUNDS_MS }, async () => {
      const env = { ADDON_MANAGER_LEADER_ELECTION: "true", KEELSON_SOURCE: "release" };
      const fixture = { admin, kubeconfig: plane().kubeconfigFor("keelson"), env };
      await sideBySide(fixture, { name: "release", parts }, async (each) => {
        await holdFollowed(admin, "cp-1_x");
        await each(async (sequence, { before }) => {
          await sequence.take([...before, A_RELEASE]);
          await sequence.addNode("cp-2");
        });
        await each(async (sequence, { release }) => {
          await sequence.take(release);
          if (sequence.isEmpty) await sequence.take([A_RELEASE]);
          await sequence.end();
        });

        await holdFollowed(admin, "cp-2_x");
        await each(async (sequence, { lagging, fault, isTakenBack }) => {
          sequence.changeNode();
          const fix = fault === null ? undefined : sequence.breakFile(fault);
          await sequence.take(lagging);
          await sequence.end();
          fix?.();
          if (isTakenBack) sequence.takeBack();
          else sequence.upgrade();
          await sequence.end();
        });

        await holdFollowed(admin, "cp-1_x");
        await each(async (sequence, { after }) => {
          sequence.changeNode();
          await sequence.take(after);
          // Copy the `after` changes to the second node too, because these random changes may happen to revert the release.
          // Without the copy, the second node would keep the release's files, and Keelson would treat them as newer than the
          // reverted ones.
          sequence.changeNode();
          sequence.upgrade();
          sequence.changeNode();
          await sequence.end();
        });
      });
    });
  },
  { controllerManager: false },
);
