import { type ControlPlane, eventually, type FaultProxy } from "../../control-plane/index.ts";
import { type Admin, PATIENT } from "../fixture/index.ts";

export type DisruptionKind =
  | "API server"
  | "certificates"
  | "clock"
  | "credentials"
  | "disk"
  | "etcd"
  | "files"
  | "memory"
  | "network"
  | "signals"
  | "webhooks";

/** The desired state of a program. */
export interface Declared {
  /** Changes the desired state. */
  change(): Promise<void>;
  /** Causes drift: edits some of the program's objects, and deletes others. */
  disturb(): Promise<void>;
  /** Describes what is out of sync; empty if nothing is. */
  differences(): Promise<readonly string[]>;
}

/** A program under test. */
export interface Subject {
  readonly name: string;
  /** The directory with the program's manifests or templates. */
  readonly directory: string;
  /** The program's local state directory. */
  readonly stateDirectory: string;
  /** The file with the offset of the program's wall clock, in milliseconds; undefined if the clock cannot be shifted. */
  readonly clockFile?: string;
  /**
   * Whether the program uses watches instead of polling. If false, {@link Disruption.begin} does not wait for the program
   * to hit the fault.
   */
  readonly isWatching: boolean;
  /** The program's own proxy to the API server. The program connects as user `keelson`. */
  readonly proxy: FaultProxy;
  readonly declared: Declared;
  signal(signal: NodeJS.Signals): void;
  /** Confirms the deletions that the program asks about. Absent if it never asks. */
  confirmPrunes?(): Promise<unknown>;
}

export interface DisruptionFixture {
  readonly plane: ControlPlane;
  readonly admin: Admin;
  /** The programs under test. Each fault hits all of them at the same time. */
  readonly subjects: readonly Subject[];
}

/** Ends a fault and cleans up. */
export type End = () => Promise<void>;

/** One injectable fault. */
export interface Disruption {
  readonly kind: DisruptionKind;
  /** Describes the fault as a clause, such as "the API server is killed". */
  readonly what: string;
  /** Starts the fault, and resolves once every program has hit it. */
  readonly begin: (fixture: DisruptionFixture) => Promise<End>;
}

/** Builds a {@link Disruption.begin} function that injects a fault separately for each program. */
export function forEach(begin: (subject: Subject, fixture: DisruptionFixture) => Promise<End>): Disruption["begin"] {
  return async (fixture) => {
    const ends = await Promise.all(fixture.subjects.map((subject) => begin(subject, fixture)));
    return async () => void (await Promise.all(ends.map((end) => end())));
  };
}

/** Waits until a program has hit a fault. Cuts its watches to force new requests, then waits until `count` increases. */
export async function untilMet({ name, proxy, isWatching }: Subject, count: () => number): Promise<void> {
  if (!isWatching) return;
  const before = count();
  proxy.cutWatches();
  await eventually(`${name} has hit the fault`, () => count() > before, PATIENT);
}

/**
 * Waits until everything is in sync. Returns a description of what was last out of sync, or undefined if nothing ever was.
 */
export async function untilInSync({ name, declared }: Subject): Promise<string | undefined> {
  let last: string | undefined;
  await eventually(
    `${name}: all is in sync`,
    async () => {
      const differences = await declared.differences();
      if (differences.length === 0) return true;
      last = differences.join(", ");
      throw new TypeError(last);
    },
    { ...PATIENT, intervalMs: 250 },
  );
  return last;
}

/** Confirms the deletions that the program asks about, until everything is in sync. */
export async function untilPruned({ name, declared, confirmPrunes }: Subject): Promise<void> {
  if (confirmPrunes === undefined) return;
  const isPruned = () => confirmPrunes().then(async () => (await declared.differences()).length === 0);
  await eventually(`${name}: the confirmed objects are pruned`, isPruned, { ...PATIENT, intervalMs: 500 });
}

/** Waits until the program has applied all changes. Returns at once for a program that polls. */
export async function untilFollowed(subject: Subject): Promise<void> {
  if (subject.isWatching) await untilInSync(subject);
}

/**
 * Changes the desired state and waits until it is applied. Use it for faults during which the program must still apply
 * changes.
 */
export async function followsChange(subject: Subject): Promise<void> {
  await subject.declared.change();
  await untilFollowed(subject);
}
