import { readFileSync, statSync } from "node:fs";

/** Empty unless it is a readable regular file of at most `maxBytes`: a FIFO would block. */
export function readSmallFile(path: string, maxBytes = 1024 * 1024): string {
  try {
    const stats = statSync(path);
    return stats.isFile() && stats.size <= maxBytes ? readFileSync(path, "utf8") : "";
  } catch {
    return "";
  }
}
