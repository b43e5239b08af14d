// Finds the faults of a source that could make objects look removed. Pure.
import { type DesiredSet, describeUnreadable } from "../../../engine/index.ts";
import { addonOf, type ManifestSnapshot, refOfManifest } from "../../../manifest/index.ts";
import { parseRefKey } from "../../../object/index.ts";
import { DESCRIPTOR_FILE, describedFolders, isInFolder } from "../../../source/index.ts";
import type { AddonSnapshot } from "../candidates/pipeline.ts";
import { type Addon, activeOf, type State } from "../core/index.ts";
import { addonAt, isAddonFile } from "../state/addon.ts";

/** The faults of one reading of a source. */
export interface Faults {
  /** By add-on, the first fault that may hide some of its objects. A package has one only if its folder is missing. */
  readonly errors: ReadonlyMap<string, string>;
  /** By add-on, the objects that its invalid or skipped documents name, as `KIND NAME`. */
  readonly mentions: ReadonlyMap<string, ReadonlySet<string>>;
  /** See `State.suspects`. */
  readonly suspects: readonly string[];
  /** See `State.mounts`. */
  readonly mounts: readonly string[];
}

/** A chart archive or a kustomization in a sub-folder. */
const RENDERED = /\/(?:[^/]+\.tgz|kustomization\.ya?ml|Kustomization)$/;

/**
 * An invalid file or document is always an error of its add-on. An empty file, a mistyped label and a lost mount are one only
 * while they hide an object that the state has.
 */
export function faultsOf(source: AddonSnapshot, offered: DesiredSet, state: State): Faults {
  const { snapshot, packages, rules, addons } = source;
  const [errors, mentions, suspects] = [new Map<string, string>(), new Map<string, Set<string>>(), new Set<string>()];
  const isPackage = new Set(packages.map(({ name }) => name));
  const blame = (addon: string, error: string): void => {
    if (!isPackage.has(addon) && !errors.has(addon)) errors.set(addon, error);
  };
  const mention = (addon: string, { kind, name }: { kind: string | undefined; name: string }): void => {
    mentions.set(addon, (mentions.get(addon) ?? new Set<string>()).add(`${kind} ${name}`));
  };
  const hides = (addon: string, isMeant: (key: string, file: string) => boolean): boolean =>
    [...membersOf(state.addons.get(addon))].some(([key, { file }]) => !offered.objects.has(key) && isMeant(key, file));

  for (const problem of snapshot.problems) {
    const { file, named, identity } = problem;
    const addon = problem.addon ?? (isAddonFile(file) ? addonAt(file, packages) : undefined);
    if (rules.problems.includes(problem) || (addon === undefined && (!problem.holds || snapshot.failure))) continue;
    if (addon === undefined) suspects.add(describeUnreadable(file));
    else blame(state.addons.has(`${addon}/`) ? `${addon}/` : addon, describeUnreadable(file));
    const document = identity ?? named;
    if (addon !== undefined && document !== undefined) mention(addon, document);
  }
  for (const file of snapshot.blank) {
    const [addon, fault] = [
      addonAt(file, packages),
      `${file} exists but declares nothing: remove the file if that is intended`,
    ];
    if (hides(addon, (_, own) => own === file)) blame(addon, fault);
    if (!isPackage.has(addon)) suspects.add(fault);
  }
  for (const { manifest, hint } of addons.omitted) {
    const [addon, { kind, name }] = [addonOf(manifest), refOfManifest(manifest)];
    const isMeant = (key: string): boolean => parseRefKey(key).kind === kind && parseRefKey(key).name === name;
    if (hint !== undefined && hides(addon, isMeant)) blame(addon, `${manifest.origin.file}: ${hint}`);
  }
  for (const fault of straysIn(snapshot)) suspects.add(fault);

  const mounts = new Set([...snapshot.mounts].filter((folder) => folder !== ""));
  for (const folder of (state.mounts ?? []).filter((each) => !mounts.has(each)))
    for (const addon of state.addons.keys()) {
      if (!hides(addon, (_, file) => isInFolder(file, folder))) continue;
      mounts.add(folder);
      blame(addon, `the folder ${folder} is no longer mounted, or its volume is empty: restore it`);
    }
  return { errors, mentions, suspects: [...suspects], mounts: [...mounts].sort() };
}

function membersOf(addon: Addon | undefined): Iterable<readonly [string, { readonly file: string }]> {
  return addon?.source === undefined ? [] : (addon.source.plain ?? activeOf(addon).manifests).members;
}

/** A chart archive or kustomization without a descriptor may be a missing package whose folder was renamed. */
function straysIn(snapshot: ManifestSnapshot): readonly string[] {
  const files = snapshot.ignored.flatMap(({ file }) => (RENDERED.test(file) ? file : []));
  const folders = files.length === 0 ? [] : describedFolders(snapshot);
  return files
    .filter((file) => !folders.some((folder) => isInFolder(file, folder)))
    .map(
      (file) =>
        `${file} may belong to a package whose ${DESCRIPTOR_FILE} is missing: restore ${DESCRIPTOR_FILE}, or remove the file`,
    );
}
