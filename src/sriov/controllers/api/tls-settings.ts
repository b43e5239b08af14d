// Parses the TLS settings of the webhooks and the metrics exporter. Follows the rules that the upstream operator uses after
// version 1.6.

/** A cipher suite or key exchange group, with its name in Go's command-line flags and its name in OpenSSL. */
interface Algorithm {
  readonly flag: string;
  readonly openssl: string;
}

/** Parsed TLS settings. An empty list or string selects the default. */
export interface TlsSettings {
  readonly ciphers: readonly Algorithm[];
  readonly minVersion: string;
  readonly curves: readonly Algorithm[];
}

const TLS_12 = [
  ["AES_128_GCM_SHA256", "AES128-GCM-SHA256"],
  ["AES_256_GCM_SHA384", "AES256-GCM-SHA384"],
  ["CHACHA20_POLY1305_SHA256", "CHACHA20-POLY1305"],
  ["CHACHA20_POLY1305", "CHACHA20-POLY1305"],
  ["AES_128_CBC_SHA", "AES128-SHA"],
  ["AES_256_CBC_SHA", "AES256-SHA"],
] as const;
const CIPHERS: readonly Algorithm[] = [
  ...["AES_128_GCM_SHA256", "AES_256_GCM_SHA384", "CHACHA20_POLY1305_SHA256"].map((name) => ({
    flag: `TLS_${name}`,
    openssl: `TLS_${name}`,
  })),
  ...["ECDSA", "RSA"].flatMap((key) =>
    TLS_12.map(([iana, openssl]) => ({ flag: `TLS_ECDHE_${key}_WITH_${iana}`, openssl: `ECDHE-${key}-${openssl}` })),
  ),
];
/** Matches the cipher suites to drop because Go considers them insecure: RSA key exchange, RC4, 3DES, and CBC with SHA-256. */
const INSECURE = /^TLS_RSA_WITH_|^AES(?:128|256)-|RC4|3DES|DES-CBC3|_CBC_SHA256$|-AES128-SHA256$/;

/** The key exchange groups by name. Command-line flags identify a group by its IANA number. */
const CURVES: ReadonlyMap<string, Algorithm> = new Map([
  ["secp256r1", { flag: "23", openssl: "P-256" }],
  ["secp384r1", { flag: "24", openssl: "P-384" }],
  ["secp521r1", { flag: "25", openssl: "P-521" }],
  ["X25519", { flag: "29", openssl: "X25519" }],
  ["X25519MLKEM768", { flag: "4588", openssl: "X25519MLKEM768" }],
]);

/**
 * Parses the TLS settings. Ciphers and curves are comma-separated lists, and unknown entries are dropped. The returned
 * `fault` is an error message for the first invalid value. Pure.
 */
export function parseTlsSettings(
  texts: Readonly<Record<keyof TlsSettings, string>>,
): TlsSettings & { readonly fault: string | undefined } {
  const faults: string[] = [];
  const read = (text: string, what: string, find: (name: string) => Algorithm | undefined): readonly Algorithm[] =>
    text.split(",").flatMap((entry) => {
      const name = entry.trim();
      const found = find(name);
      if (found === undefined && name !== "" && !INSECURE.test(name)) faults.push(`"${name}" is not a known ${what}`);
      return found ?? [];
    });
  const ciphers = read(texts.ciphers, "cipher suite", (name) =>
    CIPHERS.find(({ flag, openssl }) => name === flag || name === openssl),
  );
  const curves = read(
    texts.curves,
    `key exchange group (${[...CURVES.keys()].join(", ")})`,
    (name) => CURVES.get(name) ?? [...CURVES.values()].find(({ flag }) => flag === name),
  );
  const { minVersion } = texts;
  if (!["", "VersionTLS12", "VersionTLS13"].includes(minVersion))
    faults.push(`the minimum version "${minVersion}" is neither VersionTLS12 nor VersionTLS13`);
  return { ciphers, minVersion, curves, fault: faults[0] };
}
