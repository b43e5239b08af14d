import { existsSync, mkdirSync, rmSync, writeFileSync } from "node:fs";
import { lstat, mkdtemp, readdir, rm } from "node:fs/promises";
import { tmpdir } from "node:os";
import { dirname, join, resolve } from "node:path";
import { KeelsonError, messageOf } from "../../base/errors/index.ts";
import type { Environment } from "../../kubernetes/client/index.ts";
import { SecretValues } from "../../kubernetes/secrets/index.ts";
import type { PackageFiles } from "../source/index.ts";
import { LIMITS, type Limits, type ProgramName, runProgram } from "./child-process.ts";
import type { ChildSlots } from "./child-slots.ts";
import type { RenderMemory } from "./render-memory.ts";

/** How Helm and kustomize are run. */
export interface RenderSettings {
  /** A path, or a name to look up in PATH. Default: the program's name. */
  readonly helm?: string | undefined;
  readonly kustomize?: string | undefined;
  /** Credentials for OCI registries, in the format of Docker's config.json. */
  readonly registryConfig?: string | undefined;
  /** CA certificates of OCI registries, in addition to the system's. */
  readonly registryCa?: string | undefined;
  /**
   * OCI charts are cached in the first of these folders that is writable. If none is writable, charts are pulled for each
   * render.
   */
  readonly stateDirs?: readonly string[];
  readonly memory?: RenderMemory;
  readonly environment: Environment;
  readonly limits?: Partial<Limits>;
}

interface WorkspaceSettings extends RenderSettings {
  /** Limits how many child processes run at once, across all workspaces that share this object. */
  readonly children?: ChildSlots;
}

const PREFIX = ".keelson-workspace-";
/** A render folder older than this was left behind by a killed process, because no render takes that long. */
const ABANDONED_MS = 10 * 60_000;
const REMOVAL_ATTEMPTS = 100;
const INHERITED = /^(?:PATH|SSL_CERT_(?:FILE|DIR)|(?:HTTPS?|NO)_PROXY)$/i;

/** A private temporary folder for one render. Also runs Helm and kustomize in that folder. */
export class Workspace {
  readonly root: string;
  readonly settings: WorkspaceSettings;
  readonly limits: Limits;
  readonly signal: AbortSignal;
  /** Values that must not appear in this render's error message. */
  readonly secrets: SecretValues = new SecretValues();

  constructor(root: string, settings: WorkspaceSettings, signal: AbortSignal) {
    this.root = root;
    this.settings = settings;
    this.limits = { ...LIMITS, ...settings.limits };
    this.signal = signal;
  }

  /**
   * Writes a file and returns its relative path. The `./` prefix keeps Helm from treating the path as a flag or as
   * `REPOSITORY/CHART`.
   */
  async write(path: string, content: string | Uint8Array): Promise<string> {
    // The thread pool would cost several times the CPU of such a small write.
    mkdirSync(dirname(join(this.root, path)), { recursive: true });
    writeFileSync(join(this.root, path), content, { mode: 0o600 });
    return `./${path}`;
  }

  /** Copies a package's files to `package/` in the workspace. All copies are regular files, never symbolic links. */
  async copy(files: PackageFiles): Promise<void> {
    for (const [path, file] of files) await this.write(`package/${path}`, file.read());
  }

  /**
   * Runs a program with HOME set to the workspace, so that it finds none of the user's plugins, repositories or kubeconfig.
   */
  run(name: ProgramName, args: readonly string[]): Promise<string> {
    const { root, settings, limits } = this;
    const inherited = Object.entries(settings.environment).filter(([key]) => INHERITED.test(key));
    const env = { ...Object.fromEntries(inherited), HOME: root, TMPDIR: root };
    const run = (): Promise<string> =>
      runProgram(
        { name, command: commandOf(settings, name), args, cwd: root, env, limits, inUse: settings.children?.inUse },
        this.signal,
      );
    return settings.children?.run(run, this.signal) ?? run();
  }
}

/** The path or name with which to start a program. A relative path is resolved against Keelson's working directory. */
export function commandOf(settings: RenderSettings, name: ProgramName): string {
  const command = settings[name] ?? name;
  return command.includes("/") ? resolve(command) : command;
}

/** Calls `work` with a new folder of mode 0700, and removes the folder afterwards. */
export async function withWorkspace<T>(
  settings: WorkspaceSettings,
  signal: AbortSignal,
  work: (workspace: Workspace) => Promise<T>,
): Promise<T> {
  const parent = resolve(settings.environment.TMPDIR || tmpdir());
  const root = await mkdtemp(join(parent, PREFIX)).catch((error: unknown) => {
    throw new KeelsonError(
      "Unreadable",
      `rendering needs a writable temporary folder: set TMPDIR (${messageOf(error)})`,
    );
  });
  const onExit = (): void => removeNow(root);
  process.once("exit", onExit);
  try {
    return await work(new Workspace(root, settings, signal));
  } finally {
    // Keep the listener until the folder is gone, because the process may exit during the removal.
    await rm(root, { recursive: true, force: true }).catch(onExit);
    process.off("exit", onExit);
    await removeAbandoned(parent);
  }
}

/** Removes a folder and blocks until it is gone. */
function removeNow(folder: string): void {
  // Check the result: an asynchronous removal may still be running, and `force` hides an error about a vanished file.
  for (let attempt = 0; attempt < REMOVAL_ATTEMPTS && existsSync(folder); attempt += 1)
    rmSync(folder, { recursive: true, force: true });
}

async function removeAbandoned(parent: string): Promise<void> {
  const names = (await readdir(parent).catch(() => [])).filter((name) => name.startsWith(PREFIX));
  await Promise.allSettled(
    names.map(async (name) => {
      const { uid, mtimeMs } = await lstat(join(parent, name));
      if (uid === process.getuid?.() && Date.now() - mtimeMs > ABANDONED_MS)
        await rm(join(parent, name), { recursive: true });
    }),
  );
}
