import type { SecureContext } from "node:tls";
import { isDeepStrictEqual } from "node:util";
import type { Clock } from "../async/index.ts";
import type { ClusterConfig } from "./cluster-config.ts";
import {
  type Credential,
  type CredentialOptions,
  type CredentialSource,
  createCredentialSource,
} from "./credentials.ts";
import { TlsMaterial } from "./tls-material.ts";

/** Gives the configuration as its files say now. Rejects where they cannot be read. */
export type ReadConfig = () => Promise<ClusterConfig>;

/** What one request proves who we are with, and whom it trusts. */
export interface Proof {
  readonly credential: Credential;
  /** Undefined for http servers. */
  readonly context: SecureContext | undefined;
}

interface IdentityOptions extends CredentialOptions {
  readonly readConfig?: ReadConfig | undefined;
}

/** A kubeconfig changes rarely, and what it held before stays valid a while. */
const REREAD_MS = 60_000;

/**
 * Who we are and whom we trust, as of now: whoever renews a kubeconfig, a token or a certificate does not have to restart
 * us. The files are read again every minute, and when the server refuses us or is not recognised.
 */
export class Identity {
  readonly #clock: Clock;
  readonly #readConfig: ReadConfig | undefined;
  readonly #options: CredentialOptions;
  #config: ClusterConfig;
  #credentials: CredentialSource;
  #tls: TlsMaterial | undefined;
  #readAt: number;
  #reading: Promise<void> | undefined;

  /** Without `readConfig` the configuration stays as it is; the files that it names are read again all the same. */
  constructor(config: ClusterConfig, clock: Clock, { readConfig, ...options }: IdentityOptions = {}) {
    this.#options = options;
    this.#clock = clock;
    this.#readConfig = readConfig;
    this.#config = config;
    this.#readAt = clock.monotonic();
    this.#credentials = createCredentialSource(config.authentication, clock, options);
    this.#tls = tlsOf(config, clock);
  }

  /** The same objects until something has changed. */
  async current(): Promise<Proof> {
    if (this.#readConfig !== undefined && this.#clock.monotonic() - this.#readAt >= REREAD_MS) {
      await this.#read(this.#readConfig);
    }
    const credential = await this.#credentials.current();
    return { credential, context: await this.#tls?.context(credential.certificate) };
  }

  /** After a 401 on a request that carried `used`: looks for something newer, and tells whether there is. */
  async renew(used: Proof): Promise<boolean> {
    this.expire();
    const { credential, context } = await this.current();
    if (credential !== used.credential || context !== used.context) return true;
    return this.#credentials.renew(credential);
  }

  /** The next request looks at all files again: the server has refused us, or is not recognised. */
  expire(): void {
    this.#readAt = Number.NEGATIVE_INFINITY;
    this.#tls?.expire();
  }

  #read(readConfig: ReadConfig): Promise<void> {
    this.#reading ??= readConfig()
      // In the middle of a renewal a file may be missing; what was read before goes on.
      .then(
        (config) => this.#take(config),
        () => {},
      )
      .finally(() => {
        this.#readAt = this.#clock.monotonic();
        this.#reading = undefined;
      });
    return this.#reading;
  }

  #take(config: ClusterConfig): void {
    const { server, authentication, tls } = this.#config;
    // Credentials of another server are nothing that this one may see.
    if (config.server !== server) return;
    this.#config = config;
    if (!isDeepStrictEqual(config.authentication, authentication)) {
      this.#credentials = createCredentialSource(config.authentication, this.#clock, this.#options);
    }
    if (!isDeepStrictEqual(config.tls, tls)) this.#tls = tlsOf(config, this.#clock);
  }
}

function tlsOf({ server, tls }: ClusterConfig, clock: Clock): TlsMaterial | undefined {
  return new URL(server).protocol === "https:" ? new TlsMaterial(tls, clock) : undefined;
}
