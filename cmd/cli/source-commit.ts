import { existsSync } from "node:fs";
import { join } from "node:path";

/** `git archive`, from which a release is built, replaces this text (`.gitattributes`). */
const ARCHIVED = "$Format:%H$";

/**
 * The commit of this source, with `-dirty` if files differ from it; null if unknown. In the binary,
 * `scripts/build.ts` replaces this module with the result.
 */
export function sourceCommit(): string | null {
  if (!ARCHIVED.startsWith("$")) return ARCHIVED;
  const cwd = join(import.meta.dir, "../..");
  // Otherwise git would report the project in which nl is installed.
  if (!existsSync(join(cwd, ".git")) || Bun.which("git") === null) return null;
  const describe = ["git", "describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"];
  const { success, stdout } = Bun.spawnSync(describe, { cwd, stderr: "ignore" });
  return success ? stdout.toString().trim() : null;
}
