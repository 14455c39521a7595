import { readFileSync, statSync } from "node:fs";
import { decodeText } from "../../engine/lib/text/decode-text.ts";

export const readSmallFile = (path: string, maxBytes = 1024 * 1024): string =>
  decodeText(readSmallBytes(path, maxBytes));

/** Empty unless it is a readable regular file of at most `maxBytes`: a FIFO would block. */
export function readSmallBytes(path: string, maxBytes: number): Buffer {
  try {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= maxBytes ? readFileSync(path) : Buffer.alloc(0);
  } catch {
    return Buffer.alloc(0);
  }
}
