import { closeSync, mkdirSync, openSync, statSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import { taskHostEnvironment } from "../../model/node/runtime-environment.ts";
import { inScope } from "../drivers/process/host-scope.ts";

/** Enough for normal logging. A larger log is truncated when the next host starts. */
const LOG_BYTES_MAX = 1024 * 1024;

/**
 * Starts a task host in its own session, so that signals to the agent do not reach it. A lock
 * decides which host serves the directory, so starting one too many is harmless.
 */
export function spawnTaskHost(
  directory: string,
  command: readonly string[],
): Result<Bun.Subprocess, string> {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const path = join(directory, "task-host.log");
    const isLong = (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > LOG_BYTES_MAX;
    const log = openSync(path, isLong ? "w" : "a", 0o600);
    const env = taskHostEnvironment(process.env);
    const child = Bun.spawn([...inScope(command)], {
      cwd: "/",
      env,
      stdio: ["ignore", log, log],
      detached: true,
    });
    closeSync(log);
    child.unref();
    return ok(child);
  } catch (error) {
    return err(String(error));
  }
}
