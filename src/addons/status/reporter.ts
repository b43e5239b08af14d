import type { KeelsonError } from "../../base/errors/index.ts";
import type { ChangeLog, Logger } from "../../base/log/index.ts";
import {
  type Change,
  describeConflict,
  type EngineListener,
  type EngineStatus,
  type ManagerConflict,
  type SetRemark,
  type Step,
} from "../../engine/index.ts";
import type { ApiResource, EventRecorder, RecordedEvent } from "../../kubernetes/client/index.ts";
import {
  apiVersionOf,
  describeRef,
  type GroupVersionKind,
  groupKindKey,
  parseRefKey,
} from "../../kubernetes/object/index.ts";
import { adviceForKnownManager, adviceOn } from "../desired/contested.ts";
import type { AddonSnapshot } from "../desired/source-reader.ts";
import { withCommands } from "../explain/index.ts";
import { explainRemoval } from "../explain/removals.ts";
import { failureText } from "../health/readers/failure-text.ts";
import { type SetNames, SYSTEM_NAMESPACE } from "../state/config-maps/identity.ts";
import { pausedMessage, placeOf, sourceMessages } from "./log-messages.ts";
import { blockedIn, type Stages } from "./stages.ts";
import type { AddonObserver } from "./view.ts";

/** The destinations that a reporter writes to. */
export interface AddonReporterOptions {
  readonly log: Logger;
  /** Logs a message once, and again only if it changes. */
  readonly changeLog: ChangeLog;
  readonly recorder: EventRecorder;
  readonly names: SetNames;
  /** Called when an object's deletion becomes blocked, so that the audit journal can record it. */
  readonly onHoldBack?: (kept: EngineStatus["kept"][number]) => void;
  readonly observer?: AddonObserver | undefined;
  readonly isLeading: () => boolean;
}

/**
 * Turns engine and source events into log lines and Events. Each change is reported once. Unchanged objects are not
 * reported.
 */
export class AddonReporter implements EngineListener {
  readonly #options: AddonReporterOptions;
  /** The keys of the messages that were last logged about each subject, so that resolved ones can be cleared. */
  readonly #logged: Map<string, ReadonlySet<string>> = new Map();

  constructor(options: AddonReporterOptions) {
    this.#options = options;
  }

  onChange(change: Change): void {
    const { log, changeLog } = this.#options;
    this.#options.observer?.onChange(change);
    const name = describeRef(change.ref);
    const where = placeOf(change.origin);
    for (const warning of change.warnings)
      changeLog.report({
        key: `${change.key} ${warning}`,
        level: "warn",
        message: "{object}: {warning}",
        fields: { object: name, warning, ...where },
      });
    if (change.error !== undefined) {
      this.#onFailure(change, change.error);
      return;
    }
    changeLog.clear(change.key);
    if (change.outcome === "unchanged" || change.outcome === "skipped") return;
    const reason = [change.reason, ...change.remarks].join("; ");
    log.info("{object} {outcome}: {reason}", { object: name, outcome: change.outcome, reason, ...where });
    this.#event(change, "Normal", eventOf(change, reason));
    this.#warnOfConflict(change);
  }

