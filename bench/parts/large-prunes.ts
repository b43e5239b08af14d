// "large-prunes": how the daemon's CPU time for one removal grows with the number of objects that depend on each other.
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { eventually } from "../../test/control-plane/eventually.ts";
import { definitionOf } from "../crd-load.ts";
import { kubectl, withEmbeddedServer } from "../embedded-fixture.ts";
import { BenchError, messageOf } from "../errors.ts";
import { Daemon } from "../keelson.ts";
import { atMost, type Section } from "../results.ts";

const GROWTH = 10;
const LIMIT = 12;
const DESCRIPTOR = {
  apiVersion: "keelson.dev/v1alpha1",
  kind: "Addon",
  metadata: { name: "app", namespace: "default" },
  spec: { manifests: ["release.json"] },
};

/** A commit that replaces the objects `before` by those `after`. */
interface Change {
  readonly name: string;
  readonly size: number;
  readonly resource: string;
  readonly before: (at: number) => readonly object[];
  readonly after: (at: number) => readonly object[];
}

const CHANGES: readonly Change[] = [
  {
    name: "removing resources with finalizers and Secrets",
    size: 30,
    resource: "topics",
    before: topic,
    after: () => [],
  },
  {
    name: "renaming Deployments",
    size: 20,
    resource: "deployments",
    before: (at) => [deployment(`old-${at}`)],
    after: (at) => [deployment(`new-${at}`)],
  },
];

export async function measureLargePrunes(): Promise<readonly Section[]> {
  const rows = [];
  for (const change of CHANGES) {
    const small = await cpuSecondsOf(change, change.size);
    rows.push({ ...change, small, large: await cpuSecondsOf(change, GROWTH * change.size) });
  }
  return [
    {
      part: "large-prunes",
      title: "Large prunes",
      method: `A daemon on the embedded API server applies one commit to a package, at two sizes. Its CPU time is counted until all old resources or Deployments are deleted or terminating.`,
      figures: rows.map(({ name, small, large }) =>
        atMost(`${name}: CPU time for ${GROWTH} times as many`, large / small, { limit: LIMIT, unit: "times" }),
      ),
      tables: [],
      notes: rows.map(
        ({ name, size, small, large }) =>
          `${name}: ${small.toFixed(1)} s for ${size}, ${large.toFixed(1)} s for ${GROWTH * size}`,
      ),
    },
  ];
}

function cpuSecondsOf({ resource, before, after }: Change, size: number): Promise<number> {
  return withEmbeddedServer(async (fixture) => {
    const directory = join(fixture.home, "addons");
    const write = (objectsOf: Change["before"]): void => {
      const staying = { apiVersion: "v1", kind: "ConfigMap", metadata: { name: "staying" } };
      const items = [staying, ...Array.from({ length: size }, (_, at) => objectsOf(at)).flat()];
      writeFileSync(join(directory, "app/release.json"), JSON.stringify({ apiVersion: "v1", kind: "List", items }));
    };
    const countOld = async (): Promise<number> => {
      const columns = "--output=custom-columns=:metadata.name,:metadata.deletionTimestamp";
      return (
        (await kubectl(fixture, "get", resource, "--namespace=default", columns)).match(/^old-\d+ +<none>/gm)?.length ??
        0
      );
    };
    const waiting = { timeoutMs: 300_000, intervalMs: 1_000 };
    const crd = join(fixture.home, "crd.json");
    writeFileSync(
      crd,
      JSON.stringify(
        definitionOf("Topic", "bench.test", { type: "object", "x-kubernetes-preserve-unknown-fields": true }),
      ),
    );
    await kubectl(fixture, "create", "--validate=false", "--filename", crd);
    mkdirSync(join(directory, "app"), { recursive: true });
    writeFileSync(join(directory, "app/keelson.yaml"), JSON.stringify(DESCRIPTOR));
    write(before);
    const daemon = await Daemon.start({ fixture, directory, environment: { KEELSON_PRUNE_LIMIT: "off" } });
    try {
      await eventually("the objects exist", async () => (await countOld()) === size, waiting);
      await daemon.untilIdle();
      const cpuBefore = daemon.cpuSeconds();
      write(after);
      await eventually("the objects are deleted", async () => (await countOld()) === 0, waiting);
      return daemon.cpuSeconds() - cpuBefore;
    } catch (error) {
      throw new BenchError(`${messageOf(error)}; the daemon's log ends with: ${daemon.lastLog()}`);
    } finally {
      await daemon.stop();
    }
  });
}

function topic(at: number): readonly object[] {
  const metadata = {
    name: `old-${at}`,
    finalizers: ["bench.test/destroy"],
    annotations: { "keelson.dev/prune": "allowed" },
  };
  return [
    { apiVersion: "bench.test/v1", kind: "Topic", metadata, spec: { secretName: `login-${at}` } },
    { apiVersion: "v1", kind: "Secret", metadata: { name: `login-${at}` } },
  ];
}

function deployment(name: string): object {
  const labels = { app: name };
  const template = { metadata: { labels }, spec: { containers: [{ name: "app", image: "registry.example/app:1" }] } };
  return {
    apiVersion: "apps/v1",
    kind: "Deployment",
    metadata: { name },
    spec: { selector: { matchLabels: labels }, template },
  };
}
