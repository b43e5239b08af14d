// Keeps the text of a computed field while its inputs are the same. Such a field differs in each render, but has no random
// value of its own: a salted hash, the order of a map's keys, a certificate, or a hash of any of these. Pure.
import { type Field, isListOrder, roleOf } from "./fields.ts";
import { mapPems, type Pem, pemsIn } from "./pem.ts";
import { isReordered } from "./shapes.ts";
import { Substitution } from "./substitution.ts";

/** A field that may differ between two renders of the same input. Its `text` has the kept passwords. */
export interface Computed extends Field {
  /** Its text in the render that runs. */
  readonly earlier: string | undefined;
  /** Its text in the probe, which has the keys of each map in sorted order. */
  readonly probed: string | undefined;
  /** The probes of both renders have the same text here, and `earlier` has the same passwords. */
  readonly hasSameInputs: boolean;
  readonly hasPasswords: boolean;
  /** Each of its passwords has the same owner in `earlier`. */
  readonly hasSamePasswords: boolean;
  readonly isChecksum: boolean;
  /** It has a certificate or key that this render has generated. */
  readonly hasNewPem: boolean;
}

const BCRYPT = /\$2a\$\d\d\$[./A-Za-z0-9]{53}/g;
/** A word that is long enough to be a hash or an encoding, and too long to be a declared setting. */
const OPAQUE_WORD = /[A-Za-z0-9+/]{15,}/g;

/** Replaces the new certificates and keys by those that stay, also in their hashes. */
export function withKeptPems(fields: readonly Computed[], kept: ReadonlyMap<Pem, Pem>): readonly Computed[] {
  if (kept.size === 0) return fields;
  const hashes = new Substitution([...kept]);
  return fields.map((field) => ({ ...field, text: hashes.apply(mapPems(field.text, (pem) => kept.get(pem) ?? pem)) }));
}

/**
 * The changed fields that show nothing of what they are computed from. One of them may be a certificate in a form that
 * {@link withKeptPems} does not know. A label, an annotation or a checksum is never the CA that a client trusts.
 */
export function unexplainedAmong(fields: readonly Computed[], kept: ReadonlyMap<Pem, Pem>): readonly Computed[] {
  const converted = withKeptPems(fields, kept);
  return fields.filter((field, at) => {
    const isExplained =
      field.hasNewPem || converted[at]?.text !== field.text || hasOtherSalt(field) || hasOtherOrder(field);
    return isChanged(field) && !isExplained && !field.isChecksum && roleOf(field) !== "label";
  });
}

/**
 * The fields that get their earlier text.
 *
 * @param ofCertificates the ids of the fields that hide a certificate, whose inputs no probe shows
 */
export function keptAmong(fields: readonly Computed[], ofCertificates: ReadonlySet<string>): readonly Computed[] {
  const changed = fields.filter(isChanged);
  const standsAlone = (field: Computed): boolean => hasOtherSalt(field) || (isListOrder(field) && hasOtherOrder(field));
  const mayFollowOthers = (field: Computed): boolean =>
    hasOtherOrder(field) || (hasOtherHash(field) && !ofCertificates.has(field.id));
  const others = changed.filter((field) => !standsAlone(field));
  // Two fields may list the same map, and a hash may cover any other field. So these stay together, or not at all.
  const isSettled = !others.some((field) => !mayFollowOthers(field) && isComputedAgain(field));
  return changed.filter((field) => standsAlone(field) || (isSettled && mayFollowOthers(field)));
}

function isChanged({ text, earlier }: Computed): boolean {
  return text !== earlier;
}

function hasOtherSalt({ text, earlier, hasSameInputs }: Computed): boolean {
  return hasSameInputs && withoutSalts(text) === withoutSalts(earlier);
}

function hasOtherOrder({ text, earlier, hasSameInputs }: Computed): boolean {
  return hasSameInputs && isReordered(withoutSalts(text), withoutSalts(earlier));
}

/** A probe does not show which way a chart takes after a `lookup`, so other differences may be real ones. */
function hasOtherHash({ text, earlier = "", hasSameInputs, hasPasswords }: Computed): boolean {
  const [now, before] = [text, earlier].map((each) => each.replace(OPAQUE_WORD, (word) => "*".repeat(word.length)));
  return hasSameInputs && !hasPasswords && now === before && pemsIn(text).length === 0;
}

/** Whether a changed field has a new certificate, password or order, and not only the text of an edit. */
function isComputedAgain(field: Computed): boolean {
  const { text, earlier = "", probed, hasSameInputs, hasPasswords, hasNewPem } = field;
  if (hasNewPem) return pemsIn(text).some((pem) => !pemsIn(earlier).includes(pem));
  if (hasPasswords) return !field.hasSamePasswords;
  return (
    hasSameInputs || (probed !== undefined && !isListOrder(field) && !field.isChecksum && isReordered(text, probed))
  );
}

function withoutSalts(text = ""): string {
  return text.replace(BCRYPT, "salted");
}
