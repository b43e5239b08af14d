import { execFile, spawnSync } from "node:child_process";
import { existsSync, mkdirSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname, join } from "node:path";

/** Whether all of these programs are on PATH. `make test-programs` installs them. */
export function hasPrograms(...names: readonly string[]): boolean {
  return names.every((name) => spawnSync("sh", ["-c", 'command -v "$0"', name]).status === 0);
}

/** Simulates a platform team's workstation: a temporary home directory in which the real flux, cosign and sops run. */
export class Workstation {
  readonly home: string = mkdtempSync(join(tmpdir(), "keelson-delivery-"));

  remove(): void {
    rmSync(this.home, { recursive: true, force: true });
  }

  /** Runs a program and returns its output. Rejects if it fails. */
  run(program: string, args: readonly string[], cwd: string = this.home, variables: object = {}): Promise<string> {
    const env = { PATH: process.env.PATH, HOME: this.home, COSIGN_PASSWORD: "", ...variables };
    return new Promise((resolve, reject) => {
      execFile(program, args, { cwd, env }, (error, stdout) => (error ? reject(error) : resolve(stdout)));
    });
  }

  /** Writes files into a new folder named `addons`, and returns its path. */
  directory(files: Readonly<Record<string, string | Uint8Array>>): string {
    const root = join(mkdtempSync(join(this.home, "checkout-")), "addons");
    mkdirSync(root);
    for (const [path, content] of Object.entries(files)) {
      mkdirSync(dirname(join(root, path)), { recursive: true });
      writeFileSync(join(root, path), content);
    }
    return root;
  }

  /** The file with the public key of a cosign key pair, which is created on first use. */
  async cosignKey(name: string): Promise<string> {
    const file = join(this.home, `${name}.pub`);
    if (!existsSync(file)) await this.run("cosign", ["generate-key-pair", "--output-key-prefix", name]);
    return file;
  }

  /** Signs an image without a transparency log. `how` is the program and its subcommand, such as `cosign2 sign`. */
  async sign(image: string, key: string, how: readonly string[] = ["cosign", "sign"]): Promise<void> {
    const [program = "", ...command] = how;
    await this.cosignKey(key);
    const offline = ["--tlog-upload=false", ...(program === "cosign" ? ["--use-signing-config=false"] : [])];
    await this.run(program, [...command, "--yes", "--key", `${key}.key`, ...offline, image]);
  }

  /** Pushes a directory with flux, and returns its digest. */
  async push(image: string, files: Readonly<Record<string, string>>, flags: readonly string[] = []): Promise<string> {
    const origin = ["--source=https://git.example.test/addons", "--revision=main@sha1:0123abc"];
    const args = ["push", "artifact", `oci://${image}`, `--path=${this.directory(files)}`, ...origin, "--output=json"];
    return JSON.parse(await this.run("flux", [...args, ...flags])).digest;
  }

  /** The file with an age identity, which is created on first use. */
  async ageKey(name = "age"): Promise<string> {
    const file = join(this.home, `${name}.txt`);
    if (!existsSync(file)) await this.run("age-keygen", ["-o", file]);
    return file;
  }

  /** Encrypts with sops. The file's name decides the format. */
  async encrypt(text: string, how: { name?: string; key?: string; only?: string } = {}): Promise<string> {
    const { name = "plain.yaml", key = "age", only = "" } = how;
    const recipient = (await this.run("age-keygen", ["-y", await this.ageKey(key)])).trim();
    const flags = only === "" ? [] : ["--encrypted-regex", only];
    return this.run("sops", ["encrypt", "--age", recipient, ...flags, join(this.directory({ [name]: text }), name)]);
  }
}
