export const CHUNK_BYTES_MIN = 16 * 1024;
/** Chunks are sized to take this long: many round trips, and a fraction of a call's timeout. */
const CHUNK_MILLIS = 2_000;
const GROWTH_MAX = 4;

/** The size of the next chunk of a transfer, given how long the last one took. */
export function nextChunkBytes(sentBytes: number, millis: number, bytesMax: number): number {
  const bytes = Math.floor(sentBytes * Math.min(GROWTH_MAX, CHUNK_MILLIS / millis));
  return Math.max(CHUNK_BYTES_MIN, Math.min(bytesMax, bytes));
}
