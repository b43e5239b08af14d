import type { Clock } from "../../../async/index.ts";
import type { PackageRecord } from "../../../history/index.ts";
import type { PackageView } from "../candidates/package-view.ts";
import type { PackageStep } from "./next-step.ts";
import { identityOf } from "./object-identity.ts";
import type { PackageState } from "./package-view.ts";

const LIMIT_MS = 2 * 60_000;

/** A package, and its step that is running or can start now. */
interface Progress {
  readonly state: PackageState;
  readonly step: PackageStep | undefined;
}

/**
 * Delays new webhook configurations while other packages are being installed. Until a webhook's backend is running, the
 * webhook would block the writes of those packages.
 */
export class NewWebhooks {
  readonly #clock: Clock;
  /** The withheld webhook configurations, by package name. */
  readonly #withheld: Map<string, ReadonlySet<string>> = new Map();
  /**
   * The monotonic time at which any package last finished a render or a hook. `LIMIT_MS` is measured from this time, because
   * renders share a queue: a package may wait long for its turn without being stuck.
   */
  #progressAt = 0;

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** Called after a package's record was stored. */
  onSaved({ name, active, next, run }: PackageRecord, before: PackageRecord): void {
    const hasProgressed =
      active?.objects !== before.active?.objects ||
      next?.objects !== before.next?.objects ||
      (run?.done ?? 0) > (before.run?.done ?? 0);
    if (hasProgressed) this.#progressAt = this.#clock.monotonic();
    if (active?.objects === before.active?.objects) return;
    const known = new Set(before.active?.objects.map(identityOf));
    const webhooks = active?.objects.filter(({ kind }) => kind.endsWith("WebhookConfiguration")).map(identityOf) ?? [];
    const added = webhooks.filter((each) => !known.has(each));
    if (added.length > 0) this.#withheld.set(name, new Set(added));
  }

  /** Returns a package's view without the webhook configurations that are still withheld. */
  filter(view: PackageView, all: () => readonly Progress[]): PackageView {
    const withheld = this.#withheld.get(view.name);
    if (withheld === undefined) return view;
    const awaited = all()
      .filter(isBeingInstalled)
      .map(({ state }) => state.record.name)
      .filter((name) => name !== view.name);
    if (awaited.length === 0 || this.#progressAt + LIMIT_MS <= this.#clock.monotonic()) {
      this.#withheld.delete(view.name);
      return view;
    }
    const objects = view.objects.filter((object) => !withheld.has(identityOf(object)));
    const message = "its new webhooks wait for the packages that are being installed";
    return { ...view, objects, stage: undefined, ...(view.state !== "failed" && { state: "rendering", message }) };
  }
}

function isBeingInstalled({ step, state: { record, situation, error } }: Progress): boolean {
  if (error !== undefined) return false;
  if (step?.kind === "render") return true;
  const { next, run } = record;
  const isStuck = run === undefined || run.failure !== undefined || run.pod === "unschedulable";
  return next !== undefined && !isStuck && situation.isFollowing && situation.found !== undefined;
}
