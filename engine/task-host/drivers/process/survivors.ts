import { closeSync, openSync } from "node:fs";
import { mailWords } from "../../mail/mail-output.ts";
import type { TaskLaunch } from "../task-driver.ts";
import { detachCgroups } from "./detach-cgroups.ts";
import { descendantsOf } from "./process-table.ts";
import type { PipeReader } from "./read-pipe.ts";
import { SYSTEM_PATH } from "./system-path.ts";

/** How long the host reads what is already in a pipe, not counting backpressure. */
const CATCH_UP_ROUNDS = 10;
const CATCH_UP_PAUSE_MILLIS = 25;
/** More than a pipe holds, so it includes all that the command wrote. */
const CATCH_UP_BYTES = 2 * 1024 * 1024;

/** A daemon can print for months. Its mail is sent at this size, and the rest is discarded. */
const LATE_MAIL_BYTES_MAX = 1024 * 1024;

/**
 * The reader is no child of the host, and outlasts a writer that is still shutting down. Its arguments
 * are those of `mailWords`.
 */
const READER_SCRIPT = `trap '' TERM HUP; exec 3<&0
{
  if [ $# -gt 0 ] && first=$(dd bs=1 count=1; echo .) && [ "$first" != . ]; then
    { printf %s "$1\${first%.}"; head -c ${LATE_MAIL_BYTES_MAX}; } | { shift; "$@"; }
  fi
  exec cat
} <&3 >/dev/null 3<&- & echo $!`;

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
  launch: TaskLaunch,
): Promise<boolean> {
  await catchUp(readers);
  const pids = (await Promise.all(readers.map((reader) => passOn(reader, launch)))).flat();
  const children = () => pids.flatMap(descendantsOf).map(({ pid }) => pid);
  return detachCgroups(() => [...pids, ...children(), ...survivors()]);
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

/** Passes an open pipe to a process that mails or discards the rest, and exits with the last writer. Returns its pid. */
async function passOn(
  reader: PipeReader,
  { spec, account }: TaskLaunch,
): Promise<readonly number[]> {
  if (reader.hasEnded()) return [];
  let fd: number | undefined;
  try {
    // Reopened, because the host's own end does not block.
    fd = openSync(`/proc/self/fd/${reader.fd}`, "r");
    const mail = account === undefined ? [] : mailWords(spec, account);
    const isOther = account !== undefined && mail.length > 0 && account.uid !== process.getuid?.();
    const shell = Bun.spawn(["/bin/sh", "-c", READER_SCRIPT, "sh", ...mail], {
      ...(isOther && { uid: account.uid, gid: account.gid }),
      stdio: [fd, "pipe", "ignore"],
      detached: true,
      cwd: "/",
      env: { PATH: SYSTEM_PATH, HOME: account?.home },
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
