import { closeSync, mkdirSync, openSync, statSync } from "node:fs";
import { err, ok, type Result } from "../../lib/result.ts";
import { taskHostEnvironment } from "../../model/node/runtime-environment.ts";
import { inScope } from "../drivers/process/host-scope.ts";
import { EXECUTABLE_PATH, ownExecutable } from "../executable.ts";
import { hostLogPath } from "./host-log.ts";

/** Enough for normal logging. A larger log is truncated when the next host starts. */
const LOG_BYTES_MAX = 1024 * 1024;

/**
 * Starts a task host in its own session, so that signals to the agent do not reach it. A lock
 * decides which host serves the directory, so starting one too many is harmless.
 */
export function spawnTaskHost(
  directory: string,
  [program = "", ...words]: readonly string[],
): Result<Bun.Subprocess, string> {
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    const path = hostLogPath(directory);
    const isLong = (statSync(path, { throwIfNoEntry: false })?.size ?? 0) > LOG_BYTES_MAX;
    const log = openSync(path, isLong ? "w" : "a", 0o600);
    const env = taskHostEnvironment(process.env);
    // The build that has replaced this one on disk may have another protocol version.
    const command = [program === EXECUTABLE_PATH ? ownExecutable() : program, ...words];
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
