import type { Settings } from "../../config/index.ts";
import { diffRevisions as changesBetween, type Revision, type RevisionChange } from "../../history/index.ts";
import type { OperationIo } from "../../setup/index.ts";
import { withClient } from "../../setup/index.ts";
import { addonWithHistory } from "./addon-names.ts";
import { type HistoryPorts, historyPorts, readHistorySet } from "./history-ports.ts";
import type { RevisionChangeReport, RevisionDiffReport } from "./reports.ts";
import { readRestorable } from "./restorable.ts";
import { readPreview } from "./rollback-preview.ts";

/** Which revisions to compare. */
export interface DiffQuery {
  readonly from: number;
  /** Default: the newest. */
  readonly to?: number | undefined;
  readonly addon?: string | undefined;
  /** Preview a rollback from `from` to `to`, which leaves EnsureExists objects and the CRDs of packages as they are. */
  readonly isRollback?: boolean;
}

/** Compares two revisions. */
export function diffRevisions(settings: Settings, between: DiffQuery, io: OperationIo): Promise<RevisionDiffReport> {
  return withClient(settings, io, (client) => readRevisionDiff(historyPorts(settings, client, io), between));
}

/** The differences from one revision to another (default: the newest), with Secret values masked. */
export async function readRevisionDiff(ports: HistoryPorts, between: DiffQuery): Promise<RevisionDiffReport> {
  const [set, { signal }] = [await readHistorySet(ports), ports];
  const { revisions } = set;
  const { from, to = revisions.newest ?? from, addon: text } = between;
  const [before, after] = [await revisions.load(from, signal), await revisions.load(to, signal)];
  const mask = await revisions.maskOf([before, after], signal);
  if (between.isRollback === true) {
    const restored = await readRestorable(ports, set, { revision: to, addon: text });
    const { changes, ...rest } = await readPreview(ports, set, { ...restored, current: before, mask });
    return { from, to, changes: changes.map(reportOf), ...rest };
  }
  const addon = text === undefined ? undefined : addonWithHistory(set, text, `revision ${to}`).name;
  // An add-on whose version of one revision has expired would seem to be added or removed.
  const names = addon === undefined ? [...set.state.addons.keys()] : [addon];
  const expired = names.filter((name) => [from, to].some((each) => revisions.entryOf(name, each) === undefined));
  const hidden = new Set(
    expired.flatMap((name) => [from, to].flatMap((each) => [...revisions.members(each, name).keys()])),
  );
  const select = async (whole: Revision): Promise<Revision> => {
    const { contents } = addon === undefined ? whole : await revisions.load(whole.revision, signal, addon);
    return { ...whole, contents: contents.filter(({ key }) => !hidden.has(key)) };
  };
  const changes = changesBetween(await select(before), await select(after), mask).map(reportOf);
  const warnings =
    expired.length === 0
      ? []
      : [`These add-ons are left out, because their versions have expired: ${expired.join(", ")}`];
  return { from, to, changes, ...(warnings.length > 0 && { warnings }) };
}

function reportOf({ action, ref, file, line, fields }: RevisionChange): RevisionChangeReport {
  const diff = fields.map(({ path, before, after }) => ({
    path,
    ...(before !== undefined && { before }),
    ...(after !== undefined && { after }),
  }));
  return { action, object: ref, file, line, diff };
}
