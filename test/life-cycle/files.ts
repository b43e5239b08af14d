// Abstract files of add-ons, and the stand-ins for the reader and the merge of overrides.
//
// A manifest is a short text: a value, then traits after commas, then a generated value after a "#". The key gives its kind.
// Outside scenarios, the search for mentions is perfect.
import * as core from "../../src/addons/decide/index.ts";

export type Objects = Record<string, string>;

export interface AddonFiles {
  isChart: boolean;
  objects: Objects;
  /** "disabled" removes the object, and "broken" cannot be merged. */
  overrides: Objects;
  /** If set, the add-on has an error, which hides these objects. */
  unreadable?: string[] | undefined;
  // The rest applies only to a chart.
  after?: string | undefined;
  mode?: core.Settings["mode"] | undefined;
  /** Default: one pre and one post hook. */
  hooks?: "none" | "delete" | undefined;
  isPruneAllowed?: true;
  skipsHooks?: boolean | undefined;
  /** Its Secrets keep their live values. */
  looksUp?: boolean | undefined;
  /** An object that it renders only if the cluster serves the API "new". */
  forNewApi?: string | undefined;
  /** A value that it reads from the cluster. It is an input, but no part of the files. */
  value?: string | undefined;
  /** Its templates compute the names of its objects, so its text mentions none. */
  isTemplated?: boolean | undefined;
  /** It changes the files, and no render. */
  comment?: string;
}

export type Directory = Record<string, AddonFiles>;

const ROLES = { deploy: "workload", crd: "crd", pvc: "volume", cm: "other", secret: "other" } as const;

/** The folder of a chart's manifests. */
export const CHART = "chart";

export const isProtecting = (content: string): boolean => /,(keep|ensure)/.test(content);
export const kindOf = (key: string): keyof typeof ROLES => /^[a-z]+/.exec(key)![0] as keyof typeof ROLES;
export const declared = (content: string): string => content.split("#")[0]!;
export const generated = (content: string | undefined): string | undefined => content?.split("#")[1];
export const hasTrait = (content: string | undefined, trait: string): boolean =>
  content?.includes(`,${trait}`) === true;

export function textOf(objects: Objects): string {
  return Object.keys(objects)
    .sort()
    .map((key) => `${key}=${objects[key]}`)
    .join(" ");
}

export function inputOf(name: string, { objects, hooks, looksUp, forNewApi, value }: AddonFiles): string {
  return `${name}(${textOf(objects)} ${hooks ?? ""}${looksUp ? " lookup" : ""}${forNewApi ?? ""}${value ? ` value=${value}` : ""})`;
}

export function modeOf(files: AddonFiles): core.Settings["mode"] {
  return (files.isChart ? files.mode : undefined) ?? "Reconcile";
}

/** The keys that an add-on's files name. */
export function keysOf(files: AddonFiles): string[] {
  return [...Object.keys(files.objects), ...(files.isChart && files.forNewApi ? [files.forNewApi] : [])];
}

/** What an add-on's files ask for, without generated values. The checks use this, and not `merge`. */
export function declaredBy(files: AddonFiles, apis: string): Objects {
  if (modeOf(files) === "Unmanaged") return {};
  const objects = { ...files.objects };
  if (files.isChart && files.forNewApi && apis === "new") objects[files.forNewApi] = "1";
  for (const key in objects) {
    objects[key] = files.overrides[key] ?? objects[key]!;
    if (objects[key] === "disabled") delete objects[key];
    else if (modeOf(files) === "EnsureExists" && !hasTrait(objects[key], "ensure")) objects[key] += ",ensure";
  }
  return objects;
}

function memberOf(key: string, content: string, file: string): core.Member {
  return {
    digest: content,
    file,
    role: ROLES[kindOf(key)],
    isGenerated: content.includes("#"),
    isYielding: hasTrait(content, "crds") && file.startsWith(CHART),
    isEnsureExists: hasTrait(content, "ensure"),
    after: /,after=([a-z]+)/.exec(content)?.slice(1),
    error: content.startsWith("broken") ? "it cannot be merged" : undefined,
  };
}

export function manifestsOf(objects: Objects, folder: string): core.Manifests {
  const members = Object.entries(objects).map(
    ([key, text]) => [key, memberOf(key, text, `${folder}/${kindOf(key)}`)] as const,
  );
  return core.manifestsOf(members);
}

const readings = new WeakMap<Directory, core.Files>();

