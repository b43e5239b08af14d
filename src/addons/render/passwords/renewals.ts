// Chooses which generated certificates stay. Keelson cannot sign, so a certificate stays with its key, its CA and the CA's
// other certificates, or all of them are renewed. Pure.
import { createPrivateKey, type KeyObject, X509Certificate } from "node:crypto";
import type { Pem } from "./pem.ts";

/** The certificates and keys of a new render, and those of the render that runs. */
export interface Pems {
  /** Those that this render has generated, each with the earlier blocks of the fields that have it. */
  readonly generated: ReadonlyMap<Pem, readonly Pem[]>;
  /** The other blocks of the new render: declared, looked up, or kept as passwords. */
  readonly fixed: readonly Pem[];
  /** All generated blocks of the earlier render. They count for a block whose fields are new. */
  readonly earlier: readonly Pem[];
  /** A signer that no field shows may be a declared one, which an edit may have replaced. */
  readonly mayHaveDeclaredSigner: boolean;
}

/** Why a certificate cannot stay. */
export type Renewal = "subject" | "hosts" | "lifetime" | "key type" | "signer" | "age";

interface Certificate {
  readonly pem: Pem;
  readonly x509: X509Certificate;
}

interface Key {
  readonly pem: Pem;
  readonly key: KeyObject;
}

/** What a chart declares about a certificate. */
const INPUTS: readonly (readonly [Renewal, (x509: X509Certificate) => unknown])[] = [
  ["subject", ({ subject, ca }) => `${subject} ${ca}`],
  // A chart may take the hosts from the keys of a map.
  ["hosts", ({ subjectAltName = "" }) => subjectAltName.split(", ").sort().join()],
  ["lifetime", (x509) => Math.round(lifetimeOf(x509) / 86_400_000)],
  ["key type", ({ publicKey }) => typeOf(publicKey)],
  ["signer", ({ issuer }) => issuer],
];

/** Why a certificate that has just been generated replaces an earlier one. Undefined if the earlier one is as good. */
function renewalOf(earlier: X509Certificate, fresh: X509Certificate): Renewal | undefined {
  const [changed] = INPUTS.find(([, read]) => read(earlier) !== read(fresh)) ?? [];
  const age = fresh.validFromDate.getTime() - earlier.validFromDate.getTime();
  return changed ?? (age >= lifetimeOf(earlier) / 2 ? "age" : undefined);
}

/** Why the certificates of a field are renewed. Undefined if only a user, or another certificate of their CA, has caused that. */
export function renewalAmong(before: readonly Pem[], after: readonly Pem[]): Renewal | undefined {
  const earlier = certificatesAmong(before.filter((pem) => !after.includes(pem)));
  const fresh = certificatesAmong(after.filter((pem) => !before.includes(pem)));
  const renewals = fresh.flatMap(({ x509 }, at) => (earlier[at] && renewalOf(earlier[at].x509, x509)) ?? []);
  return renewals[0];
}

/** Maps each generated block that is not renewed to the earlier one that takes its place. */
export function keptPems(pems: Pems): ReadonlyMap<Pem, Pem> {
  const all = [...pems.generated.keys(), ...pems.fixed];
  const certificates = certificatesAmong(all);
  const keys = keysAmong(all);
  const kept = predecessorsOf(pems, certificates, keys);
  const bonds = bondsAmong(certificates, keys);
  for (const { pem, x509 } of certificates)
    if (pems.mayHaveDeclaredSigner && !certificates.some((each) => isSignedBy(x509, each.x509))) kept.delete(pem);
  // Renewing one block breaks its bonds with the others, which are then renewed too.
  for (let size = -1; size !== kept.size;) {
    size = kept.size;
    for (const { pair, holds } of bonds) {
      const [first = "", second = ""] = pair.map((pem) => kept.get(pem) ?? pem);
      if (pair.some((pem) => kept.has(pem)) && !holds(first, second)) for (const pem of pair) kept.delete(pem);
    }
  }
  return kept;
}

