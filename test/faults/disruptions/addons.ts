import { mkdirSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ControlPlane } from "../../control-plane/index.ts";
import { type Admin, configMap, configMapPath, file, fresh } from "../fixture/index.ts";
import type { Declared } from "./disruption.ts";
import { type Program, type ProgramOptions, startProgram } from "./program.ts";

/**
 * Starts the add-on controller on a directory of ten files. The reconcile interval defaults to an hour, so that no periodic
 * reconcile reverts drift during a test.
 */
export async function startAddons(
  plane: ControlPlane,
  admin: Admin,
  env: ProgramOptions["env"] = { TEST_ADDON_CHECK_INTERVAL_SEC: "3600" },
): Promise<Program> {
  const set = fresh("disrupted");
  const program = await startProgram(plane, {
    name: "the add-ons",
    set,
    env,
    declare: (directory) => declareTen(admin, directory, set),
  });
  return Object.assign(program, { confirmPrunes: () => program.keelson.outputOf("prune", "--yes") });
}

/** Creates a namespace, and writes ten files into `directory` that each declare a ConfigMap in that namespace. */
export async function declareTen(admin: Admin, directory: string, namespace: string): Promise<DeclaredFiles> {
  await admin.create("/api/v1/namespaces", { apiVersion: "v1", kind: "Namespace", metadata: { name: namespace } });
  const declared = new DeclaredFiles(admin, directory, { prefix: "declared", namespace });
  declared.add(10);
  return declared;
}

interface Place {
  /** The prefix of all names. */
  readonly prefix: string;
  readonly namespace: string;
}

/** A group of ConfigMaps that are declared in a directory, one per file. */
export class DeclaredFiles implements Declared {
  readonly #admin: Admin;
  readonly #place: Place;
  readonly #directory: string;
  /** The declared names and their values. */
  readonly #declared: Map<string, string> = new Map();
  /** Names that were removed from the directory. */
  readonly #left: Set<string> = new Set();
  #count = 0;

  constructor(admin: Admin, directory: string, place: Place) {
    this.#admin = admin;
    this.#directory = directory;
    this.#place = place;
    mkdirSync(directory, { recursive: true });
  }

  /** The currently declared names. */
  get names(): readonly string[] {
    return [...this.#declared.keys()];
  }

  /** Declares `count` more ConfigMaps. */
  add(count = 1): void {
    for (let added = 0; added < count; added += 1) {
      this.#count += 1;
      this.#write(`${this.#place.prefix}-${this.#count}`);
    }
  }

  /** Adds one ConfigMap, removes the oldest, and changes the next one's value. */
  async change(): Promise<void> {
    const [oldest, next] = this.#declared.keys();
    this.add();
    if (next !== undefined) this.#write(next);
    if (oldest === undefined) return;
    rmSync(join(this.#directory, `${oldest}.yaml`));
    this.#declared.delete(oldest);
    this.#left.add(oldest);
  }

  async disturb(): Promise<void> {
    const [, , changed, deleted] = this.#declared.keys();
    if (changed !== undefined && (await this.#admin.get(this.#path(changed))) !== undefined) {
      await this.#admin.patch(this.#path(changed), { data: { a: "drift" } });
    }
    if (deleted !== undefined) await this.#admin.delete(this.#path(deleted));
  }

  async differences(): Promise<readonly string[]> {
    const live = new Map(
      (await this.#admin.list(this.#path("").slice(0, -1))).map(({ metadata, data }) => [
        metadata.name,
        String(data?.a),
      ]),
    );
    const wrong = [...this.#declared].filter(([name, value]) => live.get(name) !== value);
    const left = [...this.#left].filter((name) => live.has(name));
    return [
      ...wrong.map(([name, value]) => `${name} is ${live.get(name) ?? "missing"} instead of ${value}`),
      ...left.map((name) => `${name} still exists`),
    ];
  }

  #path(name: string): string {
    return configMapPath(name, this.#place.namespace);
  }

  #write(name: string): void {
    const value = `${this.#declared.get(name) ?? ""}+`;
    this.#declared.set(name, value);
    writeFileSync(join(this.#directory, `${name}.yaml`), file(configMap(name, value, this.#place.namespace)));
  }
}
