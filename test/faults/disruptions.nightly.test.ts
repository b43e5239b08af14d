import { afterAll, beforeAll, expect, it } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { DISRUPTIONS, type Program, startAddons, startSriov, untilInSync } from "./disruptions/index.ts";
import { type Admin, adminOf } from "./fixture/index.ts";

// Injects every fault in turn, and checks that the add-on controller and the SR-IOV operator both recover without a
// restart.
describeWithControlPlane(
  "everything is in sync again within an interval after",
  (plane) => {
    let admin: Admin;
    let subjects: readonly Program[] = [];

    beforeAll(async () => {
      admin = await adminOf(plane());
      subjects = [await startAddons(plane(), admin), await startSriov(plane(), admin)];
      await Promise.all(subjects.map(untilInSync));
    });
    afterAll(async () => {
      for (const subject of subjects) await subject.stop();
      admin?.close();
    });

    const rows = DISRUPTIONS.map(({ kind, what, begin }) => [`${kind}: ${what}`, begin] as const);
    it.for(rows)("%s", async ([, begin], { onTestFailed }) => {
      onTestFailed(() => {
        for (const { name, keelson } of subjects)
          process.stderr.write(`\n--- log of ${name}\n${keelson.log().slice(-4000)}\n`);
      });
      for (const { declared } of subjects) await declared.change();
      const end = await begin({ plane: plane(), admin, subjects });

      await end();

      for (const { declared } of subjects) await declared.disturb();
      await Promise.all(subjects.map(untilInSync));
      expect(subjects.map(({ keelson }) => keelson.isRunning)).toEqual(subjects.map(() => true));
    });
  },
  { controllerManager: false },
);
