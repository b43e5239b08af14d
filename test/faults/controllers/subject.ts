import type { LeaderElector } from "../../../src/leader-election/index.ts";
import type { ControlPlane, FaultMatch } from "../../control-plane/index.ts";
import type { Admin } from "../../integration/addon-bed/index.ts";

/** A controller as the cases see it: what it is makes no difference to them. */
export interface Subject {
  readonly name: string;
  /** Starts one that ends with the test, on a cluster where what it needs is there. */
  start(bed: SubjectBed): Promise<RunningSubject>;
}

export interface SubjectBed {
  /** What it works on: the same name finds everything as the last one has left it. */
  readonly name: string;
  readonly plane: ControlPlane;
  readonly admin: Admin;
  /** Its way to the API server. */
  readonly kubeconfig: string;
  readonly elector: LeaderElector;
}

export interface RunningSubject {
  /** Path of an object that it keeps: made again where somebody deletes it. */
  readonly kept: string;
  /** Makes a write of {@link kept} necessary; default: deletes it. */
  disturb?(): Promise<void>;
  /** Whether that write is done; default: the object exists. */
  isRepaired?(): Promise<boolean>;
  /** Requests that write {@link kept}. */
  readonly keeping: FaultMatch;
  /** Requests by which it writes down what {@link change} has brought. */
  readonly telling: FaultMatch;
  /** Asks it for something that it has to write down. */
  change(): Promise<void>;
  /** Whether it has written that down. */
  hasTold(): Promise<boolean>;
  /** Asks for a regular stop, and resolves when it has ended. */
  stop(): Promise<void>;
  /** Whether what it writes last at a stop is there; absent if it writes nothing then. */
  hasSaidGoodbye?(): Promise<boolean>;
}
