import { tryReadFile } from "../../engine/storage/small-files/try-read-file.ts";
import { checkoutCommit } from "../cli/checkout-commit.ts";

const MAIN_FILE = "/cmd/nl.ts";

/** The source directory from which a process runs nl. Null for a binary. */
export function sourceOf(pid: number): string | null {
  const words = tryReadFile(`/proc/${pid}/cmdline`)?.split("\0") ?? [];
  return words.find((word) => word.endsWith(MAIN_FILE))?.slice(0, -MAIN_FILE.length) ?? null;
}

/**
 * Whether a process runs from a checkout that has exactly this commit. Its own `scripts/nl` would
 * then restart it with the same code as a binary of that commit.
 */
export function runsCheckoutOf(pid: number, commit: string | null): boolean {
  const source = sourceOf(pid);
  if (source === null || commit === null || commit.endsWith("-dirty")) return false;
  return checkoutCommit(source) === commit;
}
