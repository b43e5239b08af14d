import { KeelsonError } from "../../../errors/index.ts";
import type { KubeClient, KubeReader } from "../../../kube/index.ts";
import { fencedClient } from "../../../kube/index.ts";
import type { ManagedTerm } from "../../../runtime/index.ts";

/** The only holder of the controller's unfenced client. */
export class TermClients {
  /** For use at any time. */
  readonly reader: KubeReader;
  /** For parts that outlive a term. Outside one, each write fails with `NotLeader` before it is sent. */
  readonly fenced: KubeClient;
  /** The only exception besides the Lease: followers also record their directory digest. */
  readonly forNodeNote: KubeClient;
  #term: Pick<ManagedTerm, "check"> | undefined;

  constructor(client: KubeClient) {
    this.reader = client;
    this.forNodeNote = client;
    this.fenced = fencedClient(client, () => {
      if (this.#term === undefined) throw new KeelsonError("NotLeader", "this instance is not the leader");
      this.#term.check();
    });
  }

  /** Lets {@link fenced} write until this term ends. */
  begin(term: Pick<ManagedTerm, "check">): void {
    this.#term = term;
  }
}
