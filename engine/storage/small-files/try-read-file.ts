import { readFileSync } from "node:fs";
import { orNull } from "../../lib/result.ts";

/**
 * Null if the file cannot be read, for any reason. For hints and for files of the kernel, which
 * disappear with their process; not for data whose loss must be noticed.
 */
export function tryReadFile(path: string, encoding: "utf8" | "latin1" = "utf8"): string | null {
  return orNull(() => readFileSync(path, encoding));
}
