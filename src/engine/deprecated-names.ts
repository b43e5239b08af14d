// The engine's interfaces as the library exports them. If a member has been renamed, its old name stays required, so that
// library users can still call it. Its new name is optional, so that their existing implementations still compile. The
// engine itself uses only the new names.
import type { ObjectRef } from "../object/index.ts";
import type * as current from "./engine-types.ts";
import type { ManagerConflict } from "./manager-conflicts.ts";
import type { RemovalSource as CurrentSource } from "./prune/removal-source.ts";
import type { Step } from "./step.ts";

/** The engine's callbacks. They are called synchronously and must not throw. */
export interface EngineListener extends Omit<current.EngineListener, "onConflict"> {
  /** Called when another field manager keeps undoing Keelson's changes. If implemented, it replaces `onFight`. */
  onConflict?(key: string, conflict: ManagerConflict, step: Step): void;
  /** @deprecated Pass {@link onConflict} to `engineListener`. */
  onFight(key: string, conflict: ManagerConflict, step: Step): void;
}

/** The methods of a set's manifest source that pruning uses. */
interface RemovalSource
  extends Omit<CurrentSource, "scanNow" | "settlesAt">,
    Partial<Pick<CurrentSource, "scanNow" | "settlesAt">> {
  /** @deprecated Implement `scanNow` instead. */
  look(signal: AbortSignal): Promise<void>;
  /** @deprecated Implement `settlesAt` instead. */
  restlessUntil(ref: ObjectRef): number;
}

/** Options of an {@link Engine}. */
export interface EngineOptions extends Omit<current.EngineOptions, "listener" | "source"> {
  readonly listener: EngineListener;
  /**
   * Checks the manifest source again before a removed object is deleted. Without it, the engine relies on the desired sets
   * that were passed to `declare`.
   */
  readonly source?: RemovalSource;
}

/** The state of a set, for status, health and metrics. */
export interface EngineStatus
  extends Omit<current.EngineStatus, "conflicts">,
    Partial<Pick<current.EngineStatus, "conflicts">> {}

/** Engine options in which the listener and the source may use either the new or the deprecated method names. */
export interface AcceptedOptions extends Omit<current.EngineOptions, "listener" | "source"> {
  readonly listener: current.EngineListener | EngineListener;
  /**
   * Checks the manifest source again before a removed object is deleted. Without it, the engine relies on the desired sets
   * that were passed to `declare`.
   */
  readonly source?: CurrentSource | RemovalSource;
}

/** Adapts options to the new method names. If a new method is not implemented, calls go to the deprecated method. */
export function withCurrentNames(options: AcceptedOptions): current.EngineOptions {
  const { prune, listener, source, admit, gate, beforeDeclared, ...others } = options;
  return {
    ...others,
    prune,
    // Bind the callbacks, because `options` may be a class instance whose methods use `this`.
    ...(admit && { admit: admit.bind(options) }),
    ...(gate && { gate: gate.bind(options) }),
    ...(beforeDeclared && { beforeDeclared: beforeDeclared.bind(options) }),
    listener: "onFight" in listener ? currentListener(listener) : listener,
    ...(source && { source: "look" in source ? currentSource(source) : source }),
  };
}

function currentListener(listener: EngineListener): current.EngineListener {
  return {
    onChange: (change) => listener.onChange(change),
    onStatus: () => listener.onStatus(),
    onAvailability: (resource, error) => listener.onAvailability(resource, error),
    onDefinitionsUnwatched: (resource, error) => listener.onDefinitionsUnwatched?.(resource, error),
    onReachable: (isReachable, error) => listener.onReachable(isReachable, error),
    onConflict: (key, conflict, step) => (listener.onConflict ?? listener.onFight).call(listener, key, conflict, step),
    onJobFailed: (key, detail) => listener.onJobFailed?.(key, detail),
    onUnserved: (kinds) => listener.onUnserved(kinds),
    onSelfCheckMiss: (key) => listener.onSelfCheckMiss(key),
    onPass: (ms) => listener.onPass?.(ms),
  } satisfies Required<current.EngineListener>;
}

function currentSource(source: RemovalSource): CurrentSource {
  const { lastingDoubtOf, fileOf, recall } = source;
  return {
    protectedBy: (ref) => source.protectedBy(ref),
    doubtOf: (ref, ignored) => source.doubtOf(ref, ignored),
    settlesAt: (ref) => (source.settlesAt ?? source.restlessUntil).call(source, ref),
    scanNow: (signal) => (source.scanNow ?? source.look).call(source, signal),
    ...(lastingDoubtOf && { lastingDoubtOf: lastingDoubtOf.bind(source) }),
    ...(fileOf && { fileOf: fileOf.bind(source) }),
    ...(recall && { recall: recall.bind(source) }),
    get changeBegan() {
      return source.changeBegan;
    },
  };
}
