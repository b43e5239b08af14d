import { afterAll, beforeAll, expect, it } from "vitest";
import { describeWithControlPlane, eventually } from "../control-plane/index.ts";
import { TEST_SEED } from "../seed.ts";
import { Api } from "./ownership-fuzz/api.ts";
import { fuzz } from "./ownership-fuzz/fuzz.ts";
import { WIDGET_CRD } from "./ownership-fuzz/scenarios.ts";

/**
 * Tests drift detection with random edits by other field managers on a real API server. The expected result comes from
 * comparing a forced dry-run apply with the live object. By default the test stops after 2,000 edits or 60 s. Set
 * KEELSON_FUZZ_EDITS for a longer run, and KEELSON_SEED for different edits. The same seed repeats a run, except for the
 * order of concurrent requests.
 */
const edits = Number(process.env.KEELSON_FUZZ_EDITS ?? 2000);
const budgetMs = process.env.KEELSON_FUZZ_EDITS === undefined ? 60_000 : 3_600_000;

describeWithControlPlane(
  "drift detection under random edits by other managers",
  (plane) => {
    let api: Api;

    beforeAll(async () => {
      api = new Api(plane());
      await api.send({ method: "POST", path: "/api/v1/namespaces", body: { metadata: { name: "fuzz" } } });
      await api.send({
        method: "POST",
        path: "/apis/apiextensions.k8s.io/v1/customresourcedefinitions",
        body: WIDGET_CRD,
      });
      await eventually("the CRD is served", async () => {
        return (await api.get("/apis/fuzz.keelson.test/v1/namespaces/fuzz/widgets")).status === 200;
      });
    });

    afterAll(() => api.close());

    it(
      "misses no drift and raises no false alarm, while running and across a restart",
      async () => {
        const result = await fuzz(api, { seed: TEST_SEED, edits, until: Date.now() + budgetMs });

        const { verdicts, unexplained, unstable, stuck, byEdit, ...figures } = result;
        console.log(
          JSON.stringify({
            seed: TEST_SEED,
            ...figures,
            unstable: unstable.length,
            unexplained: unexplained.length,
            stuck: stuck.length,
            byEdit,
          }),
        );
        for (const verdict of [...verdicts, ...unexplained, ...stuck].slice(0, 10))
          console.log(JSON.stringify(verdict));
        expect(verdicts.map(({ mode, fault, scenario, edit }) => `${mode}: ${fault}: ${scenario}, ${edit}`)).toEqual(
          [],
        );
        expect(unexplained.map(({ scenario, edit }) => `${scenario}, ${edit}`)).toEqual([]);
        expect(stuck.map(({ scenario, edit, causes }) => `${scenario}, ${edit}: ${JSON.stringify(causes)}`)).toEqual(
          [],
        );
        expect(unstable).toEqual([]);
        expect(result.edits).toBeGreaterThan(Math.min(edits, 100) - 1);
        expect(result.drifts).toBeGreaterThan(result.edits / 10);
      },
      budgetMs + 60_000,
    );
  },
  { controllerManager: false },
);
