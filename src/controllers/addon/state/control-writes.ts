// Functions that write to the control ConfigMap. They find an entry by its target, such as the paused add-on, instead of by
// its ConfigMap key. This lets them also remove hand-written and invalid entries.

import type { KubeClient } from "../../../kube/index.ts";
import type { Digest } from "../../../object/index.ts";
import type { Term } from "../../../runtime/index.ts";
import {
  addonKey,
  CONTROL_KEYS,
  type Confirmed,
  type Control,
  type EntrySubject,
  isAbout,
  isSamePin,
  namedTarget,
  type PackageRequests,
  type Pause,
  type PauseTarget,
  type Pin,
  parseControl,
  pauseKey,
  type Rejections,
  subjectOf,
} from "./control.ts";
import type { SetNames } from "./identity.ts";
import { type OwnConfigMap, readOwn, writeOwn } from "./own-config-map.ts";
import { blocking, verdictsOf } from "./rejections.ts";

/** Who made a request, when and why. `at` is RFC 3339. */
export interface Statement {
  readonly by: string;
  readonly at: string;
  readonly reason?: string | undefined;
  readonly signal: AbortSignal;
}

/** Changes to the ConfigMap, by key. A `null` value removes the entry. */
type Entries = Readonly<Record<string, object | null>>;

type MemberLists = NonNullable<Rejections["members"]>;

const AUTOMATIC = "Keelson";
const REMEMBERED_VERSIONS = 20;
/** The number of digests kept for each add-on: up to three for each rejected version. */
const REMEMBERED = 3 * REMEMBERED_VERSIONS;
const MAX_COVERED = 1_000;

/** Writes a user's confirmation. `digest` identifies the blocked prunes or the blocked change to allow. */
export function writeConfirmation(
  client: KubeClient,
  names: SetNames,
  { digest, shown, at, by, signal }: Statement & Confirmed,
): Promise<void> {
  return request({ client, signal }, names, { [CONTROL_KEYS.confirmation]: { digest, at, by, shown } });
}

/** A rollback that a user requests. If `addon` is not set, the whole set is rolled back. */
export interface PinRequest extends Statement, Pick<Pin, "revision" | "objects"> {
  readonly addon?: string | undefined;
  /** Other names that the add-on has had. Pins under these names are removed. */
  readonly aliases?: readonly string[];
}

/** Pins one add-on, or the whole set, to a revision. Pinning the set ends all other pins. The revision is not checked here. */
export async function writePin(
  client: KubeClient,
  names: SetNames,
  { revision, addon, aliases = [], objects, reason, by, at, signal }: PinRequest,
): Promise<void> {
  const own = await readOwn(client, names.controlConfigMap, signal);
  const ended = removing(own, (entry) => [addon, ...aliases].some((name) => pinsOf(name)(entry)));
  const key = addon === undefined ? CONTROL_KEYS.setPin : addonKey("pin", addon);
  const replaced = parseControl(own).pins?.find((each) => [addon, ...aliases].includes(each.addon));
  const pin = { revision, addon, by, at, reason, objects: ifStorable(objects), unresumed: replaced?.unresumed };
  await request({ client, signal }, names, { ...ended, [key]: { ...pin, ...(aliases.length > 0 && { aliases }) } });
}

/** Ends the pin of one add-on, or all pins. */
export async function writeResume(
  client: KubeClient,
  names: SetNames,
  { addon, by, at, signal }: Statement & { readonly addon?: string | undefined },
): Promise<void> {
  const own = await readOwn(client, names.controlConfigMap, signal);
  const invalid = new Set(parseControl(own).invalid.map(({ key }) => key));
  const ended = removing(own, (entry) =>
    entry.kind === "rejected" && invalid.has(entry.key) ? isOfAddon(entry, addon) : pinsOf(addon)(entry),
  );
  await request({ client, signal }, names, { ...ended, [CONTROL_KEYS.resume]: { by, at } });
}

/** Records one of the {@link PackageRequests}. */
export function writePackageRequest(
  client: KubeClient,
  names: SetNames,
  {
    request: kind,
    signal,
    ...value
  }: Statement & {
    readonly request: keyof PackageRequests;
    readonly addon: string;
    readonly release?: string | undefined;
  },
): Promise<void> {
  // Encode the name for a retry: the add-on may be a folder, and a folder's name is not a valid ConfigMap key.
  const key = kind === "retry" ? addonKey(kind, value.addon) : `${kind}.${value.addon}.json`;
  return request({ client, signal }, names, { [key]: value });
}

/** Pauses writes to a target. Replaces any existing pause of the same target. */
export async function writePause(
  client: KubeClient,
  names: SetNames,
  { target, until, by, at, reason, objects, others, signal }: Statement & Omit<Pause, keyof Statement>,
): Promise<void> {
  const ended = removing(await readOwn(client, names.controlConfigMap, signal), pausesOf([target]));
  const pause = { ...namedTarget(target), until: new Date(until).toISOString(), by, at, reason, objects, others };
  await request({ client, signal }, names, { ...ended, [pauseKey(target)]: pause });
}

