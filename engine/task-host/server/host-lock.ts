import { closeSync, ftruncateSync, openSync, writeSync } from "node:fs";
import { join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import { tryLock } from "../libc.ts";

/** Held as long as the process lives; the kernel releases it, also after kill -9. */
export type HostLock = { release(): void };

export const LOCK_FILE = "task-host.lock";

/** Only one host can serve a directory. A second one is rejected before it touches any file. */
export function lockDirectory(directory: string): Result<HostLock, "held"> {
  const fd = openSync(join(directory, LOCK_FILE), "a+", 0o600);
  if (!tryLock(fd)) {
    closeSync(fd);
    return err("held");
  }
  ftruncateSync(fd, 0);
  writeSync(fd, `${process.pid}\n`);
  return ok({ release: () => closeSync(fd) });
}
