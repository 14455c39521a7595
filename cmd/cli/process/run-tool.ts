import { err, ok, type Result } from "../../../engine/lib/result.ts";
import type { World } from "../world.ts";

/** Longer than systemd waits for an agent to stop. */
const TIMEOUT_MILLIS = 120_000;

/**
 * Runs a system program, and returns its output or its error message in English. Input and output
 * have one character for each byte, so that text in any encoding passes through unchanged.
 */
export function runTool(
  [name = "", ...words]: readonly string[],
  env: World["env"],
  input = "",
): Result<string, string> {
  const program = Bun.which(name, { PATH: env["PATH"] ?? "" });
  if (program === null) return err(`${name} is not installed`);
  const { success, stdout, stderr } = Bun.spawnSync([program, ...words], {
    // `su` and cron do not set the directory in which a user's manager listens.
    env: { XDG_RUNTIME_DIR: `/run/user/${process.getuid?.()}`, ...env, LC_ALL: "C" },
    stdin: Buffer.from(input, "latin1"),
    timeout: TIMEOUT_MILLIS,
  });
  if (success) return ok(stdout.toString("latin1"));
  return err(stderr.toString().trim().replaceAll("\n", " ") || `${name} failed`);
}
