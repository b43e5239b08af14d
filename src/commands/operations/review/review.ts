// `keelson plan --base`: compares a checkout with a Git revision, for each environment, without a cluster or a key.
import { existsSync, realpathSync, statSync } from "node:fs";
import { join, posix, relative, resolve } from "node:path";
import { describeAbsence, environmentError } from "../../../addons/index.ts";
import {
  deliveredFiles,
  ENVIRONMENTS_FOLDER,
  type EncryptedValue,
  isRemotePath,
  isSharedPath,
  isTree,
  type LocalCommit,
  type nodeFileSystem,
  readLocalCommit,
  workingTreeOf,
} from "../../../addons/source/index.ts";
import { linkedController, withoutTimeouts } from "../../../base/async/index.ts";
import { KeelsonError } from "../../../base/errors/index.ts";
import { MAX_FILE_BYTES, type ManifestSnapshot } from "../../../kubernetes/manifest/index.ts";
import { decodeFile, fieldOf, parseJson, stringifyJson } from "../../../kubernetes/object/index.ts";
import type { Settings } from "../../settings/index.ts";
import {
  clientOfServer,
  isSingleFile,
  type OperationIo,
  renderSettings,
  sourceOfFiles,
  startServer,
} from "../../setup/index.ts";
import { type PassOptions, passOptions } from "../apply/open-loop.ts";
import { Comparisons } from "./compare.ts";
import { Descriptions } from "./descriptions.ts";
import { decryptedFiles } from "./encrypted.ts";
import { filesWithLoss, withoutNewText } from "./lost-ciphertexts.ts";
import { outcomeOfAddon } from "./one-addon.ts";
import { NO_CHANGE, type Outcome } from "./outcome.ts";
import { withRememberedReads } from "./quick-client.ts";
import type { ReviewedChange, ReviewReport } from "./report.ts";
import { SharedRenders } from "./shared-renders.ts";
import { type Revision, type Sides, sideOf } from "./side.ts";

const UNKNOWN: readonly string[] = [
  "drift, pins, pauses and objects of other tools",
  "the fields that the cluster fills in",
  "the cluster's webhooks and policies",
  "finalizers, for which a cluster may ask before it deletes or recreates a custom resource",
];

/** Ends a template that runs forever, but no render on a busy machine. */
const RENDER_WITHIN_MS = 9 * 60_000;

type FileSystem = typeof nodeFileSystem;

/** One environment. `sides` is undefined if the checkout has removed it. */
interface Case {
  readonly name: string | undefined;
  readonly sides: Sides | undefined;
}

/**
 * Plans what a cluster that runs the revision `base` would do with the checkout. Reads no kubeconfig and no file that
 * Git would not deliver, runs no sops, and writes nothing to the checkout.
 *
 * @throws KeelsonError Unreadable if the directory or the revision cannot be read
 */
export async function review(
  settings: Settings,
  { base: revision, addon }: { readonly base: string; readonly addon?: string | undefined },
  io: OperationIo,
): Promise<ReviewReport> {
  const { addonPath: path } = settings;
  if (isRemotePath(path) || isSingleFile(settings))
    throw new KeelsonError(
      "InvalidFlag",
      `DIR="${path}": --base needs the whole add-on directory, in a Git working tree`,
      { object: "DIR" },
    );
  if (!existsSync(path)) throw new KeelsonError("Unreadable", `${path} does not exist: correct DIR`, { object: path });
  const commit = await readLocalCommit({ path, revision, environment: io.environment }, io.signal);
  try {
    const root = realpathSync(path);
    const boundary = workingTreeOf(path) ?? root;
    const delivered = await deliveredFiles(boundary, io);
    if (!delivered.has(root))
      throw new KeelsonError("Unreadable", `${path} is empty, or Git ignores all its files: correct DIR`, {
        object: path,
      });
    if (delivered.isSparse(root)) {
      const remedy = `git sparse-checkout add ${relative(boundary, root)}`;
      const message = `${path}: this sparse checkout lacks some of its files, which would look deleted: run ${root === boundary ? "git sparse-checkout disable" : remedy}`;
      throw new KeelsonError("Unreadable", message, { object: path });
    }
    const nested = delivered.repositories.map((each) => relative(root, each)).filter((each) => !isSharedPath(each));
    const { fileSystem } = delivered;
    // A pull request can also change a directory of overrides that is in the clone. Any other is the user's own.
    const overridesIn = (folder: string): FileSystem | undefined =>
      delivered.has(resolve(folder)) || (existsSync(folder) && delivered.has(realpathSync(folder)))
        ? delivered.fileSystem
        : undefined;
    const reading = { ...io, overridesIn };
    const isIgnored = (file: string): boolean => {
      const full = join(root, file);
      return workingTreeOf(full) === boundary && !delivered.has(realpathSync(full)) && statSync(full).isFile();
    };
    const head = { ...(await loadRevision(settings, { root: path, boundary, fileSystem }, reading)), isIgnored };
    const absence = describeAbsence(head.files);
    if (absence !== undefined) throw new KeelsonError("Unreadable", absence, { object: path });
    const base = commit.files && (await loadRevision(settings, commit.files, reading));
    const cases = await casesOf({ base, head }, settings);
    const decrypted = base === undefined ? [] : decryptedFiles(base, head);
    const { outcomes, kubeVersion, rendered } = await compareAll(cases, {
      decrypted,
      lossy: base === undefined ? [] : filesWithLoss(base, head),
      settings,
      io,
      nothing: withoutFiles(head).files,
    });
    const shown =
      addon === undefined || decrypted.length > 0
        ? outcomes
        : outcomeOfAddon(outcomes, { addon, path, sides: cases.map(({ sides }) => sides) });
    return {
      version: 1,
      base: { revision, commit: commit.commit, ...(base === undefined && { isEmpty: true }) },
      path,
      kubeVersion,
      rendered,
      unknown: [...UNKNOWN, ...(settings.overrides.length > 0 ? ["changes in the directories of --overrides"] : [])],
      changes: grouped(cases, shown).map((each) => withSubmodules(each, commit.submodules, nested)),
    };
  } finally {
    commit.close();
  }
}

