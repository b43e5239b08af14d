import { describe, expect, it } from "vitest";
import { writeConfirmation } from "../../src/addons/index.ts";
import { eventually } from "../control-plane/index.ts";
import {
  type Admin,
  clientOf,
  configMap,
  file,
  object,
  type Plane,
  pathOf,
  reconciled,
  startDaemon,
} from "./addon-fixture/index.ts";

/** Tests how the daemon acts on prune confirmations that users store in the control ConfigMap. */
export function confirmationCases(plane: () => Plane, admin: () => Admin): void {
  describe("a confirmation in the control ConfigMap", () => {
    it("deletes exactly the list that it names, and survives a restart of the daemon", async () => {
      const daemon = await startDaemon(plane(), {
        set: "cf",
        files: { "a.yaml": file(reconciled(configMap("cf-a"))), "b.yaml": file(reconciled(configMap("cf-b"))) },
      });
      await daemon.converged();
      daemon.remove("a.yaml");
      daemon.remove("b.yaml");
      const held = await daemon.statusWhere("both are held", (status) => status.summary.held === 2);
      expect(held.phase).toBe("degraded");
      expect(held.held.objects.map(({ object: { name }, confirmable }) => [name, confirmable])).toEqual([
        ["cf-a", true],
        ["cf-b", true],
      ]);
      const confirm = async (digest: string): Promise<void> => {
        const client = await clientOf(plane(), "admin");
        const { signal } = new AbortController();
        await writeConfirmation(client, daemon.names, { by: "alice", digest, at: new Date().toISOString(), signal });
        client.close();
      };

      await confirm("v1:00000000000000000000000000000000");
      daemon.write("c.yaml", file(reconciled(configMap("cf-c"))));
      await eventually("a later file is applied", () => admin().get(pathOf(configMap("cf-c"))));
      expect(await admin().get(pathOf(configMap("cf-a")))).toBeDefined();
      await daemon.stop();
      await confirm(held.held.digest ?? "");

      const again = await startDaemon(plane(), { set: "cf", directory: daemon.path });
      await eventually("both are pruned", async () => {
        const left = [await admin().get(pathOf(configMap("cf-a"))), await admin().get(pathOf(configMap("cf-b")))];
        return left.every((each) => each === undefined);
      });
      expect(await admin().get(pathOf(configMap("cf-c")))).toBeDefined();
      expect(again.log.filter((line) => line.includes("confirmed"))).toHaveLength(1);
    });

    it("is used once: objects that return and are held again need a new confirmation", async () => {
      const files = { "a.yaml": file(reconciled(configMap("co-a"))), "b.yaml": file(reconciled(configMap("co-b"))) };
      const daemon = await startDaemon(plane(), { set: "co", files, prune: { settleMs: 60_000 } });
      await daemon.converged();
      for (const name of Object.keys(files)) daemon.remove(name);
      const { held } = await daemon.statusWhere("both are held", ({ summary }) => summary.held === 2);
      const client = await clientOf(plane(), "admin");
      const at = new Date().toISOString();
      const { signal } = new AbortController();
      await writeConfirmation(client, daemon.names, { by: "alice", digest: held.digest ?? "", at, signal });
      client.close();
      await eventually("it is accepted", () => daemon.log.some((line) => line.includes("confirmed")));

      // The daemon waits briefly before it prunes. Restore the files during that delay, then remove them again.
      for (const [name, text] of Object.entries(files)) daemon.write(name, text);
      await daemon.converged();
      for (const name of Object.keys(files)) daemon.remove(name);

      const again = await daemon.statusWhere("both are held again", ({ summary }) => summary.held === 2);
      expect(again.held.digest).toBe(held.digest);
      expect(daemon.log.filter((line) => line.includes("confirmed"))).toHaveLength(1);
    });

    it("is reported if it is invalid, and confirms nothing", async () => {
      const daemon = await startDaemon(plane(), {
        set: "cb",
        files: { "a.yaml": file(reconciled(configMap("cb-a"))) },
      });
      await daemon.converged();
      daemon.remove("a.yaml");
      await daemon.statusWhere("it is held", (status) => status.summary.held === 1);

      const data = { "prune-confirm.json": "{" };
      await admin().create("/api/v1/namespaces/keelson-system/configmaps", {
        ...object("v1", "ConfigMap", "keelson-control-cb", { metadata: { namespace: "keelson-system" } }),
        data,
      });

      await eventually("the invalid entry is logged", () =>
        daemon.log.some((line) => line.includes("prune-confirm.json")),
      );
      expect(await admin().get(pathOf(configMap("cb-a")))).toBeDefined();
    });
  });
}