/** Reads a directory, which must not change afterwards. */
export function read(directory: Directory): core.Files {
  if (readings.has(directory)) return readings.get(directory)!;
  const names = Object.keys(directory).sort();
  // Every package gets the overrides of all of them.
  const overrides = names
    .filter((name) => directory[name]!.isChart)
    .flatMap((name) => Object.entries(directory[name]!.overrides).map(([key, text]) => `${name}/${key}=${text}`))
    .join(" ");
  const addons = new Map(names.map((name) => [name, readAddon(name, directory[name]!, overrides)]));
  const sources = names.map((name) => `${name}:${addons.get(name)!.source.digest}`);
  const content = [...sources, overrides || []].flat().join("; ");
  const declaresNothing = [...addons.values()].every(({ source }) => source.plain?.members.size === 0);
  const files = { digest: content.replace(/ value=\w+/g, ""), content, addons, declaresNothing };
  readings.set(directory, files);
  return files;
}

function readAddon(name: string, files: AddonFiles, overrides: string) {
  const { isChart, objects, unreadable, after, skipsHooks = false, isPruneAllowed: allowed = "" } = files;
  const readable = Object.entries(objects).filter(([key]) => !unreadable?.includes(key));
  const merged = Object.entries(declaredBy(files, "old"));
  const plain = Object.fromEntries(merged.filter(([key]) => !unreadable?.includes(key)));
  const own = isChart
    ? `${inputOf(name, files)} ${modeOf(files)} ${after ?? ""}${skipsHooks ? " skip" : ""}${allowed}${files.comment ?? ""}`
    : textOf(Object.fromEntries(merged));
  const source: core.Source = {
    digest: `${own}${unreadable ? ` !${unreadable}` : ""}`,
    input: isChart && !unreadable ? inputOf(name, files) : undefined,
    plain: isChart ? undefined : manifestsOf(plain, name),
    overrides: (isChart && overrides) || core.NO_OVERRIDES,
    error: unreadable && "it has a typo",
    mentions: new Set(isChart && !files.isTemplated ? keysOf(files) : unreadable),
    protects: new Set(
      (isChart ? readable : Object.entries(plain)).flatMap(([key, text]) => (isProtecting(text) ? key : [])),
    ),
  };
  // The settings of files with an error are wrong, as if its descriptor had been cut off.
  const isRead = isChart && !unreadable;
  const settings: core.Settings = {
    mode: isRead ? modeOf(files) : "Reconcile",
    skipsHooks: isRead && skipsHooks,
    rollsBack: true,
    isPruneAllowed: files.isPruneAllowed,
    after: isRead && after ? [after] : [],
    folder: name,
  };
  return { source, settings };
}

const merged = new WeakMap<core.Manifests, Map<string, core.Manifests>>();

export const merge: core.Situation["merge"] = ({ manifests }, overrides, { mode, folder }) => {
  if (overrides === core.NO_OVERRIDES && mode === "Reconcile") return manifests;
  const cache = merged.get(manifests) ?? new Map<string, core.Manifests>();
  const id = `${overrides} ${mode} ${folder}`;
  merged.set(manifests, cache);
  if (!cache.has(id)) {
    const patches: Objects = Object.fromEntries(overrides.split(" ").map((each) => each.split(/=(.*)/)));
    const used: Objects = {};
    const members = [...manifests.members].flatMap(([key, { digest, file }]) => {
      const patch = patches[`${folder}/${key}`];
      if (patch !== undefined) used[key] = patch;
      const content = patch ?? digest;
      const isMarked = mode !== "EnsureExists" || hasTrait(content, "ensure");
      return content === "disabled"
        ? []
        : [[key, memberOf(key, isMarked ? content : content.replace(/#|$/, ",ensure$&"), file)] as const];
    });
    cache.set(id, { ...core.manifestsOf(members), overridden: textOf(used) || undefined });
  }
  return cache.get(id)!;
};

/** The file of an override is the name of the add-on that has it. */
export const overridesOf: NonNullable<core.Situation["overridesOf"]> = (overrides) =>
  overrides.split(" ").map((each) => {
    const [file, target] = each.split(/[/=]/);
    return { file: file!, line: 1, isFor: (key) => key === target };
  });

/** The value of a manifest with the trait `first` stands for its Pod template. */
export const stagedOf: NonNullable<core.Situation["stagedOf"]> = (_, member, running) => {
  const templateOf = ({ digest }: core.Member): string => digest.split(",")[0]!;
  const stagedFrom = running === undefined ? core.UNKNOWN_TEMPLATE : (running.stagedFrom ?? templateOf(running));
  const isTried = member.isUnread !== true && hasTrait(member.digest, "first") && templateOf(member) !== stagedFrom;
  return isTried ? { ...member, digest: `${member.digest},staged`, stagedFrom } : undefined;
};