/** The Git source rejects a commit with a submodule in the directory. So one in the base is an error that the checkout fixes. */
function withSubmodules(change: ReviewedChange, ofBase: readonly string[], ofHead: readonly string[]): ReviewedChange {
  const message =
    "it is a Git submodule or a nested repository, so the Git source rejects the whole commit: commit its files instead";
  const removed = ofBase
    .filter((folder) => !ofHead.includes(folder))
    .map((folder) => ({
      cause: "base" as const,
      message: `${folder} was a Git submodule, whose files the base lacks`,
    }));
  return {
    ...change,
    problems: [...change.problems, ...ofHead.map((file) => ({ file, line: 0, message }))],
    notCompared: [...change.notCompared, ...removed],
  };
}

/** Reads the files once, with all environments. */
async function loadRevision(
  settings: Settings,
  files: Omit<NonNullable<LocalCommit["files"]>, "boundary"> & { readonly boundary: string | undefined },
  io: OperationIo & { readonly overridesIn: (folder: string) => FileSystem | undefined },
): Promise<Revision> {
  const encrypted = new Map<string, readonly EncryptedValue[]>();
  const onCiphertext = (file: string, values: readonly EncryptedValue[]): void =>
    void encrypted.set(file, [...(encrypted.get(file) ?? []), ...values]);
  const source = sourceOfFiles({ ...settings, settleMs: 0, pruneSettleMs: 0 }, files, { ...io, onCiphertext });
  const { root, fileSystem } = files;
  const text = (path: string): string =>
    orEmpty(() => decodeFile(fileSystem.read(resolve(root, path), MAX_FILE_BYTES).bytes), "");
  const list = (folder: string): ReturnType<FileSystem["list"]> =>
    orEmpty(() => fileSystem.list(resolve(root, folder)), []);
  const below = (folder: string): readonly string[] =>
    list(folder).flatMap(({ name, kind }) =>
      name === ".git" ? [] : kind === "directory" ? below(posix.join(folder, name)) : posix.join(folder, name),
    );
  source.select?.(list(ENVIRONMENTS_FOLDER).map(({ name }) => name));
  const snapshot = await source.load(io.signal);
  // A package may read files outside the directory.
  const ofPackages = (): readonly string[] =>
    [...(snapshot.nested ?? [])].flatMap(([folder, file]) =>
      isTree(file) ? [...file.members.keys()].map((path) => posix.join(folder, path)) : [],
    );
  return { files: snapshot, encrypted, reader: { text, paths: () => [...new Set([...below(""), ...ofPackages()])] } };
}

function orEmpty<T>(read: () => T, empty: T): T {
  try {
    return read();
  } catch {
    // The scan reports a file or folder that exists and cannot be read.
    return empty;
  }
}

function withoutFiles({ files }: Revision): Revision {
  const { environments: _, overrides: __, ...rest } = files;
  const empty = { objects: [], problems: [], warnings: [], ignored: [], blank: new Set<string>(), nested: new Map() };
  return { files: { ...rest, ...empty, files: 0 }, encrypted: new Map() };
}

