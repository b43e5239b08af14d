// If a daemon is the set's leader, that daemon will apply the changes. A plan therefore uses the daemon's settings instead
// of the settings on the command line. Pure.
import * as v from "valibot";
import {
  decodeState,
  type OwnConfigMap,
  ownerOf,
  parseSourceName,
  prunePolicyFrom,
  type SetOptions,
  STATE_KEY,
  STATUS_KEY,
} from "../../controllers/addon/index.ts";
import type { PredictedDaemon } from "../reports.ts";

/** The leading daemon's settings, as far as they can be read from the cluster. */
export interface LeadingDaemon<Options> {
  readonly report: PredictedDaemon;
  readonly options: Options;
  /** The default namespace for manifests that have none. */
  readonly namespace: string | undefined;
}

const LED = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    instance: v.string(),
    path: v.string(),
    leader: v.object({}),
    prune: v.optional(v.unknown()),
    rollbackAfterMs: v.fallback(v.number(), 0),
  }),
);

/**
 * Returns the daemon that the status ConfigMap names as the set's owner, if any. A daemon that stops gracefully removes its
 * name. A killed daemon cannot, and we deliberately still return it, because its Pod will restart with the same settings.
 * With the settings of `apply` instead, the plan could show a prune as held that the restarted daemon then carries out.
 */
export function leadingDaemon<Options extends SetOptions>(
  stored: OwnConfigMap | undefined,
  own: Options,
): LeadingDaemon<Options> | undefined {
  const status = v.safeParse(LED, stored?.data[STATUS_KEY]);
  if (!status.success || ownerOf(stored) === undefined) return undefined;
  const { instance, path, prune: published, rollbackAfterMs } = status.output;
  const { source = own.source, namespace } = parseSourceName(decodeState(stored?.data[STATE_KEY])?.source?.source);
  const prune = prunePolicyFrom(published, own.prune);
  return {
    report: { instance, path, ...(prune === undefined && { unknownSettings: true }) },
    options: { ...own, source, prune: prune ?? own.prune, rollbackAfterMs, usesStoredOverrides: true },
    namespace,
  };
}