  /**
   * Logs advice the first time we revert a field that a well-known controller wrote. That controller will write the field
   * again, so the conflict would continue.
   */
  #warnOfConflict({ step: { reason }, key, ref, origin }: Change): void {
    if (reason.kind !== "drifted") return;
    for (const { path, owner } of reason.fields) {
      const advice = owner === undefined ? undefined : adviceForKnownManager(path, owner.manager, owner.subresource);
      if (advice === undefined) continue;
      const fields = { object: describeRef(ref), advice, ...placeOf(origin) };
      this.#options.changeLog.report({
        key: `rival ${key} ${path}`,
        level: "warn",
        message: "{object}: {advice}",
        fields,
      });
    }
  }

  onStatus(): void {
    this.#options.observer?.onStatus();
  }

  onAvailability(resource: ApiResource, error: KeelsonError | undefined): void {
    const key = `kind ${groupKindKey(resource)}`;
    if (error === undefined) {
      if (this.#options.changeLog.clear(key))
        this.#options.log.info("{kind} can be listed and watched again", { kind: groupKindKey(resource) });
      return;
    }
    const fields = { kind: groupKindKey(resource), error: error.message };
    const message =
      "{kind} cannot be listed or watched: {error}; these objects are checked for drift only once per interval";
    this.#options.changeLog.report({ key, level: "warn", message, fields });
  }

  onDefinitionsUnwatched(resource: ApiResource, error: KeelsonError): void {
    const kind = groupKindKey(resource);
    const message = "{kind} cannot be watched: {error}; new and removed kinds are detected only once per interval";
    const fields = { kind, error: error.message };
    this.#options.changeLog.report({ key: `definitions ${kind}`, level: "warn", message, fields });
  }

  onReachable(isReachable: boolean, error: KeelsonError | undefined): void {
    if (isReachable) this.#options.log.info("The API server is reachable again");
    else this.#options.log.warn("The API server cannot be reached: waiting for it", { error: error?.message });
  }

  onConflict(key: string, conflict: ManagerConflict, step: Step): void {
    const ref = parseRefKey(key);
    const what = describeConflict(conflict);
    const text = `${what}; reverts back off, up to a minute: ${adviceOn(conflict)}`;
    this.#options.log.warn("{object}: {fight}", { object: describeRef(ref), fight: text });
    const { kind, namespace, name } = ref;
    const apiVersion = "desired" in step ? step.desired.apiVersion : apiVersionIn(ref);
    const uid = "live" in step ? step.live.uid : undefined;
    const regarding = { apiVersion, kind, namespace, name, uid };
    this.#options.recorder.record({
      regarding,
      type: "Warning",
      reason: "Fighting",
      action: "Apply",
      note: text,
      about: what,
    });
  }

  onJobFailed(key: string, detail: string): void {
    this.#options.log.warn("{object}: {detail}", { object: describeRef(parseRefKey(key)), detail });
  }

  onUnserved(kinds: readonly GroupVersionKind[]): void {
    for (const kind of kinds) {
      const message = "the API server does not serve {kind} of the prune list: nothing of that kind is pruned";
      const fields = { kind: `${apiVersionOf(kind)} ${kind.kind}` };
      this.#options.changeLog.report({ key: `unserved ${groupKindKey(kind)}`, level: "warn", message, fields });
    }
  }

  onSelfCheckMiss(key: string): void {
    const message = "{object}: the self-check found drift that no watch event reported; please report this bug";
    this.#options.log.error(message, { object: describeRef(parseRefKey(key)) });
  }

  /** Logs the errors, warnings and notices about the source. A message is logged again only if it changes. */
  onDirectory(directory: AddonSnapshot): void {
    const keys = new Set<string>();
    for (const { key, level, message, place, event } of sourceMessages(directory)) {
      keys.add(key);
      const fields = { problem: message, ...placeOf(place) };
      const isNew = this.#options.changeLog.report({ key, level, message: "{problem}", fields });
      if (isNew && event !== undefined) this.#sourceEvent(event, `${placeOf(place).file ?? ""}: ${message}`);
    }
    this.#clearExcept("source", keys);
  }

  /** Logs the problems that are found only by comparing objects with each other or with the cluster, such as duplicates. */
  onDeclared(remarks: readonly SetRemark[]): void {
    for (const { key, code, severity, message, origin } of remarks) {
      const level = severity === "error" ? "error" : "warn";
      const name = describeRef(parseRefKey(key));
      this.#options.changeLog.report({
        key: `${code} ${key} ${origin.file}:${origin.line}`,
        level,
        message: "{object}: {remark}",
        fields: { object: name, remark: message, ...placeOf(origin) },
      });
    }
  }

  /** Logs newly blocked deletions, and writes that are newly skipped because reconciliation is paused. */
  onEngineStatus({ kept, paused }: EngineStatus): void {
    this.#holds(kept);
    // An instance that does not lead skips no write for a pause: it writes nothing, and the elector has logged why.
    this.#paused(this.#options.isLeading() ? paused : []);
  }

  /** Logs why an add-on's files are not applied, and records an Event, for each blocked add-on. */
  onStages(stages: Stages): void {
    const keys = new Set<string>();
    for (const [addon, { detail, title, ends, next }] of blockedIn(stages)) {
      const key = `stage ${addon}`;
      keys.add(key);
      const reason = withCommands(detail ?? title, next);
      const level = ends === "by-user" ? "warn" : "info";
      const message = "Add-on {addon} is not applied: {reason}";
      if (this.#options.changeLog.report({ key, level, message, fields: { addon, reason } }))
        this.#sourceEvent("NotApplied", `Add-on ${addon} is not applied: ${reason}`);
    }
    this.#clearExcept("stages", keys);
  }

  /** Logs each deletion that needs confirmation. Logs it again only if its reason changes or it becomes blocked again. */
  #holds(kept: EngineStatus["kept"]): void {
    const keys = new Set<string>();
    for (const each of kept) {
      const { live, reason, isConfirmable, isLeftOver } = each;
      if (!isConfirmable) continue;
      const key = `hold ${live.key}`;
      keys.add(key);
      const fields = { object: describeRef(live.ref), reason };
      if (isLeftOver === true) {
        const text = each.isForeign
          ? "{object} is left over: {reason}; see `keelson prune`"
          : "{object} is left over: {reason}; `keelson prune` deletes it";
        this.#options.changeLog.report({ key, level: "info", message: text, fields });
        continue;
      }
      const message = "{object} is not pruned: {reason}; see `keelson status`";
      if (!this.#options.changeLog.report({ key, level: "warn", message, fields })) continue;
      this.#options.onHoldBack?.(each);
      const { kind, namespace, name } = live.ref;
      const regarding = { apiVersion: apiVersionIn(live.ref), kind, namespace, name, uid: live.uid };
      const { label, cause } = explainRemoval(each);
      const note = `not pruned: ${cause}. ${label}; see \`keelson status\``;
      this.#options.recorder.record({ regarding, type: "Warning", reason: "PruneHeld", action: "Prune", note });
    }
    this.#clearExcept("holds", keys);
  }

  /** Logs each write that a pause blocks. Does not repeat the message until the write changes or has been executed. */
  #paused(paused: EngineStatus["paused"]): void {
    const keys = new Set<string>();
    for (const { step, until } of paused) {
      const key = `paused ${step.key}`;
      keys.add(key);
      this.#options.changeLog.report({ key, ...pausedMessage(step, until) });
    }
    this.#clearExcept("pauses", keys);
  }

  #clearExcept(subject: string, keys: ReadonlySet<string>): void {
    for (const key of this.#logged.get(subject) ?? []) if (!keys.has(key)) this.#options.changeLog.clear(key);
    this.#logged.set(subject, keys);
  }

  /** Logs an automatic rollback and records an Event for it. */
  onRollback(addon: string, cause: string): void {
    this.#options.log.error("Add-on {addon} is {cause}", { addon, cause });
    this.#sourceEvent("RolledBack", `Add-on ${addon} is ${cause}`);
  }

  #onFailure(change: Change, error: KeelsonError): void {
    const { changeLog } = this.#options;
    const level = error.disposition === "transient" ? "warn" : "error";
    const fields = {
      object: describeRef(change.ref),
      step: change.step.kind,
      error: failureText(change.ref, error),
      ...placeOf(change.origin),
      code: error.code,
    };
    if (!changeLog.report({ key: change.key, level, message: "{object}: {step} failed: {error}", fields })) return;
    const note = `${change.step.kind} failed: ${error.code}: ${failureText(change.ref, error)}`;
    this.#event(change, "Warning", {
      reason: error.code === "WebhookLifted" ? error.code : "Failed",
      note,
      about: `${change.step.kind} ${error.code} ${error.message}`,
    });
  }

  #event(change: Change, type: "Normal" | "Warning", text: EventText): void {
    const { ref, uid, step } = change;
    const apiVersion = "desired" in step ? step.desired.apiVersion : apiVersionIn(ref);
    const { kind, namespace, name } = ref;
    const action = ACTIONS[step.kind];
    this.#options.recorder.record({ regarding: { apiVersion, kind, namespace, name, uid }, type, action, ...text });
  }

  /** Records an Event about a source file. A file is not a Kubernetes object, so the Event refers to the status ConfigMap. */
  #sourceEvent(reason: string, note: string): void {
    const name = this.#options.names.statusConfigMap;
    const regarding = { apiVersion: "v1", kind: "ConfigMap", namespace: SYSTEM_NAMESPACE, name };
    this.#options.recorder.record({ regarding, type: "Warning", reason, note });
  }
}