/** Ends the pauses of these targets, or all pauses. */
export async function removePauses(
  client: KubeClient,
  names: SetNames,
  { targets, signal }: { readonly targets: readonly PauseTarget[] | undefined; readonly signal: AbortSignal },
): Promise<void> {
  const ended = removing(await readOwn(client, names.controlConfigMap, signal), pausesOf(targets));
  if (Object.keys(ended).length > 0) await request({ client, signal }, names, ended);
}

/**
 * An automatic rollback. The digests `inputs` and `version` identify the add-on version that failed. `version` is undefined
 * if that version was never rendered.
 */
export interface AutomaticPin extends Pick<Statement, "at" | "reason">, Pick<Pin, "objects"> {
  readonly addon: string;
  readonly revision: number;
  readonly inputs: readonly Digest[];
  readonly version: Digest | undefined;
  /** See `Rejections.members`. */
  readonly members?: readonly string[] | undefined;
}

/**
 * The pin to store for an automatic rollback. Undefined if the add-on or the set is already pinned, or if a user has allowed
 * that version again.
 */
export function pinFor(
  { addon, revision, reason, at, objects, inputs }: AutomaticPin,
  { setPin, pins = [], rejected: all }: Control,
): (Pin & Pick<Rejections, "rejected">) | undefined {
  if (setPin !== undefined || pins.some((each) => each.addon === addon)) return undefined;
  const { resumed } = verdictsOf(all?.values());
  if (inputs.some((input) => resumed.includes(input))) return undefined;
  const rejected = withNewest(all?.get(addon)?.rejected ?? [], inputs);
  const unresumed = rejected.filter((each) => !resumed.includes(each));
  const covered = ifStorable(objects);
  const pin = { addon, revision, reason, at: Date.parse(at), by: AUTOMATIC, rejected, unresumed };
  return covered === undefined ? pin : { ...pin, objects: covered };
}

/** Pins an add-on and records its version as rejected. Resolves to false if {@link pinFor} returns no pin. */
export function writeAutomaticPin(term: Term, names: SetNames, rollback: AutomaticPin): Promise<boolean> {
  const { addon, at, inputs, version, members } = rollback;
  return compareAndSwap(term, names, (control) => {
    const pin = pinFor(rollback, control);
    if (pin === undefined) return undefined;
    const { versions = [], members: lists = [] } = control.rejected?.get(addon) ?? {};
    return {
      [addonKey("pin", addon)]: { ...pin, at },
      // Only the pin blocks the failed version. A user can then allow that version again just by removing the pin.
      ...updatingRejections(addon, control.rejected, {
        changed: {
          rejected: pin.rejected,
          versions: withNewest(versions, [version ?? []].flat()),
          members: withMembers(lists, ifStorable(members)),
        },
        blocked: pin.unresumed,
        allowed: inputs,
      }),
    };
  });
}

/**
 * Blocks all rejected versions of a pinned add-on, except the version that is being tried again. `retried` has that
 * version's digests, and is empty if there is none. The pin lists them from now on, so that they are blocked again if the
 * source changes.
 */
export function retargetPin(
  term: Term,
  names: SetNames,
  { pin, retried }: { readonly pin: Pin; readonly retried: readonly Digest[] },
): Promise<boolean> {
  const { addon = "" } = pin;
  return compareAndSwap(term, names, ({ pins = [], rejected: all }, own) => {
    const stored = storedAs(pin, pins);
    if (stored === undefined) return undefined;
    const unresumed = [...new Set([...(stored.unresumed ?? []), ...retried])];
    const rejected = [...new Set([...(all?.get(addon)?.rejected ?? []), ...unresumed])];
    // Another add-on may have the name under which a version was rejected. Its pin must not block that version again.
    const relisted = pins.flatMap((each) => {
      const listed = each === stored ? unresumed : each.unresumed?.filter((digest) => !retried.includes(digest));
      const entries = listed?.length === each.unresumed?.length ? [] : entriesOf(own, pinsOf(each.addon));
      return entries.map(([key, text]) => [key, { ...JSON.parse(text), unresumed: listed }]);
    });
    return {
      ...Object.fromEntries(relisted),
      ...updatingRejections(addon, all, { changed: { rejected }, blocked: unresumed, allowed: retried }),
    };
  });
}

/**
 * Ends an automatic rollback, unless a user has replaced its pin. The versions that the pin rejected stay blocked, except
 * for the one that is about to be applied. `tried` is that version's input digest.
 */
export function endAutomaticPin(
  term: Term,
  names: SetNames,
  { pin, at, tried }: { readonly pin: Pin; readonly at: string; readonly tried?: Digest | undefined },
): Promise<boolean> {
  const { addon = "" } = pin;
  return compareAndSwap(term, names, ({ pins, rejected: all }, own) => {
    const stored = storedAs(pin, pins);
    if (stored === undefined) return undefined;
    const { rejected: listed = [], unresumed = [] } = stored;
    const rejected = [...new Set([...listed, ...unresumed])].filter((each) => each !== tried);
    return {
      ...removing(own, pinsOf(addon)),
      ...updatingRejections(addon, all, { changed: { rejected }, blocked: unresumed }),
      [CONTROL_KEYS.resume]: { by: `${AUTOMATIC} after a new change`, at },
    };
  });
}

