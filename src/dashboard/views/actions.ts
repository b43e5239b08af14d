import type { Clock } from "../../async/index.ts";
import type { PinReport, StatusReport } from "../../controllers/addon/index.ts";
import {
  type AddonView,
  type PauseTarget as ControlTarget,
  removePauses,
  targetId,
  writeConfirmation,
  writePause,
} from "../../controllers/addon/index.ts";
import { assertNever, KeelsonError } from "../../errors/index.ts";
import type { Journal } from "../../history/index.ts";
import type { KubeClient } from "../../kube/index.ts";
import type { Logger } from "../../log/index.ts";
import { parseRefKey } from "../../object/index.ts";
import type { RollbackTarget } from "../../operations/index.ts";
import { requestResume, requestRetry, requestRollback } from "../../operations/index.ts";
import type { ActionRequest, ActionResult } from "../api/action-types.ts";
import type { PauseTargetView } from "../api/control-types.ts";
import type { Actor, DashboardActions, Preview } from "../api/ports.ts";
import type { DashboardHistory } from "./history.ts";
import {
  confirmedNow,
  previewPause,
  previewPrune,
  previewResume,
  previewRetry,
  previewRollback,
  previewUnpause,
  refusal,
} from "./previews.ts";
import { shortText } from "./texts.ts";
import type { NewEntry } from "./timeline.ts";

/** The dependencies of the dashboard's actions. */
export interface ActionPorts {
  readonly client: KubeClient;
  readonly clock: Clock;
  readonly log: Logger;
  readonly journal: Pick<Journal, "append">;
  readonly history: DashboardHistory;
  readonly view: () => AddonView | undefined;
  /** Adds an entry to the timeline. */
  readonly note: (entry: NewEntry) => void;
}

/**
 * The dashboard's actions. Like the equivalent CLI commands, they write the user's request to a ConfigMap that the leader
 * reads.
 */
export class DashboardControls implements DashboardActions {
  readonly #ports: ActionPorts;

  constructor(ports: ActionPorts) {
    this.#ports = ports;
  }

  async preview(request: ActionRequest, { signal }: Actor): Promise<Preview> {
    const view = this.#view();
    switch (request.kind) {
      case "confirm-prune":
        return previewPrune(view, request.digest);
      case "rollback":
        return this.#previewRollback(view, request, signal);
      case "resume":
        return { ...previewResume(resumed(view.status(), request.addon)), source: view.sourceDigest(request.addon) };
      case "retry":
        return previewRetry(view.status().addons?.find(({ name }) => name === request.addon));
      case "pause":
        return previewPause(view, request.target);
      case "unpause": {
        const { target } = request;
        return {
          ...previewUnpause(view, target),
          source: view.sourceDigest(target.kind === "addon" ? target.addon : undefined),
        };
      }
      default:
        return assertNever(request);
    }
  }

  async act(request: ActionRequest, actor: Actor): Promise<ActionResult> {
    const { clock, log, note } = this.#ports;
    const by = `${shortText(actor.user, 200)} (dashboard)`;
    const message = await this.#do(request, { by, signal: actor.signal });
    log.info("Dashboard: {action} by {by}", { action: request.kind, by });
    const at = new Date(clock.now()).toISOString();
    const reason = "reason" in request && request.reason !== undefined ? `${message} ${request.reason}` : message;
    note({ at, kind: "action", outcome: request.kind, reason: shortText(reason), authors: [by], changes: [] });
    return { message };
  }

  /** Runs the action, and returns a sentence that describes the result. */
  async #do(request: ActionRequest, who: { readonly by: string; readonly signal: AbortSignal }): Promise<string> {
    const { client, clock, history } = this.#ports;
    const { names } = this.#view();
    const { by, signal } = who;
    const now = clock.now();
    const reported = { by, at: new Date(now).toISOString(), signal };
    switch (request.kind) {
      case "rollback": {
        const { revision, wasRunning } = await requestRollback(history.ports(signal), { ...request, by, now });
        return wasRunning
          ? `Pinned to revision ${revision}. That version already runs, so nothing is undone.`
          : `Rolling back to revision ${revision}.`;
      }
      case "resume":
        await requestResume(history.ports(signal), { by, now }, request.addon);
        return "The directory is applied again.";
      case "retry":
        await requestRetry(history.ports(signal), { by, now }, request.addon);
        return "The failed step runs again.";
      case "pause": {
        const until = now + request.forMs;
        await writePause(client, names, {
          ...reported,
          target: targetOf(request.target),
          until,
          reason: request.reason,
        });
        return `Paused ${wordsOf(request.target)} until ${new Date(until).toISOString()}.`;
      }
      case "unpause":
        await removePauses(client, names, { targets: [targetOf(request.target)], signal });
        this.#journal("unpause", `the pause of ${wordsOf(request.target)} was ended by ${by}`, now);
        return `${wordsOf(request.target)} is no longer paused.`;
      case "confirm-prune":
        await writeConfirmation(client, names, { ...confirmedNow(this.#view(), request.digest), ...reported });
        return "Confirmed.";
      default:
        return assertNever(request);
    }
  }

  async #previewRollback(view: AddonView, { revision, addon }: RollbackTarget, signal: AbortSignal): Promise<Preview> {
    const { history } = this.#ports;
    const { revision: newest } = view;
    if (newest === undefined) return refusal("No revision is known yet.");
    if (newest === revision) return refusal("This revision is already active.");
    return previewRollback(await history.diff({ from: newest, to: revision, addon, isRollback: true }, signal), addon);
  }

  /**
   * Writes an entry to the audit journal if this instance is the leader. Most actions do not call this method. They write a
   * request to a ConfigMap, and the leader adds the journal entry when it reads that request.
   */
  #journal(action: string, cause: string, at: number): void {
    if (this.#view().leader.kind === "leading") this.#ports.journal.append({ at, action, cause, result: "accepted" });
  }

  #view(): AddonView {
    const view = this.#ports.view();
    if (view === undefined) throw new KeelsonError("Refused", "the cluster has not responded yet");
    return view;
  }
}

function resumed({ hold, suspended, pins = [] }: StatusReport, addon: string | undefined): PinReport | undefined {
  return addon === undefined ? (hold ?? suspended) : pins.find((pin) => pin.addon === addon);
}

function targetOf(target: PauseTargetView): ControlTarget {
  return target.kind !== "object" ? target : { kind: "object", ref: parseRefKey(target.key) };
}

function wordsOf(target: PauseTargetView): string {
  return shortText(targetId(targetOf(target)), 300);
}
