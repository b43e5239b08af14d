/**
 * Decodes a text file. The file is read as UTF-16 if it starts with a UTF-16 byte order mark, and otherwise as UTF-8, with
 * or without a mark.
 */
export function textOf(bytes: Uint8Array): string {
  const mark = ((bytes[0] ?? 0) << 8) | (bytes[1] ?? 0);
  const encoding = mark === 0xfffe ? "utf-16le" : mark === 0xfeff ? "utf-16be" : "utf-8";
  return new TextDecoder(encoding).decode(bytes);
}
