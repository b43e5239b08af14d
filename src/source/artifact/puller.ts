import type { KeyObject } from "node:crypto";
import { dirname } from "node:path";
import { linkedController, throwIfAborted } from "../../async/index.ts";
import { isKeelsonError, type KeelsonError, messageOf } from "../../errors/index.ts";
import { fieldOf } from "../../object/index.ts";
import { openCache, saveCache } from "./cache.ts";
import { findSignature } from "./find-signature.ts";
import { unavailable } from "./http.ts";
import { describeArtifact } from "./manifest.ts";
import { isArtifactDigest } from "./reference.ts";
import { digestOfContent, Registry, type RegistryOptions } from "./registry.ts";
import { ScratchFile } from "./scratch-file.ts";
import { judge, loadKeys, type Signature } from "./signature.ts";
import { type Downloaded, type Unpacked, unpack } from "./unpack.ts";

export interface PullerOptions extends RegistryOptions {
  /** The paths of public key files. If the list is empty, signatures are not checked. */
  readonly keys: readonly string[];
  /** Candidate paths for the cache file, which keeps the artifact across restarts. The first writable path is used. */
  readonly caches: readonly string[];
  /** The folder in which the artifact is unpacked if none of the cache folders is writable. */
  readonly temporaryFolder: string;
}

/** Why the last attempt to pull the artifact failed. */
export interface PullFailure {
  readonly error: KeelsonError;
  /** The digest of the artifact, if it was rejected because of its signature or its content. */
  readonly rejected?: string | undefined;
}

/** The time limit for one call of {@link Puller.check}, including the download. */
export const CHECK_WITHIN_MS: number = 5 * 60_000;

/**
 * Pulls an artifact, and keeps the last good version. Each check resolves the tag, verifies the signature, then downloads
 * and unpacks the artifact.
 */
export class Puller {
  /** The last artifact that was verified and unpacked successfully. */
  current: Unpacked | undefined;
  failure: PullFailure | undefined;
  readonly #options: PullerOptions;
  readonly #registry: Registry;
  readonly #warn: (message: string) => void;
  /** Replaced artifacts. They stay open until {@link closeReplaced}, because a snapshot may still read their files. */
  readonly #replaced: Unpacked[] = [];
  /** The last artifact that had invalid content. It is remembered so that it is not downloaded again. */
  #invalid: { readonly digest: string; readonly error: KeelsonError } | undefined;

  constructor(options: PullerOptions, warn: (message: string) => void) {
    this.#options = options;
    this.#registry = new Registry(options, warn);
    this.#warn = warn;
  }

  /** Updates {@link current} and {@link failure}. Calls must not overlap. Rejects only with `Aborted`. */
  async check(signal: AbortSignal): Promise<void> {
    const { reference, clock } = this.#options;
    const { controller, unlink } = linkedController(signal);
    const late = unavailable(`the download takes more than ${CHECK_WITHIN_MS / 60_000} minutes`);
    const cancel = clock.after(CHECK_WITHIN_MS, () => controller.abort(late));
    let digest: string | undefined;
    try {
      const keys = loadKeys(this.#options.keys);
      if (this.current && !isTrusted(this.current.signature, this.current.artifact.digest, keys))
        this.#replace(undefined);
      this.current ??= await this.#fromCache(keys, controller.signal);
      const isKnown = (each: string): boolean => [this.current?.artifact.digest, this.#invalid?.digest].includes(each);
      const resolved = await this.#registry.resolve(reference.version, isKnown, controller.signal);
      digest = resolved.digest;
      if (digest === this.#invalid?.digest) throw this.#invalid.error;
      if (resolved.manifest !== undefined) this.#replace(await this.#pull(resolved.manifest, keys, controller.signal));
      this.failure = undefined;
    } catch (thrown) {
      throwIfAborted(signal);
      const error = controller.signal.aborted ? late : classify(thrown);
      if (error.code === "InvalidArtifact" && digest !== undefined) this.#invalid = { digest, error };
      const isRejected = isKeelsonError(error, "InvalidArtifact", "InvalidSignature");
      this.failure = { error, rejected: isRejected ? digest : undefined };
    } finally {
      cancel();
      unlink();
      this.#registry.close();
    }
  }

  /** Frees the disk space of all artifacts but the current one. */
  closeReplaced(): void {
    for (const each of this.#replaced.splice(0)) each.close();
  }

  #replace(next: Unpacked | undefined): void {
    if (this.current !== undefined) this.#replaced.push(this.current);
    this.current = next;
  }

  async #pull(manifest: Buffer, keys: readonly KeyObject[], signal: AbortSignal): Promise<Unpacked> {
    const [registry, digest] = [this.#registry, digestOfContent(manifest)];
    const signature = keys.length === 0 ? undefined : await findSignature(registry, { digest, keys }, signal);
    const { layers } = describeArtifact(manifest, digest);
    const file = ScratchFile.anonymous(this.#folders);
    try {
      for (const layer of layers) await registry.download(layer, (chunk) => file.append(chunk), signal);
      const downloaded = { manifest, signature, file, offset: 0 };
      const unpacked = await unpack(downloaded, this.#folders, signal);
      this.#save(downloaded);
      return unpacked;
    } finally {
      file.close();
    }
  }

  async #fromCache(keys: readonly KeyObject[], signal: AbortSignal): Promise<Unpacked | undefined> {
    const { caches, reference } = this.#options;
    for (const path of caches) {
      const cached = openCache(path, reference.text);
      if (cached === undefined) continue;
      try {
        const digest = digestOfContent(cached.manifest);
        const isWanted = !isArtifactDigest(reference.version) || reference.version === digest;
        if (isWanted && isTrusted(cached.signature, digest, keys)) return await unpack(cached, this.#folders, signal);
      } catch {
        // Ignore a damaged cache. The artifact is downloaded again.
        throwIfAborted(signal);
      } finally {
        cached.file.close();
      }
    }
    return undefined;
  }

  #save(downloaded: Downloaded): void {
    const { caches, reference } = this.#options;
    if (caches.length === 0) return;
    try {
      const path = caches.find((each) => dirname(each) === dirname(downloaded.file.path));
      if (path === undefined) this.#warn("the artifact is not cached, because no state directory is writable");
      else saveCache(path, reference.text, downloaded);
    } catch (error) {
      this.#warn(`the artifact is not cached: ${messageOf(error)}`);
    }
  }

  get #folders(): readonly string[] {
    return [...this.#options.caches.map((path) => dirname(path)), this.#options.temporaryFolder];
  }
}

function isTrusted(signature: Signature | undefined, digest: string, keys: readonly KeyObject[]): boolean {
  return keys.length === 0 || (signature !== undefined && judge(signature, digest, keys) === "valid");
}

/** Converts a socket or TLS error to `RegistryUnavailable`. Errors that are already classified pass through. */
function classify(error: unknown): KeelsonError {
  if (isKeelsonError(error, "RegistryUnavailable", "InvalidArtifact", "InvalidSignature", "Unreadable")) return error;
  const code = String(fieldOf(error, "code"));
  if (code === "ECONNRESET")
    return unavailable("the connection to the registry broke before the response was complete");
  const advice = /^UNABLE_TO_|SELF_SIGNED/.test(code) ? ": pass its CA certificate with --registry-ca" : "";
  return unavailable(`the registry cannot be reached (${messageOf(error) || code})${advice}`);
}
