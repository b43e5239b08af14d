import type { Settings } from "../config/index.ts";
import type { HeldReport } from "../controllers/addon/index.ts";
import { namesOf, staleConfirmation, writeConfirmation } from "../controllers/addon/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { withClient } from "../setup/index.ts";
import { isoOf, requestOf } from "./history-ports.ts";
import type { ConfirmReport } from "./reports.ts";
import { readStatus } from "./status.ts";
import { rejectOlderDaemon } from "./stored-status.ts";

/** Confirms what `digest` covers: deleting the set's own objects, deleting objects that it never applied, or one CRD change. */
export async function confirmPrune(settings: Settings, digest: string, io: OperationIo): Promise<ConfirmReport> {
  return withClient(settings, io, async (client) => {
    const { signal } = io;
    await rejectOlderDaemon({ client, set: settings.set, signal });
    const { held } = await readStatus(client, settings, io);
    const covered = confirmationsOf(held).find((each) => each.digest === digest);
    if (covered === undefined) throw staleConfirmation(digest, held.digest);
    const { by, now } = await requestOf(client, io);
    await writeConfirmation(client, namesOf(settings.set), { digest, at: isoOf(now), by, signal });
    return covered;
  });
}

/** The separate confirmations that a held list offers, the set's own objects first. Pure. */
export function confirmationsOf({
  digest,
  foreignDigest,
  objects,
  changes = [],
}: HeldReport): readonly ConfirmReport[] {
  const digests = [...new Set([digest, foreignDigest])].filter((each) => each !== undefined);
  return [
    ...digests.map((each) => ({
      digest: each,
      released: objects.filter(
        ({ confirmable, foreign = false }) => confirmable && foreign === (each === foreignDigest),
      ),
    })),
    ...changes.map((change) => ({ digest: change.digest, released: [], change })),
  ];
}
