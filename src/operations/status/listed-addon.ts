import type { HistoryPorts } from "../history/history-ports.ts";
import { listedName } from "./addon-status.ts";
import { findStatusIfReadable } from "./stored-status.ts";

/**
 * Reads the status and translates a user's add-on name with {@link listedName}. Returns `text` if the status cannot be
 * read.
 */
export async function readListedName(ports: HistoryPorts, text: string): Promise<string> {
  return listedName((await findStatusIfReadable(ports)).report, text);
}
