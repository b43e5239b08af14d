// Finds and replaces the certificates and keys in a text, also where a template has indented, quoted or encoded them. Pure.

/** A certificate or key as Go writes it: in lines of 64 characters, each with a line break. */
export type Pem = string;

/** A block with its label and its body, or a word that is long enough to be a block in base64. */
const BLOCK_OR_WORD = /-----BEGIN ([A-Z ]+)-----([^-]*)-----END \1-----|[A-Za-z0-9+/]{100,}={0,2}/g;
/** What a template may have made of a line break. */
const BREAK = /((?:\s|\\+[nr])+)/;

/** The blocks of a text, in their order. */
export function pemsIn(text: string): readonly Pem[] {
  const found: Pem[] = [];
  mapPems(text, (pem) => {
    found.push(pem);
    return pem;
  });
  return found;
}

/** Whether a manifest's text may have a block that is at most encoded once. */
export function mayHavePem(text: string): boolean {
  return text.includes("-----BEGIN") || text.includes("LS0tLS1CRUdJTi");
}

/** A text with other blocks of the same labels, each in the form of the one that it replaces. */
export function mapPems(text: string, convert: (pem: Pem) => Pem): string {
  return text.replace(BLOCK_OR_WORD, (written, label: string | undefined, body: string) => {
    if (label === undefined) return inBase64(written, convert);
    const parts = body.split(BREAK);
    const breaks = parts.filter((_, at) => at % 2 === 1);
    const content = parts.filter((_, at) => at % 2 === 0).join("");
    const pem = `-----BEGIN ${label}-----\n${content.match(/.{1,64}/g)?.join("\n")}\n-----END ${label}-----\n`;
    const converted = convert(pem);
    if (converted === pem) return written;
    const [head, ...lines] = converted.trimEnd().split("\n");
    const foot = lines.pop();
    return [head, ...lines].join(breaks[0] ?? "") + (breaks.at(-1) ?? "") + foot;
  });
}

function inBase64(word: string, convert: (pem: Pem) => Pem): string {
  const decoded = Buffer.from(word, "base64").toString("latin1");
  const converted = mapPems(decoded, convert);
  return converted === decoded ? word : Buffer.from(converted, "latin1").toString("base64");
}
