import { expect, it } from "vitest";
import { KeelsonError } from "../../../errors/index.ts";
import { configMap, directoryOf } from "../samples.case.ts";
import { verdictsOf } from "../state/rejections.ts";
import { Decisions } from "../versions/decide.ts";
import { digestsOf } from "../versions/digests.ts";
import { Renames } from "./renames.ts";

const MODE = { "addonmanager.kubernetes.io/mode": "Reconcile" };
const HEALTHY = { version: "v1", revision: 1, limitMs: 1 };

/** `db/` is healthy with the ConfigMap `had`. The source has a version with `conf` as `pg/`, rejected under `rejectedAs`. */
async function healthyAfterSearch({ had = "conf", rejectedAs = "db/", isReadable = true }) {
  const directory = directoryOf({ "pg/conf.yaml": configMap("conf", MODE) });
  const { input } = digestsOf("pg/", directory)!;
  const rejected = new Map([[rejectedAs, { rejected: [input], barred: [input] }]]);
  const healthy = new Map([["db/", HEALTHY]]);
  const members = async () => {
    if (!isReadable) throw new KeelsonError("Timeout", "no answer");
    return new Map([[`ConfigMap/default/${had}`, { file: "db/conf.yaml" }]]);
  };
  const records = { control: { rejected }, verdicts: verdictsOf(rejected.values()) };
  const { signal } = new AbortController();
  const renames = new Renames({ healthy, records, signal, store: { members, list: async () => [] } } as never, {
    isGone: () => false,
  });
  const objects = { source: directory.addons.input.declared, running: [], defaultNamespace: "default" };

  await renames.followRejected(directory, new Decisions(), objects);

  expect(renames.followRejected(directory, new Decisions(), objects)).toBeUndefined();
  return healthy.get("pg/");
}

it.each([
  ["has the objects of a removed add-on, whichever name it was rejected under", { rejectedAs: "first/" }],
  ["was rejected under a removed add-on's name, although it has none of its objects", { had: "conf-v1" }],
  ["was rejected under a removed add-on's name, and the revisions cannot be read", { isReadable: false }],
])("a blocked version gets a healthy version to run instead if it %s", async (_, situation) => {
  expect(await healthyAfterSearch(situation)).toEqual({ ...HEALTHY, storedAs: "db/" });
});

it("a blocked version does not get the healthy version of an unrelated, removed add-on", async () => {
  expect(await healthyAfterSearch({ had: "other", rejectedAs: "first/" })).toBeUndefined();
});
