import { join } from "node:path";
import { checkoutCommit } from "./checkout-commit.ts";

/** `git archive`, from which a release is built, replaces this text (`.gitattributes`). */
const ARCHIVED = "$Format:%H$";

/**
 * The commit of this source, with `-dirty` if files differ from it; null if unknown. In the binary,
 * `scripts/build.ts` replaces this module with the result.
 */
export function sourceCommit(): string | null {
  return ARCHIVED.startsWith("$") ? checkoutCommit(join(import.meta.dir, "../..")) : ARCHIVED;
}
