import { systemClock } from "../async/index.ts";
import type { Settings } from "../config/index.ts";
import { namesOf, staleConfirmation, writeConfirmation } from "../controllers/addon/index.ts";
import type { OperationIo } from "../setup/index.ts";
import { whoAsks, withClient } from "../setup/index.ts";
import type { ConfirmReport } from "./reports.ts";
import { readStatus } from "./status.ts";
/** Releases the held objects that `digest` covers. */
export async function confirmPrune(settings: Settings, digest: string, io: OperationIo): Promise<ConfirmReport> {
  return withClient(settings, io, async (client) => {
    const { held } = await readStatus(client, settings, io);
    if (held.digest !== digest) throw staleConfirmation(digest, held.digest);
    const at = new Date(systemClock.now()).toISOString();
    const { signal } = io;
    const by = await whoAsks(client, io.environment, signal);
    await writeConfirmation(client, namesOf(settings.set), { digest, at, by, signal });
    return { digest, released: held.objects.filter(({ confirmable }) => confirmable) };
  });
}