type EventText = Pick<RecordedEvent, "reason" | "note" | "about" | "isMinor">;

const ACTIONS: Readonly<Record<Change["step"]["kind"], string>> = {
  create: "Create",
  apply: "Apply",
  ensure: "Create",
  relabel: "Apply",
  delete: "Prune",
  release: "Release",
};

/**
 * Builds the Event for a completed write. Events from the first sync are numerous and similar, so they are marked as minor,
 * which makes them share one rate limit.
 */
function eventOf({ outcome, step }: Change, note: string): EventText {
  const { reason } = step;
  if (reason.kind === "drifted") {
    const fields = reason.fields.map(({ path, kind, owner }) => `${path} ${kind} ${owner?.manager}`);
    return { reason: "DriftReverted", note, about: `drift ${fields.join(" ")}` };
  }
  if (reason.kind === "deleted") return { reason: "DriftReverted", note: `${note}: recreated` };
  if (outcome === "deleted") return { reason: "Pruned", note };
  if (outcome === "released") return { reason: "Released", note };
  return { reason: outcome === "created" ? "Created" : "Configured", note, isMinor: true };
}

/**
 * The API version to use for an object that is no longer declared. Only its group and kind are known, so this assumes v1,
 * which all pruned kinds have.
 */
function apiVersionIn({ group }: { readonly group: string }): string {
  return apiVersionOf({ group, version: "v1" });
}
