// "storage": how much data Keelson stores in the cluster for charts and their upgrades, compared with Helm.

import { join } from "node:path";
import { kubectl, withEmbeddedServer } from "../embedded-fixture.ts";
import type { Access } from "../fixture.ts";
import type { Settings } from "../options.ts";
import { writePlatform } from "../platform-load.ts";
import { type Ratio, reportRatios } from "../ratios.ts";
import type { Section } from "../results.ts";
import { type Command, runPass } from "../run-pass.ts";
import { applyCharts, type Charts, helmUpgrade, packageCharts, writeCharts } from "./chart-load.ts";

const UPGRADES = 5;
/**
 * Shrinks the CRD schemas to a tenth of their size in the "platform" benchmark, because every Helm upgrade resends all CRDs
 * in a chart's templates.
 */
const SCALE = 0.1;

export async function measureStorage(settings: Settings): Promise<readonly Section[]> {
  const count = settings.isQuick ? 3 : 16;
  const platforms = Array.from({ length: 1 + UPGRADES }, (_, version) =>
    writePlatform(join(settings.workspace, `version-${version}`), { charts: count, scale: SCALE, version }),
  );
  const versions = platforms.map(({ charts }) => writeCharts(settings, packageCharts(charts)));
  const store = (
    tool: string,
    collections: readonly string[],
    pass: (fixture: Access, load: Charts) => readonly Command[],
  ) =>
    withEmbeddedServer(async (fixture) => {
      const sizes: number[] = [];
      for (const [version, load] of versions.entries()) {
        settings.progress(`storage, version ${version}: ${tool}`);
        await runPass(pass(fixture, load));
        sizes.push(await megabytesIn(fixture, collections));
      }
      return sizes;
    });
  const own = await store("Keelson", ["keelson-system/configmaps", "keelson-system/secrets"], (fixture, load) => [
    applyCharts(fixture, load, "--source=bench"),
  ]);
  const helm = await store("Helm", ["kube-system/secrets?labelSelector=owner%3Dhelm"], (fixture, load) =>
    [...load.charts.keys()].map((name) => helmUpgrade(fixture, load, [name, 0])),
  );
  const ratio: Ratio = {
    name: `after ${UPGRADES} upgrades`,
    unit: "MB",
    own: own.slice(-1),
    peer: "Helm",
    other: helm.slice(-1),
    limit: 1,
  };
  const method = `${count} generated charts with ${platforms[0]?.definitions} CRDs, ${platforms[0]?.megabytes.toFixed(1)} MB of YAML, are installed and then upgraded together ${UPGRADES} times, on the embedded API server. Each upgrade changes every fifth CRD and all other objects. Counted are the values, labels and annotations of Helm's release Secrets, and of all Secrets and ConfigMaps in \`keelson-system\`.`;
  const rows = own.map((size, at) => [String(at), size.toFixed(2), helm[at]?.toFixed(2) ?? ""]);
  const tables = [{ title: "MB", columns: ["upgrades", "Keelson", "Helm"], rows }];
  return [{ part: "storage", title: "Storage", method, ...reportRatios([ratio]), tables, notes: [] }];
}

interface Stored {
  readonly metadata: { readonly labels?: object; readonly annotations?: object };
  readonly data?: Readonly<Record<string, string>>;
}

/** The size of the objects in these collections. Secret values are counted without base64, as etcd stores them. */
async function megabytesIn(access: Access, collections: readonly string[]): Promise<number> {
  let bytes = 0;
  for (const collection of collections) {
    const body = await kubectl(access, "get", "--raw", `/api/v1/namespaces/${collection}`);
    const encoding = collection.includes("/secrets") ? "base64" : "utf8";
    for (const { metadata, data = {} } of JSON.parse(body).items as readonly Stored[]) {
      bytes += JSON.stringify([metadata.labels, metadata.annotations]).length;
      for (const value of Object.values(data)) bytes += Buffer.byteLength(value, encoding);
    }
  }
  return bytes / 1e6;
}
