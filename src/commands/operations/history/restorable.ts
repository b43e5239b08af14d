import { isInstalled, isRefused, whyIncomplete } from "../../../addons/index.ts";
import { type Revision, unservedKinds } from "../../../addons/state/secret-storage/index.ts";
import { KeelsonError } from "../../../base/errors/index.ts";
import { type ManifestObject, ownedBy } from "../../../kubernetes/manifest/index.ts";
import { addonWithHistory } from "./addon-names.ts";
import type { HistoryPorts, HistorySet } from "./history-ports.ts";
import { checkRotatedSecrets } from "./rotated-secrets.ts";

/** What a rollback restores. */
export interface Restored {
  /** Undefined for the whole set. */
  readonly addon: string | undefined;
  /** The revision, with the objects of that add-on only. */
  readonly target: Revision;
}

/** The rollback that a user asks for. */
export interface Wanted {
  readonly revision: number;
  /** The add-on to roll back. If undefined, the whole set is rolled back. */
  readonly addon?: string | undefined;
  /** The rollback may bring back earlier values of the Secrets that packages read. */
  readonly restoresSecrets?: boolean | undefined;
}

/**
 * Loads what a rollback of one add-on, or of all, would restore. The revision must have all their objects, and the API
 * server must still serve the kinds that it served then.
 *
 * @throws KeelsonError `NotFound`, or `Refused` if the rollback is not possible
 */
export async function readRestorable(
  ports: HistoryPorts,
  set: HistorySet,
  { revision, addon: text, restoresSecrets = false }: Wanted,
): Promise<Restored & { readonly warnings: readonly string[] }> {
  const { client, signal } = ports;
  const { revisions, situation, state } = set;
  const place = `revision ${revision}`;
  const refusal = (why: string): KeelsonError =>
    new KeelsonError("Refused", `rollback ${revision}: ${why}; nothing was changed`, { object: place });
  const whole = revisions.summary(revision);
  const addon = text === undefined ? undefined : addonWithHistory(set, text, place).name;
  const target = await revisions.load(revision, signal, addon);
  const lack = whyIncomplete(addon === undefined ? whole : target);
  if (lack !== undefined)
    throw refusal(`${lack}: roll back single add-ons to a revision from keelson history ADDON, or restore the files`);
  for (const name of addon === undefined ? state.addons.keys() : [addon]) {
    const entry = revisions.entryOf(name, revision);
    if (addon !== undefined && (entry === undefined || !isInstalled(entry.version))) {
      const message = `${place} has no add-on "${text}", so a rollback would uninstall it: name a revision from keelson history ${addon}`;
      throw new KeelsonError("NotFound", message, { disposition: "user" });
    }
    if (entry !== undefined && isRefused(situation, entry, revision))
      throw refusal(
        `it would replace a generated value of ${name} by one that the live object has never had: restore the files`,
      );
  }
  const unserved = await unservedKinds(target.contents, client.discovery, signal);
  const lost = unserved.filter((kind) => !target.unserved?.includes(kind));
  if (lost.length > 0)
    throw refusal(`the API server no longer serves ${lost.join(", ")}, so the revision cannot be applied`);
  const warnings = await checkRotatedSecrets(ports, set, { addon, target, restoresSecrets });
  return { addon, target: withCurrentPasswords(set, target), warnings };
}

/** A package with data keeps its passwords in a rollback. */
function withCurrentPasswords({ state, situation, revisions, bodies }: HistorySet, target: Revision): Revision {
  const kept = new Map<string, ManifestObject>();
  for (const [name, addon] of state.addons) {
    const stored = revisions.entryOf(name, target.revision)?.version;
    for (const [key, member] of (stored && situation.withPasswords?.(addon, stored, true).manifests.members) ?? []) {
      const manifest = member === stored?.manifests.members.get(key) ? undefined : bodies.get(member);
      if (manifest !== undefined) kept.set(key, ownedBy(manifest, name));
    }
  }
  return {
    ...target,
    contents: target.contents.map((each) => ({ ...each, manifest: kept.get(each.key) ?? each.manifest })),
  };
}
