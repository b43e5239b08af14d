// If a daemon leads the set, that daemon will apply the changes. A plan therefore uses the daemon's settings instead of the
// settings on the command line. Pure.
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

/** The settings of a daemon that can be read from the cluster. */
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
 * The daemon that has claimed the set and written its status, if any. A daemon that stops gracefully releases its claim. A
 * killed daemon does not, and is deliberately still returned, because its Pod restarts with the same settings. Planning
 * with the settings of `apply` instead would show objects as held that the restarted daemon then deletes.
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
