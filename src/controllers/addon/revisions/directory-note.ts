import type { DesiredSet } from "../../../engine/index.ts";
import { isAborted, messageOf } from "../../../errors/index.ts";
import type { ChangeLog } from "../../../log/index.ts";
import type { Decided } from "../versions/desired.ts";
import type { LagCheck } from "./lag.ts";
import type { NodeSets } from "./node-sets.ts";

/** The dependencies of {@link noteDirectory}. */
interface NoteContext {
  readonly nodes: NodeSets | undefined;
  readonly lag: Pick<LagCheck, "lag">;
  readonly changeLog: ChangeLog;
  readonly signal: AbortSignal;
}

/** Records this node's directory digest, so the next leader can tell if its own directory is older. Never rejects. */
export async function noteDirectory(
  decided: Decided | undefined,
  resolved: DesiredSet,
  { nodes, lag, changeLog, signal }: NoteContext,
): Promise<void> {
  if (decided === undefined) return;
  const { directory, decisions } = decided;
  // Record the directory's digest even while all add-ons are rolled back, because this node may be down by the time the
  // rollback ends.
  const { version, stage } = decisions.of();
  if (version.kind !== "source" && (stage !== "pinned" || lag.lag !== undefined)) return;
  const desired = decisions.some(({ version }) => version.kind === "revision") ? undefined : resolved;
  await nodes?.note(directory, desired, signal).catch((error: unknown) => {
    if (isAborted(error)) return;
    const message = "cannot record the state of this node's directory: {error}";
    changeLog.report({ key: "nodes", level: "warn", message, fields: { error: messageOf(error) } });
  });
}
