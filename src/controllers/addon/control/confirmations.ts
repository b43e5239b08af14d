import type { Clock } from "../../../async/index.ts";
import type { Engine } from "../../../engine/index.ts";
import type { ChangeLog, Logger } from "../../../log/index.ts";
import { type Authored, type Control, confirmedDigest } from "../state/control.ts";
import { confirmedBy, digestsIn, reasonsShownBy } from "../status/held.ts";

/** The dependencies of {@link Confirmations}. */
export interface ConfirmationsPorts {
  readonly engine: Pick<Engine, "status" | "confirm">;
  /** If the removal of all overrides is waiting for a user's confirmation, returns the digest that confirms it. */
  readonly heldOverrides?: () => string | undefined;
  readonly removeOverrides?: () => void;
  /** Called when the deletion of a package's objects is confirmed. */
  readonly onPackage?: (name: string) => void;
  readonly clock: Clock;
  readonly log: Logger;
  readonly changeLog: ChangeLog;
  /** Called for each accepted confirmation, for the journal. */
  readonly onConfirmed: (confirmation: Authored, objects: number | "change") => void;
}

/** Lets blocked ("held") prunes proceed once a user confirms them. */
export class Confirmations {
  readonly #ports: ConfirmationsPorts;
  #control: Control | undefined;
  /**
   * The last accepted confirmation, kept so that it is not used twice. If an object returns to the directory and its prune
   * is later held again, it needs a new confirmation.
   */
  #accepted: Control["confirmation"];
  readonly #since: number;

  constructor(ports: ConfirmationsPorts) {
    this.#ports = ports;
    this.#since = ports.clock.now();
  }

  /** Called with the content of the control ConfigMap. */
  onControl(control: Control): void {
    this.#control = control;
    this.follow();
  }

  /**
   * Carries out the confirmation in the control ConfigMap. A confirmation applies only to the exact list of objects that
   * its digest identifies. If a prune is also held for a reason that the user did not see when confirming, it stays held.
   */
  follow(): void {
    const { engine, clock, log, changeLog, onConfirmed } = this.#ports;
    const control = this.#control;
    if (control?.confirmation === undefined) return;
    const { confirmation } = control;
    if (confirmation.digest === this.#accepted?.digest && confirmation.at === this.#accepted.at) return;
    const digest = confirmedDigest(control, clock.now());
    if (digest === undefined) return;
    const status = engine.status();
    const ofOverrides = digestsIn(digest).filter((each) => each === this.#ports.heldOverrides?.());
    const uids = [...ofOverrides, ...confirmedBy(digest, status)];
    if (uids.length === 0) {
      // Do not warn about a confirmation from before this process started: it was already accepted or rejected.
      if (confirmation.at < this.#since) return;
      const message = "Prune confirmation {digest} is ignored: {reason}; check `keelson status` again";
      changeLog.report({
        key: "confirm",
        level: "warn",
        message,
        fields: { digest, reason: "nothing is held with this digest" },
      });
      return;
    }
    changeLog.clear("confirm");
    this.#accepted = confirmation;

    const objects = new Set(status.kept.map(({ live }) => live.uid));
    const changes = uids.filter((id) => !objects.has(id)).length;
    const fields = { count: uids.length - changes, by: confirmation.by, digest };
    if (changes > 0) {
      log.info("Held change confirmed by {by}: {digest}", fields);
      onConfirmed(confirmation, "change");
    }
    if (fields.count > 0) {
      log.info("Prune of {count} held objects confirmed by {by}: {digest}", fields);
      onConfirmed(confirmation, fields.count);
    }
    if (ofOverrides.length > 0) this.#ports.removeOverrides?.();
    const confirmed = new Set(uids);
    for (const { live } of status.kept)
      if (live.package !== undefined && confirmed.has(live.uid)) this.#ports.onPackage?.(live.package);
    engine.confirm(uids, reasonsShownBy(confirmation, status.kept));
  }
}
