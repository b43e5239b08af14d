import * as v from "valibot";
import { isKeelsonError } from "../errors/index.ts";
import { type Digest, digestOfJson } from "../object/index.ts";
import { packText, unpackText } from "./pack.ts";
import { overridesName, ownLabels, packedValueOf, SECRETS } from "./revision-secrets.ts";
import { SecretStore, type SecretStoreOptions } from "./secret-store.ts";

/** The last good version of an overrides directory. */
export interface StoredOverrides {
  /**
   * The files, by relative path. The path has a prefix if the file comes from an additional `--overrides` directory, or
   * from an environment such as staging.
   */
  readonly files: ReadonlyMap<string, Buffer>;
  /** The folders that were mount points. Stored so that an unmounted volume is not mistaken for an empty folder. */
  readonly mounts: readonly string[];
  /** Changes whenever a user confirms the removal of all overrides. */
  readonly generation?: string | undefined;
  /** The names of the environments that were selected, such as `staging`. */
  readonly environment?: readonly string[] | undefined;
  /** Digests of the versions of the overrides that target objects, oldest first. */
  readonly digests: readonly Digest[];
}

/** Used both as the Secret's type and as the key of the annotation that contains the content digest. */
const OVERRIDES = "keelson.dev/overrides";
const DIGESTS = "keelson.dev/override-digests";

const CONTENT = v.pipe(
  v.string(),
  v.parseJson(),
  v.object({
    files: v.array(v.tuple([v.string(), v.string()])),
    mounts: v.array(v.string()),
    generation: v.optional(v.string()),
    environment: v.optional(v.array(v.string())),
    /** Where some builds have stored the digests instead of in the annotation. */
    earlier: v.optional(v.array(v.string())),
  }),
);

/** Stores a set's overrides in one Secret. A Secret is used because overrides may contain secret values. */
export class OverrideStore {
  readonly #options: SecretStoreOptions;
  readonly #secrets: SecretStore;
  /** The digest of the Secret's last known content. */
  #digest: string | undefined;
  /** The last known value of the annotation with the digests of the overrides' versions. */
  #digests = "";

  constructor(options: SecretStoreOptions) {
    this.#options = options;
    this.#secrets = new SecretStore(options);
  }

  /** Loads the stored overrides, so that {@link save} can skip an unchanged copy. Undefined if the Secret is missing or damaged. */
  async load(signal: AbortSignal): Promise<StoredOverrides | undefined> {
    this.#digest = undefined;
    const { overrides, digest } = (await this.read(signal)) ?? {};
    [this.#digest, this.#digests] = [digest, overrides?.digests.join() ?? ""];
    return overrides;
  }

  /** Like {@link load}, but leaves the cached digest alone, so it is safe to call concurrently with {@link save}. */
  async read(
    signal: AbortSignal,
  ): Promise<{ readonly overrides: StoredOverrides; readonly digest: Digest } | undefined> {
    const secret = await this.#secrets.get(overridesName(this.#options.set), signal);
    if (secret === undefined) return undefined;
    try {
      const text = await unpackText({
        name: secret.metadata.annotations?.[OVERRIDES] ?? "",
        chunks: [packedValueOf(secret)],
      });
      const { files, earlier = [], ...rest } = v.parse(CONTENT, text);
      const decoded = new Map(files.map(([path, bytes]) => [path, Buffer.from(bytes, "latin1")]));
      const digests = secret.metadata.annotations?.[DIGESTS]?.split(",") ?? earlier;
      return { overrides: { files: decoded, digests, ...rest }, digest: digestOfJson(text) };
    } catch (error) {
      if (isKeelsonError(error, "Unreadable") || v.isValiError(error)) return undefined;
      throw error;
    }
  }

  /**
   * Stores the overrides. Skips the write if the Secret is known to have this content already, unless `isLost` is true.
   * Must not be called concurrently.
   */
  async save(
    { files, mounts, generation, environment, digests }: StoredOverrides,
    signal: AbortSignal,
    isLost = false,
  ): Promise<void> {
    // Decode the files as Latin-1, which preserves every byte regardless of a file's real encoding.
    const text = JSON.stringify({
      files: [...files].map(([path, bytes]) => [path, bytes.toString("latin1")]),
      mounts,
      generation: generation || undefined,
      environment: environment?.length ? environment : undefined,
    });
    const digest = digestOfJson(text);
    if (isLost) this.#digests = "";
    // Store the digests first, so that a crash cannot lose the digest of the files that are about to be replaced.
    const exists = await this.#saveDigests(digests.join(), signal);
    if (digest === this.#digest && !isLost) return;
    this.#digest = undefined;
    const { set, namespace } = this.#options;
    const [name, pack] = [overridesName(set), await packText(text)];
    const metadata = { name, namespace, labels: ownLabels(set), annotations: { [OVERRIDES]: pack.name } };
    const data = { gzip: Buffer.concat(pack.chunks).toString("base64") };
    const body = JSON.stringify({ apiVersion: "v1", kind: "Secret", type: OVERRIDES, metadata, data });
    await this.#secrets.write("apply", { name, body }, signal);
    if (!exists) await this.#saveDigests(digests.join(), signal);
    this.#digest = digest;
  }

  /**
   * Stores the digests, and returns false if the Secret does not exist. This is a separate patch, so that they survive when an
   * earlier Keelson release applies the Secret.
   */
  async #saveDigests(digests: string, signal: AbortSignal): Promise<boolean> {
    if (digests === this.#digests) return true;
    const { client, set, namespace } = this.#options;
    const body = JSON.stringify({ metadata: { annotations: { [DIGESTS]: digests } } });
    const options = { fieldManager: this.#secrets.manager, signal };
    try {
      await client.patch(SECRETS, { namespace, name: overridesName(set) }, { type: "merge", body }, options);
    } catch (error) {
      if (isKeelsonError(error, "NotFound")) return false;
      throw error;
    }
    this.#digests = digests;
    return true;
  }
}
