import type { KeelsonError } from "../../../errors/index.ts";
import type { Logger } from "../../../log/index.ts";
import { type Authored, describeRollback, isSamePin, type Pin } from "../state/control.ts";
import type { LoadedPin } from "../versions/records.ts";

/** The beginning or end of a pin. */
export type PinChange =
  | { readonly kind: "pinned"; readonly pin: Pin }
  | { readonly kind: "refused"; readonly pin: Pin; readonly error: KeelsonError }
  | { readonly kind: "resumed"; readonly pin: Pin; readonly resumed: Authored | undefined };

/** The pins that began or ended between two states. Pure. */
export function pinChanges(
  before: ReadonlyMap<string, LoadedPin>,
  after: ReadonlyMap<string, LoadedPin>,
  resumed: Authored | undefined,
): readonly PinChange[] {
  const ended = [...before].filter(([addon]) => !after.has(addon));
  const isKnown = (known: LoadedPin | undefined, { pin, revision, error }: LoadedPin): boolean =>
    isSamePin(known?.pin, pin) && known?.revision === revision && known?.error === error;
  const begun = [...after].filter(([addon, loaded]) => !isKnown(before.get(addon), loaded));
  return [
    ...ended.map(([, { pin }]): PinChange => ({ kind: "resumed", pin, resumed })),
    ...begun.map(
      ([, { pin, error }]): PinChange => (error ? { kind: "refused", pin, error } : { kind: "pinned", pin }),
    ),
  ];
}

/** Describes a pin change, for the journal and as the cause of the next revision. */
export function describePinChange(change: PinChange): string {
  if (change.kind !== "resumed") return describeRollback(change.pin);
  return `resume${change.pin.addon === undefined ? "" : ` of ${change.pin.addon}`} by ${change.resumed?.by ?? "unknown"}`;
}

const MESSAGES = {
  pinned: [
    "Revision {revision} is pinned: {cause}; changes to the directory wait",
    "Add-on {addon} is pinned to revision {revision}: {cause}",
  ],
  resumed: [
    "Revision {revision} is no longer pinned: {cause}; the directory is applied again",
    "Add-on {addon} follows the directory again: {cause}",
  ],
  refused: [
    "Revision {revision} cannot be pinned: {error}; the active versions stay until keelson resume",
    "Add-on {addon} cannot be pinned: {error}; its active version stays until keelson resume",
  ],
} as const;

/** Logs that a pin began, ended or could not take effect. */
export function logPinChange(change: PinChange, log: Logger): void {
  const { addon, revision } = change.pin;
  const message = MESSAGES[change.kind][addon === undefined ? 0 : 1];
  const fields = { revision, ...(addon !== undefined && { addon }) };
  if (change.kind === "refused") log.error(message, { ...fields, error: change.error.message });
  else log.info(message, { ...fields, cause: describePinChange(change) });
}
