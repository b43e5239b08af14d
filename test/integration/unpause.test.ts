import { renameSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { describeWithControlPlane } from "../control-plane/index.ts";
import { startDaemon } from "./addon-fixture/index.ts";
import { plain, RolloutCluster, valued } from "./addon-fixture/upgrades.ts";

const REVISIONS = { namespace: "keelson-system", limit: 10 };

describeWithControlPlane("keelson unpause", (plane) => {
  const cluster = new RolloutCluster(plane);
  async function start(set: string, files: Record<string, string>) {
    const daemon = await startDaemon(plane(), { revisions: REVISIONS, prune: { settleMs: 100 }, set, files });
    await daemon.statusWhere("revision 1", ({ revision }) => revision === 1);
    return daemon;
  }

  it("rejects a name that the add-on gave up before it was paused", async () => {
    const set = "given-up";
    const daemon = await start(set, { "old.yaml": plain(valued(set, "a")) });
    renameSync(join(daemon.path, "old.yaml"), join(daemon.path, "new.yaml"));
    await daemon.statusWhere("the new name", ({ addons }) => addons?.map(({ name }) => name).join() === "new.yaml");
    expect(await cluster.keelson(set, "pause", "new")).toMatchObject({ code: 0 });

    const refused = await cluster.keelson(set, "unpause", "old");

    expect(refused.code).not.toBe(0);
    expect(refused.err).toContain("it is not paused; paused: file new.yaml");
  });

  it("accepts a short name that only one paused add-on has", async () => {
    const set = "similar";
    const daemon = await start(set, {
      "web.yaml": plain(valued(`${set}-1`, "a")),
      "web.yml": plain(valued(`${set}-2`, "a")),
    });
    await cluster.keelson(set, "pause", "web.yaml");
    await daemon.statusWhere("the pause", ({ pauses }) => pauses?.length === 1);

    expect(await cluster.keelson(set, "unpause", "web")).toMatchObject({ code: 0 });

    await daemon.statusWhere("the end of the pause", ({ pauses = [] }) => pauses.length === 0);
  });
});
