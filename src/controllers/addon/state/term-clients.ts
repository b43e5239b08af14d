import { KeelsonError } from "../../../errors/index.ts";
import type { KubeClient, KubeReader } from "../../../kube/index.ts";
import { fencedClient } from "../../../kube/index.ts";
import type { ManagedTerm } from "../../../runtime/index.ts";

/** The controller's API clients. Only this class keeps the raw client, whose writes are not limited to a leadership term. */
export class TermClients {
  /** For use at any time. */
  readonly reader: KubeReader;
  /** For components that outlive a term. Outside a term, each write fails with `NotLeader` before it is sent. */
  readonly fenced: KubeClient;
  /** For recording this node's directory digest. Apart from the Lease, that is the only write that a follower makes. */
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