/** A new environment is a new cluster, unless the base has no environments: then its clusters are about to choose one. */
async function casesOf(
  { base, head }: { readonly base: Revision | undefined; readonly head: Revision },
  { environment: given }: Settings,
): Promise<readonly Case[]> {
  const error = given && environmentError(head.files, given);
  if (error) throw new KeelsonError("Refused", error, { object: "--environment" });
  const before = base?.files.environments?.available ?? [];
  const after = head.files.environments?.available ?? [];
  const selections = given ? [given] : after.length === 0 ? [[]] : after.map((name) => [name]);
  const cases: Case[] = [];
  for (const selected of selections) {
    const known = selected.filter((name) => before.includes(name));
    const isNew = base === undefined || (before.length > 0 && selected.length > 0 && known.length === 0);
    const sides = { base: await sideOf(isNew ? withoutFiles(head) : base, known), head: await sideOf(head, selected) };
    cases.push({ name: selected.join(",") || undefined, sides });
  }
  const removed = given ? [] : before.filter((name) => !after.includes(name));
  return [...cases, ...removed.map((name) => ({ name, sides: undefined }))];
}

async function compareAll(
  cases: readonly Case[],
  {
    settings,
    io,
    nothing,
    decrypted,
    lossy,
  }: {
    readonly settings: Settings;
    readonly io: OperationIo;
    readonly nothing: ManifestSnapshot;
    readonly decrypted: Outcome["problems"];
    /** The files that have lost a ciphertext. */
    readonly lossy: readonly string[];
  },
): Promise<{ readonly outcomes: readonly Outcome[] } & Pick<ReviewReport, "kubeVersion" | "rendered">> {
  const { kubeVersion: version, kubectl } = settings;
  const empty = await startServer({ controllers: false, version });
  const client = withRememberedReads(clientOfServer(empty));
  const { controller, unlink } = linkedController(io.signal);
  const signal = withoutTimeouts(controller.signal);
  try {
    const { body } = await client.raw("GET", "/version", { signal });
    const kubeVersion = String(fieldOf(parseJson(body), "gitVersion"));
    const descriptions = new Descriptions();
    const memory = { crds: new Map(), mapDocument: (document: unknown) => descriptions.shortened(document) };
    const render = {
      ...renderSettings(settings, io),
      memory,
      limits: { timeMs: RENDER_WITHIN_MS },
    };
    const renders = new SharedRenders(render, { client, kubeVersion, signal });
    const options = { ...simulatedOptions(settings, io), render };
    const comparisons = new Comparisons(
      {
        options,
        renders,
        kubeVersion,
        apiVersions: settings.apiVersions,
        namespace: kubectl.namespace,
        nothing,
        signal,
      },
      settings,
    );
    const message = "the environment was removed, so a cluster that uses it applies no further change";
    const removed: Outcome = { ...NO_CHANGE, notCompared: [{ cause: "environment", message }] };
    const compared = async (sides: Sides): Promise<Outcome> =>
      withoutNewText(await comparisons.compare(sides), sides, lossy);
    // Any other message about a decrypted file could quote its values.
    const outcomes =
      decrypted.length > 0
        ? cases.map(() => ({ ...NO_CHANGE, problems: decrypted }))
        : await Promise.all(cases.map(({ sides }) => (sides ? compared(sides) : removed)));
    return { outcomes: descriptions.restored(outcomes), kubeVersion, rendered: [...renders.charts].sort() };
  } finally {
    controller.abort();
    unlink();
    client.close();
    await empty.close();
  }
}

/** The user's prune settings, for a cluster that has no other writer and files that do not change. */
function simulatedOptions(settings: Settings, io: OperationIo): PassOptions {
  const options = passOptions({ ...settings, leaderElect: "always", pruneSettleMs: 0 }, io);
  return { ...options, isForced: true, isForApply: true, assumesReady: true };
}

/** Joins the environments whose plans differ at most in the folder of an override. */
function grouped(cases: readonly Case[], outcomes: readonly Outcome[]): readonly ReviewedChange[] {
  const byText = new Map<string, ReviewedChange>();
  for (const [at, outcome] of outcomes.entries()) {
    const steps = outcome.steps.map(({ reason, ...step }) => ({
      ...step,
      reason: reason.replace(/_environments\/\S+/g, ""),
    }));
    const text = stringifyJson({ ...outcome, steps });
    const known = byText.get(text) ?? { environments: [], ...outcome };
    byText.set(text, { ...known, environments: [...known.environments, ...[cases[at]?.name ?? []].flat()] });
  }
  return [...byText.values()];
}
