import { readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { copyGceAddons } from "./corpus.ts";
import { Fixture, type Suite } from "./history-fixture.case.ts";

const corpus = process.env.KEELSON_CORPUS;
if (corpus === undefined)
  console.warn("skipped: the rollback of real add-ons reads them from KEELSON_CORPUS, which is not set");

/** Tests a rollback with the real add-ons in KEELSON_CORPUS. */
export function corpusCases(suite: Suite): void {
  const { plane } = suite;

  it.runIf(corpus !== undefined)(
    "rolls real add-ons back and forward again, and restores the same objects",
    async (context) => {
      const fixture = new Fixture(suite, context, "corpus");
      await fixture.daemon.end();
      const { directory } = fixture.daemon;
      copyGceAddons(corpus ?? "", directory);
      const apply = async (): Promise<void> => {
        const { code, err } = await fixture.run("apply", "--prune-all-kinds");
        expect([0, 1], err).toContain(code);
      };
      await apply();
      const manifests = readdirSync(directory, { recursive: true, encoding: "utf8" }).filter((name) =>
        name.endsWith(".yaml"),
      );
      const [gone = "", ...rest] = manifests.filter((name) => name.startsWith("metrics-server/")).sort();
      rmSync(join(directory, gone));
      for (const name of rest.slice(0, 3)) {
        const text = readFileSync(join(directory, name), "utf8");
        writeFileSync(
          join(directory, name),
          text.replaceAll(
            "addonmanager.kubernetes.io/mode: Reconcile",
            "addonmanager.kubernetes.io/mode: Reconcile\n    changed: once",
          ),
        );
      }
      await apply();
      const before = await stateOf(fixture, 2);

      await fixture.json("rollback", "1");
      await apply();
      const back = await stateOf(fixture, 3);
      await fixture.json("resume");
      await apply();

      const [first, second, third, fourth] = await fixture.history();
      expect(second?.digest).not.toBe(first?.digest);
      expect([third?.digest, fourth?.digest]).toEqual([first?.digest, second?.digest]);
      expect(Object.keys(back).filter((key) => !Object.hasOwn(before, key))).not.toEqual([]);
      expect(await stateOf(fixture, 4)).toEqual(before);
    },
    240_000,
  );

  /** Reads the live state of a revision's objects, by key. Omits the fields that change on every write. */
  async function stateOf(fixture: Fixture, revision: number): Promise<Readonly<Record<string, unknown>>> {
    const shown = await fixture.json<{ contents: readonly { object: Ref }[]; unserved?: readonly string[] }>(
      "show",
      String(revision),
    );
    const { unserved = [] } = shown;
    const contents = shown.contents.filter(({ object }) => !unserved.some((kind) => kind.endsWith(` ${object.kind}`)));
    const kinds = new Set(
      contents.map(({ object }) => (object.group === "" ? object.kind : `${object.kind}.${object.group}`)),
    );
    const keys = new Set(contents.map(({ object }) => keyOf(object)));
    const { stdout } = await plane().kubectl("get", [...kinds].join(","), "-A", "-o", "json", "--show-managed-fields");
    const items: readonly Item[] = JSON.parse(stdout).items;
    const ours = items.map((item) => [keyOf(refOfItem(item)), bare(item)] as const).filter(([key]) => keys.has(key));
    return Object.fromEntries(ours.toSorted(([a], [b]) => (a < b ? -1 : 1)));
  }
}

interface Ref {
  readonly group: string;
  readonly kind: string;
  readonly namespace: string;
  readonly name: string;
}

interface Item {
  readonly apiVersion: string;
  readonly kind: string;
  readonly metadata: Readonly<Record<string, unknown>> & { readonly name: string; readonly namespace?: string };
}

const keyOf = ({ group, kind, namespace, name }: Ref): string => `${kind}.${group}/${namespace}/${name}`;

function refOfItem({ apiVersion, kind, metadata: { namespace = "", name } }: Item): Ref {
  return { group: apiVersion.includes("/") ? (apiVersion.split("/")[0] ?? "") : "", kind, namespace, name };
}

function bare(item: Item): unknown {
  const { resourceVersion: _, generation: __, managedFields, ...metadata } = item.metadata;
  const managers = ((managedFields ?? []) as readonly object[]).map((entry) => ({ ...entry, time: "" }));
  return { ...item, metadata: { ...metadata, managers }, status: "" };
}
