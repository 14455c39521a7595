import { existsSync } from "node:fs";
import { join } from "node:path";

/** The commit of a git checkout, with `-dirty` if files differ from it; null if unknown. */
export function checkoutCommit(cwd: string): string | null {
  // Otherwise git would report the project in which nl is installed.
  if (!existsSync(join(cwd, ".git")) || Bun.which("git") === null) return null;
  const describe = ["git", "describe", "--always", "--dirty", "--abbrev=40", "--exclude=*"];
  const { success, stdout } = Bun.spawnSync(describe, { cwd, stderr: "ignore" });
  return success ? stdout.toString().trim() : null;
}
