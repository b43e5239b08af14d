const MIN_CHUNK_BYTES = 1 << 10;
const MAX_CHUNK_BYTES = 16 << 20;

/**
 * zlib's options to decompress gzip data into one buffer, instead of hundreds that are joined afterwards. The size that the data
 * states at its end is only a hint.
 */
export function gunzipOptions(
  compressed: Uint8Array,
  maxOutputLength: number,
): { readonly maxOutputLength: number; readonly chunkSize: number } {
  const { buffer, byteOffset, length } = compressed;
  const stated = length < 4 ? 0 : new DataView(buffer, byteOffset, length).getUint32(length - 4, true);
  // zlib allocates another chunk if the first is full.
  return { maxOutputLength, chunkSize: Math.min(Math.max(stated + 1, MIN_CHUNK_BYTES), MAX_CHUNK_BYTES) };
}
