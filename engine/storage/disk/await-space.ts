import { isFull } from "./assess-disk.ts";
import { releaseLogReserve } from "./ballast.ts";
import { markedFailure, markFailure, noteFailedWrite, probeNodeDisk } from "./failed-writes.ts";
import { measureFileSystem } from "./free-space.ts";

/** SQLite has the same codes for EDQUOT and EIO. On Btrfs, truncating a file needs space too. */
const AMBIGUOUS = ["SQLITE_IOERR_WRITE", "SQLITE_IOERR_TRUNCATE"];
const PAUSE_MILLIS = 250;
/** After a second, a job that has filled the disk has usually failed, and takes no more space. */
const LAST_RESERVE_TRY = 5;
/** Another writer may have released the ballast between the failure and the probe. */
const UNEXPLAINED_MAX = 2;

/**
 * Repeats a write of the log until the disk has space for it. That blocks the log's thread, so Raft
 * sees a stalled disk. Throws any other error.
 *
 * `write` must write all of its data again before it syncs. After a failed sync, the kernel may
 * have dropped the data, and a second sync alone would report success.
 *
 * Example: NFS accepts the pages of a transaction, and reports the quota at the sync. SQLite does
 * not count those pages as written, so the next try writes them again, at the same offsets.
 */
export function awaitSpace(directory: string, write: () => void): void {
  for (let tries = 0, unexplained = 0; ; tries++) {
    try {
      write();
      return;
    } catch (thrown) {
      const cause = diagnose(directory, thrown);
      unexplained = cause === "unknown" ? unexplained + 1 : 0;
      if (cause === "other" || unexplained > UNEXPLAINED_MAX) throw thrown;
    }
    pauseAfter(tries, directory);
  }
}

/** The first failure has released the ballast, so the second try follows at once. */
function pauseAfter(tries: number, directory: string): void {
  if (tries === LAST_RESERVE_TRY) releaseLogReserve(directory);
  if (tries > 0) Bun.sleepSync(PAUSE_MILLIS);
}

function diagnose(directory: string, thrown: unknown): "space" | "unknown" | "other" {
  if (!(thrown instanceof Error)) return "other";
  const { code = "" }: NodeJS.ErrnoException = thrown;
  if (noteFailedWrite(directory, thrown)) return "space";
  if (code === "SQLITE_IOERR_FSYNC") return lacksSpaceAtSync(directory) ? "space" : "other";
  if (code === "SQLITE_FULL") {
    markFailure(directory, "ENOSPC");
    return "space";
  }
  if (!AMBIGUOUS.includes(code)) return "other";
  if (probeNodeDisk(directory) !== null) return "space";
  // Near a quota, a small probe can succeed between two larger writes that fail.
  const space = measureFileSystem(directory);
  const isKnownFull = markedFailure(directory) !== null || (space !== null && isFull(space));
  return isKnownFull ? "space" : "unknown";
}

/** A failed sync is final unless the lack of space is confirmed. */
const lacksSpaceAtSync = (directory: string): boolean =>
  probeNodeDisk(directory, { flush: true }) !== null || markedFailure(directory) !== null;