/** Two blocks of the new render that belong together, and a test of whether the blocks in their places do. */
interface Bond {
  readonly pair: readonly [Pem, Pem];
  readonly holds: (first: Pem, second: Pem) => boolean;
}

function bondsAmong(certificates: readonly Certificate[], keys: readonly Key[]): readonly Bond[] {
  const hasKey = (own: Pem, key: Pem): boolean => new X509Certificate(own).checkPrivateKey(createPrivateKey(key));
  const hasSigner = (own: Pem, signer: Pem): boolean =>
    isSignedBy(new X509Certificate(own), new X509Certificate(signer));
  return certificates.flatMap(({ pem, x509 }): Bond[] => [
    ...keys
      .filter(({ key }) => x509.checkPrivateKey(key))
      .map((key): Bond => ({ pair: [pem, key.pem], holds: hasKey })),
    ...certificates
      .filter((signer) => isSignedBy(x509, signer.x509))
      .map((signer): Bond => ({ pair: [pem, signer.pem], holds: hasSigner })),
  ]);
}

/** The earlier block that could take the place of each generated one, whatever becomes of the others. */
function predecessorsOf(
  { generated, earlier }: Pems,
  certificates: readonly Certificate[],
  keys: readonly Key[],
): Map<Pem, Pem> {
  const found = new Map<Pem, Pem>();
  const choose = (pem: Pem, fitting: (candidates: readonly Pem[]) => readonly { readonly pem: Pem }[]): void => {
    const inPlace = generated.get(pem);
    if (inPlace === undefined) return;
    const [only, ...others] = fitting([...new Set(inPlace.length > 0 ? inPlace : earlier)]);
    const isFree = only !== undefined && !found.values().some((each) => each === only.pem);
    if (isFree && others.length === 0) found.set(pem, only.pem);
  };
  for (const { pem, x509 } of certificates)
    choose(pem, (all) => certificatesAmong(all).filter((each) => renewalOf(each.x509, x509) === undefined));
  for (const { pem, key } of keys) {
    const own = certificates.filter(({ x509 }) => x509.checkPrivateKey(key));
    const before = certificatesAmong(own.map((each) => found.get(each.pem) ?? each.pem));
    const fits = (other: Key): boolean =>
      typeOf(other.key) === typeOf(key) && before.every(({ x509 }) => x509.checkPrivateKey(other.key));
    choose(pem, (all) => keysAmong(all).filter(fits));
  }
  return found;
}

/** A self-signed certificate need not be a CA, so `checkIssued` does not do. */
function isSignedBy(own: X509Certificate, signer: X509Certificate): boolean {
  return own.issuer === signer.subject && own.verify(signer.publicKey);
}

function lifetimeOf({ validFromDate, validToDate }: X509Certificate): number {
  return validToDate.getTime() - validFromDate.getTime();
}

function typeOf({ asymmetricKeyType, asymmetricKeyDetails }: KeyObject): string {
  return `${asymmetricKeyType} ${asymmetricKeyDetails?.modulusLength} ${asymmetricKeyDetails?.namedCurve}`;
}

function certificatesAmong(pems: readonly Pem[]): readonly Certificate[] {
  return parsedAmong(pems, "CERTIFICATE-----", (pem) => ({ pem, x509: new X509Certificate(pem) }));
}

function keysAmong(pems: readonly Pem[]): readonly Key[] {
  return parsedAmong(pems, "PRIVATE KEY-----", (pem) => ({ pem, key: createPrivateKey(pem) }));
}

function parsedAmong<T>(pems: readonly Pem[], label: string, parse: (pem: Pem) => T): readonly T[] {
  return [...new Set(pems)].flatMap((pem) => {
    try {
      return pem.includes(label) ? [parse(pem)] : [];
    } catch {
      // A declared placeholder may look like a block.
      return [];
    }
  });
}
