import type { Clock } from "../../../base/async/index.ts";
import { digestOf, parseRefKey } from "../../../kubernetes/object/index.ts";
import type { Term } from "../../../kubernetes/runtime/index.ts";
import type { NetworkTestOrder, TestOutcome } from "../judge/facts.ts";
import type { DesiredRow } from "../readers/addon-rows.ts";
import type { OwnImage } from "../readers/own-pod.ts";
import { AddressTest } from "./address-test.ts";
import { TrafficTest } from "./traffic-test.ts";

const NO_IMAGE = {
  kind: "rejected",
  why: "Keelson does not run in a Pod that it can find, so it does not know its image",
} as const;

/** Runs the tests that the judge orders for one DaemonSet's trial, one at a time. */
export class NetworkTest {
  readonly #address: AddressTest;
  readonly #traffic: TrafficTest | undefined;

  constructor(clock: Clock, key: string, own: OwnImage | undefined) {
    const name = `keelson-network-test-${digestOf(key).slice(-10)}`;
    this.#address = new AddressTest(clock, { namespace: parseRefKey(key).namespace, name });
    this.#traffic = own && new TrafficTest(clock, name, own);
  }

  outcomeOf(test: NetworkTestOrder): TestOutcome {
    return test.kind === "address" ? this.#address.outcomeOf(test) : (this.#traffic?.outcomeOf(test) ?? NO_IMAGE);
  }

  /** Takes the next step of this test, and removes what is left of any other. */
  async run(term: Term, test: NetworkTestOrder | undefined, owner?: DesiredRow): Promise<void> {
    await this.#address.run(term, test?.kind === "address" ? test : undefined, owner);
    await this.#traffic?.run(term, test?.kind === "traffic" ? test : undefined);
  }
}
