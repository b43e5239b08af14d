import { beforeAll, expect, it } from "vitest";
import { describeWithNodes } from "./describe-with-nodes.ts";
import { podsOn, prepareFleet, rollOut } from "./fleet.ts";

/** The number of simulated nodes. `npm run bench -- --only fleet` uses 300. */
const NODES = 10;

describeWithNodes(`Keelson beside ${NODES} simulated nodes`, 1, (cluster) => {
  beforeAll(() => prepareFleet(cluster(), NODES));

  it(`sends a handful of requests while ${podsOn(NODES)} Pods of an add-on start`, { timeout: 600_000 }, async () => {
    const { requests } = await rollOut(cluster(), NODES);
    // Check that the number of requests does not grow with the number of Pods. Keelson writes only the Deployment, two
    // status updates, a revision and Events.
    expect(requests).toBeLessThan(40);
  });
});