/** Records that a rejected version of an add-on has become healthy. `version` is the digest of its objects. */
export function writeRecovery(term: Term, names: SetNames, addon: string, version: Digest): Promise<boolean> {
  return compareAndSwap(term, names, ({ rejected: all }) => {
    const { rejected, recovered = [] } = all?.get(addon) ?? {};
    if (rejected === undefined || recovered.includes(version)) return undefined;
    return updatingRejections(addon, all, { changed: { rejected, recovered: withNewest(recovered, [version]) } });
  });
}

/** A change of the rejected versions. See {@link blocking} for `blocked` and `allowed`. */
interface RejectionsChange {
  /** The new fields of the add-on's own entry. */
  readonly changed: Rejections;
  readonly blocked?: readonly string[] | undefined;
  readonly allowed?: readonly string[];
}

function updatingRejections(
  addon: string,
  all: Control["rejected"],
  { changed, blocked = [], allowed = [] }: RejectionsChange,
): Entries {
  const own = [addon, { ...all?.get(addon), ...changed }] as const;
  const lists = [own, ...blocking(new Map([...(all ?? []), own]), blocked, allowed)];
  return Object.fromEntries(lists.map(([name, list]) => [addonKey("rejected", name), { addon: name, ...list }]));
}

/**
 * Returns `objects`, or undefined if the list is too long for the ConfigMap. A pin that is stored without the list covers
 * the objects in the pinned revision.
 */
function ifStorable(objects: readonly string[] | undefined): readonly string[] | undefined {
  return objects !== undefined && objects.length <= MAX_COVERED ? objects : undefined;
}

/** The stored form of `pin`; undefined if it has been removed or replaced. */
function storedAs(pin: Pin, pins: readonly Pin[] = []): Pin | undefined {
  return pins.find((each) => each.addon === pin.addon && isSamePin(each, pin));
}

function withNewest(list: readonly string[], newest: readonly string[]): readonly string[] {
  return [...list.filter((each) => !newest.includes(each)), ...newest].slice(-REMEMBERED);
}

/** Adds the objects of a rejected version, and drops the oldest lists once all have more than `MAX_COVERED` entries. */
function withMembers(lists: MemberLists, newest: readonly string[] | undefined): MemberLists {
  if (newest === undefined) return lists;
  const all = [...lists.filter((each) => each.join() !== newest.join()), newest];
  return all.filter((_, at) => all.slice(at).flat().length <= MAX_COVERED).slice(-REMEMBERED_VERSIONS);
}

function isOfAddon(entry: EntrySubject, addon: string | undefined): boolean {
  return addon === undefined || isAbout(entry, { kind: "addon", addon });
}

function pinsOf(addon: string | undefined): (entry: EntrySubject) => boolean {
  return (entry) => entry.kind === "pin" && isOfAddon(entry, addon);
}

function pausesOf(targets: readonly PauseTarget[] | undefined): (entry: EntrySubject) => boolean {
  return (entry) => entry.kind === "pause" && (targets?.some((target) => isAbout(entry, target)) ?? true);
}

function entriesOf(
  own: OwnConfigMap | undefined,
  isMeant: (entry: EntrySubject) => boolean,
): readonly (readonly [key: string, text: string])[] {
  return Object.entries(own?.data ?? {}).filter(([key, text]) => isMeant(subjectOf(key, text)));
}

function removing(own: OwnConfigMap | undefined, isMeant: (entry: EntrySubject) => boolean): Entries {
  return Object.fromEntries(entriesOf(own, isMeant).map(([key]) => [key, null]));
}

function encode(entries: Entries): Readonly<Record<string, string | null>> {
  return Object.fromEntries(Object.entries(entries).map(([key, value]) => [key, value && JSON.stringify(value)]));
}

async function request({ client, signal }: Term, names: SetNames, entries: Entries): Promise<void> {
  await writeOwn(client, names.controlConfigMap, { data: encode(entries), manager: `${names.manager}-cli`, signal });
}

/** Reads the control ConfigMap and writes the entries that `change` returns. Rejects with `Conflict` on a concurrent write. */
async function compareAndSwap(
  { client, signal }: Term,
  { controlConfigMap, manager }: SetNames,
  change: (control: Control, own: OwnConfigMap | undefined) => Entries | undefined,
): Promise<boolean> {
  const own = await readOwn(client, controlConfigMap, signal);
  const entries = change(parseControl(own), own);
  if (entries === undefined) return false;
  const resourceVersion = own?.resourceVersion;
  const write = { data: encode(entries), manager: `${manager}-rollback`, signal };
  await writeOwn(client, controlConfigMap, { ...write, ...(resourceVersion && { resourceVersion }) });
  return true;
}
