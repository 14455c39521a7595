import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";
import { descriptorsOf, openPipes } from "./open-pipes.ts";
import { processName } from "./process-table.ts";

/** Whether a process is in the session of a job's command. A daemon has left it. */
export type IsInSession = (pid: number) => boolean;

/** For a command that leads its session. The id is not reused while the session has a process. */
export const sessionLedBy =
  (leaderPid: number): IsInSession =>
  (pid) =>
    sessionIds(pid)[0] === leaderPid;

/**
 * For a command that has the session of its parent, or has created one. `mainPid` is the command's
 * pid in the parent's namespace.
 */
export function sessionBelow(parentPid: number, mainPid: number | null): IsInSession {
  const inherited = sessionIds(parentPid);
  return (pid) => {
    const ids = sessionIds(pid);
    return ids[0] === inherited[0] || ids[inherited.length - 1] === mainPid;
  };
}

/**
 * The processes that still do the command's work. One that reads a pipe from a daemon only waits
 * for that daemon, as the proxy of an SSH master does, or a `tee` whose input a daemon has inherited.
 * `sleep` does no work, and remains when a script kills its watchdog or heartbeat loop.
 */
export function sessionWork(pids: readonly number[], isInSession: IsInSession): readonly number[] {
  const members = pids.filter(isInSession);
  if (members.length === 0) return members;
  const daemons = pids.filter((pid) => !members.includes(pid));
  const pipes = new Set(openPipes(daemons.flatMap(descriptorsOf)).map(({ name }) => name));
  const inputs = pipes.size === 0 ? [] : openPipes(members.map((pid) => ({ pid, fd: "0" })));
  const readers = new Set(inputs.filter(({ name }) => pipes.has(name)).map(({ pid }) => pid));
  return members.filter((pid) => !readers.has(pid) && processName(pid) !== "sleep");
}

/** Its session in each pid namespace, from the outermost. Empty if it has exited. */
function sessionIds(pid: number): readonly number[] {
  const line = tryReadFile(`/proc/${pid}/status`, "latin1")?.match(/^NSsid:\s+(.*)$/m)?.[1];
  return line?.split(/\s+/).map(Number) ?? [];
}
