import { closeSync, openSync } from "node:fs";
import { detachCgroups } from "./detach-cgroups.ts";
import type { PipeReader } from "./read-pipe.ts";
import { SYSTEM_PATH } from "./system-path.ts";

/** How long the host reads what is already in a pipe, not counting backpressure. */
const CATCH_UP_ROUNDS = 10;
const CATCH_UP_PAUSE_MILLIS = 25;
/** More than a pipe holds, so it includes all that the command wrote. */
const CATCH_UP_BYTES = 2 * 1024 * 1024;

/** The reader is no child of the host, and outlasts a writer that is still shutting down. */
const DISCARD_SCRIPT = `trap '' TERM HUP; exec 3<&0; cat <&3 >/dev/null 3<&- & echo $!`;

/**
 * Lets the processes of a task with `kill_mode: process` outlive the task and its host. Returns
 * false if some remain in nl's cgroups.
 *
 * Two things would otherwise end them later: their next write to a pipe without a reader, and the
 * cleanup of nl's cgroups.
 */
export async function releaseSurvivors(
  survivors: () => readonly number[],
  readers: readonly PipeReader[],
): Promise<boolean> {
  await catchUp(readers);
  const discarders = await Promise.all(readers.map(discardRest));
  return detachCgroups(() => [...discarders.flat(), ...survivors()]);
}

async function catchUp(readers: readonly PipeReader[]): Promise<void> {
  const readToEnd = async (reader: PipeReader): Promise<void> => {
    const enough = reader.bytes() + CATCH_UP_BYTES;
    let rounds = 0;
    while (rounds < CATCH_UP_ROUNDS && !reader.hasEnded() && reader.bytes() < enough) {
      await Bun.sleep(CATCH_UP_PAUSE_MILLIS);
      if (!reader.isHeld()) rounds += 1;
    }
  };
  await Promise.all(readers.map(readToEnd));
}

/** Passes an open pipe to a `cat`, which exits with the last writer. Returns its pid. */
async function discardRest(reader: PipeReader): Promise<readonly number[]> {
  if (reader.hasEnded()) return [];
  let fd: number | undefined;
  try {
    // Reopened, because the host's own end does not block.
    fd = openSync(`/proc/self/fd/${reader.fd}`, "r");
    const shell = Bun.spawn(["/bin/sh", "-c", DISCARD_SCRIPT], {
      stdio: [fd, "pipe", "ignore"],
      detached: true,
      cwd: "/",
      env: { PATH: SYSTEM_PATH },
    });
    return [Number(await shell.stdout.text())].filter((pid) => pid > 0);
  } catch {
    // The node is out of processes or files. The writer gets SIGPIPE, as under cron.
    return [];
  } finally {
    if (fd !== undefined) closeSync(fd);
    reader.cancel();
  }
}
