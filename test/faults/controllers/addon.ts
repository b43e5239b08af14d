import { rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { onTestFinished } from "vitest";
import { configMap, reconciled, startDaemon } from "../../integration/addon-fixture/index.ts";
import type { Subject } from "./subject.ts";

const INSTANCE = "keelson.dev/instance";

/**
 * The add-on controller, running on a directory with one ConfigMap. In these tests it represents the controllers that use
 * Keelson's apply engine.
 */
export const addon: Subject = {
  name: "the add-on controller",
  async start({ name: set, plane, admin, kubeconfig, elector }) {
    const directory = join(tmpdir(), set);
    onTestFinished(() => rmSync(directory, { recursive: true, force: true }));
    const manifest = (data: Readonly<Record<string, string>>): string =>
      JSON.stringify(reconciled(configMap(set, data)));
    const daemon = await startDaemon(plane, {
      set,
      directory,
      files: { "kept.yaml": manifest({ a: "1" }) },
      kubeconfig,
      elector,
      revisions: { namespace: "kube-system", limit: 5 },
    });
    const revisions = async (): Promise<number> => (await daemon.status())?.revision ?? 0;
    let before = 0;
    return {
      kept: `/api/v1/namespaces/default/configmaps/${set}`,
      keeping: { method: "PATCH", path: new RegExp(`/namespaces/default/configmaps/${set}`) },
      reportRequest: { method: "POST", path: /\/secrets$/ },
      change: async () => {
        before = await revisions();
        daemon.write("kept.yaml", manifest({ a: "2" }));
      },
      hasReported: async () => (await revisions()) > before,
      stop: () => daemon.stop(),
      hasReportedStop: async () => {
        const name = daemon.names.statusConfigMap;
        const status = await admin.get(`/api/v1/namespaces/keelson-system/configmaps/${name}`);
        return status !== undefined && status.metadata.annotations?.[INSTANCE] === undefined;
      },
    };
  },
};
