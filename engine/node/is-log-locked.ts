import { openSync } from "node:fs";
import { orNull } from "../lib/result.ts";
import { nodeFiles } from "../storage/node-files.ts";
import { closing } from "../storage/small-files/closing.ts";
import { hasRecordLock } from "../task-host/libc.ts";

/**
 * Whether a process on any machine has the log of this node open. The caller must not have it open
 * itself, because closing a file releases the POSIX locks of the whole process.
 */
export function isLogLocked(directory: string): boolean {
  // A client on macOS can be given a copy of a node, and lacks the C library.
  if (process.platform !== "linux") return false;
  const fd = orNull(() => openSync(nodeFiles(directory).log, "r+"));
  if (fd === null) return false;
  using _file = closing(fd);
  return hasRecordLock(fd);
}
