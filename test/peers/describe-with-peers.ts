import { join } from "node:path";
import { afterAll, beforeAll, beforeEach } from "vitest";
import { type ControlPlane, describeWithControlPlane, FixtureError, repositoryRoot } from "../control-plane/index.ts";
import { Argo, type ArgoOptions } from "./argo.ts";
import { Flux, type Surroundings } from "./flux.ts";
import { findPrograms, Processes } from "./processes.ts";
import { Site } from "./site.ts";
import { Terminal } from "./terminal.ts";

/** What the tests of a suite share. */
export interface Peers {
  readonly plane: ControlPlane;
  readonly site: Site;
  /** Opens a shell with a new add-on directory. */
  readonly newTerminal: () => Terminal;
}

/** Declares the tests. They may call `peers` only in hooks and tests. */
type Declare<T> = (peers: () => Peers & T) => void;

/** A `describe` with a control plane and Flux. If a test fails, the controllers' logs stay in test-logs/peers. */
export function describeWithFlux(name: string, declare: Declare<{ readonly flux: Flux }>): void {
  describeWithPeer({ name, peer: "flux" }, declare, async (surroundings) => {
    const flux = new Flux(surroundings);
    await flux.install();
    return { flux };
  });
}

/** Like {@link describeWithFlux}, with Argo CD. It fails outside `tools/peers/isolated`. */
export function describeWithArgo(
  name: string,
  declare: Declare<{ readonly argo: Argo }>,
  options: ArgoOptions = {},
): void {
  describeWithPeer({ name, peer: "argo" }, declare, async (surroundings) => {
    const argo = new Argo(surroundings);
    await argo.install(options);
    return { argo };
  });
}

function describeWithPeer<T>(
  { name, peer }: { readonly name: string; readonly peer: "flux" | "argo" },
  declare: Declare<T>,
  install: (surroundings: Surroundings) => Promise<T>,
): void {
  describeWithControlPlane(name, (getPlane) => {
    let started: Surroundings | undefined;
    let peers: (Peers & T) | undefined;
    let keepLogs = true;
    beforeAll(async () => {
      const programs = findPrograms(peer);
      const plane = getPlane();
      const processes = new Processes(join(repositoryRoot, "test-logs/peers", name.replace(/\W+/g, "-")));
      const site = new Site(processes);
      started = { plane, site, processes, programs };
      await site.start();
      peers = { plane, site, newTerminal: () => new Terminal(plane, processes), ...(await install(started)) };
      keepLogs = false;
    });
    beforeEach(({ onTestFailed }) =>
      onTestFailed(() => {
        keepLogs = true;
      }),
    );
    afterAll(async () => {
      started?.site.stop();
      await started?.processes.stop({ keepLogs });
    });
    declare(() => {
      if (peers === undefined) throw new FixtureError("the peers are available only in hooks and tests");
      return peers;
    });
  });
}
