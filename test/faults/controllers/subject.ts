import type { LeaderElector } from "../../../src/leader-election/index.ts";
import type { ControlPlane, FaultMatch } from "../../control-plane/index.ts";
import type { Admin } from "../../integration/addon-fixture/index.ts";

/** The interface through which the cases test any controller. */
export interface Subject {
  readonly name: string;
  /** Creates the controller's prerequisites, and starts it until the test ends. */
  start(fixture: SubjectFixture): Promise<RunningSubject>;
}

export interface SubjectFixture {
  /** Names its objects. A controller started with the same name finds the previous one's state. */
  readonly name: string;
  readonly plane: ControlPlane;
  readonly admin: Admin;
  readonly kubeconfig: string;
  readonly elector: LeaderElector;
}

export interface RunningSubject {
  /** The path of an object that it manages, and recreates if it is deleted. */
  readonly kept: string;
  /** Makes a write of {@link kept} necessary; default: deletes it. */
  disturb?(): Promise<void>;
  /** Whether that write is done; default: the object exists. */
  isRepaired?(): Promise<boolean>;
  /** Requests that write {@link kept}. */
  readonly keeping: FaultMatch;
  /** Requests that record the result of {@link change}. */
  readonly reportRequest: FaultMatch;
  /** Makes a change whose result it must record. */
  change(): Promise<void>;
  /** Whether it has recorded that result. */
  hasReported(): Promise<boolean>;
  /** Requests a graceful shutdown, and resolves when it has exited. */
  stop(): Promise<void>;
  /** Whether its final write at shutdown happened; absent if it makes none. */
  hasReportedStop?(): Promise<boolean>;
}
