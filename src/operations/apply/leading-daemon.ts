// While a daemon leads the set, that daemon applies any change, so a plan uses its settings instead of the command's.
// Pure.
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

/** A daemon's settings, as far as the cluster has them. */
export interface LeadingDaemon<Options> {
  readonly report: PredictedDaemon;
  readonly options: Options;
  /** The namespace of objects that name none. */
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
 * The daemon that has claimed the set and written its status, if any. A daemon releases its claim when it stops. A
 * killed daemon still counts, because its Pod restarts with the same settings. Planning as for `apply` would then show
 * objects as held that the daemon deletes.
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
