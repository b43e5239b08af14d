import { throwIfAborted, withTimeout } from "../../async/index.ts";
import { type AddonStatus, type StatusReport, SYSTEM_NAMESPACE } from "../../controllers/addon/index.ts";
import { KeelsonError } from "../../errors/index.ts";
import { type Failure, FailureStore, failuresName } from "../../history/index.ts";
import type { KubeClient } from "../../kube/index.ts";

const WITHIN_MS = 5_000;

/** Adds the kept exits and log lines to each add-on that is rolled back or has a failed hook, if `client` may read their Secret. */
export async function withKeptFailures<T extends StatusReport>(
  client: KubeClient,
  report: T,
  signal: AbortSignal,
): Promise<T> {
  const { set, addons = [], pins = [], hold } = report;
  const pinOf = ({ name }: AddonStatus) => pins.find(({ addon }) => addon === name) ?? hold;
  const hasFailedHook = ({ stage, chart, nextChart }: AddonStatus): boolean =>
    stage === "failed" && (chart ?? nextChart) !== undefined;
  if (!addons.some((addon) => pinOf(addon) !== undefined || hasFailedHook(addon))) return report;
  const isOwn = (addon: AddonStatus, { addon: name, hook, id }: Failure): boolean =>
    name === addon.name &&
    (hook === undefined ? id === pinOf(addon)?.since : addon.message?.includes(`${hook} failed`) === true);
  try {
    const failures = await new FailureStore({ client, set, namespace: SYSTEM_NAMESPACE }).load(
      withTimeout(signal, WITHIN_MS),
    );
    const explained = addons.map((addon) => {
      const failure = failures.find((each) => isOwn(addon, each));
      return failure === undefined ? addon : { ...addon, failedPods: failure.pods };
    });
    return { ...report, addons: explained };
  } catch (error) {
    throwIfAborted(signal);
    if (!(error instanceof KeelsonError)) throw error;
    const secret = `Secret ${SYSTEM_NAMESPACE}/${failuresName(set)}`;
    const warning =
      error.code === "Forbidden"
        ? `to see the last log lines of failed Pods, you need permission to get ${secret}`
        : `cannot read the last log lines of failed Pods from ${secret} (${error.code})`;
    const warned = (addon: AddonStatus): AddonStatus =>
      pinOf(addon)?.automatic || hasFailedHook(addon)
        ? { ...addon, warnings: [...(addon.warnings ?? []), warning] }
        : addon;
    return { ...report, addons: addons.map(warned) };
  }
}
