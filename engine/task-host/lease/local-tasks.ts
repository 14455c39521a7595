import { existsSync, readdirSync, readlinkSync } from "node:fs";
import { dirname, join } from "node:path";
import { err, ok, type Result } from "../../lib/result.ts";
import type { AttemptId } from "../../model/ids.ts";
import { hostDirectory } from "../../model/node/host-directories.ts";
import { nodeDirectory } from "../../model/node/machine-id.ts";
import type { LocalStop, LocalTasks } from "../../platform/local-tasks.ts";
import { tryReadFile } from "../../storage/small-files/try-read-file.ts";
import { HOST_CGROUP } from "../drivers/process/cgroups.ts";
import {
  markedProcesses,
  readProcess,
  readProcesses,
  sendSignal,
} from "../drivers/process/process-table.ts";
import { NODE_MARK, possibleMarks } from "../drivers/process/sandbox.ts";
import { hostKeyOf } from "../server/host-key.ts";
import { hasRebooted } from "./machine-labels.ts";

type Kill = {
  readonly clusterId: string;
  /** The node's directory. */
  readonly directory: string;
  readonly attempts: readonly {
    readonly id: AttemptId;
    readonly jobId: string;
    readonly number: number;
    readonly fence: number;
    readonly hasContainer: boolean;
  }[];
  /** Processes to kill in addition to those that have the marks of an attempt. */
  readonly members: () => readonly number[];
};

/** How long processes get to exit after each signal. A host uses it to terminate its tasks. */
const SIGNAL_MILLIS = 5_000;
const POLL_MILLIS = 100;

/**
 * Stops the tasks of another node on this machine without its help (ADR-0058): first its task
 * hosts, which could still start a task, then what they leave behind. It needs none of the node's
 * files.
 */
export const localTasks = (clusterId: string): LocalTasks => ({
  hasRebooted,
  stop: (stop, done) => {
    stopTasks(clusterId, stop).then(done, (error: unknown) => done(err(String(error))));
  },
});

async function stopTasks(clusterId: string, stop: LocalStop): Promise<Result<void, string>> {
  const { node, attempts, mayStopHost } = stop;
  const directory = nodeDirectory(node);
  const hosts = taskHosts(node.id, directory);
  if (hosts.length > 0 && !mayStopHost) {
    return err("its task host does not respond, and has other tasks that must keep running");
  }
  const living = (): number[] => hosts.filter((pid) => readProcess(pid)?.isZombie === false);
  for (const pid of hosts) sendSignal(pid, "SIGTERM");
  await awaitExit(living);
  if (!(await awaitExit(living, "SIGKILL"))) return err("its task host survived SIGKILL");
  const names = [hostDirectory(), ...(existsSync(directory) ? readdirSync(directory) : [])];
  return killAttempts({
    clusterId,
    directory,
    attempts: attempts.map((attempt) => ({
      ...attempt,
      // Until an attempt's node has reported it, its driver is unknown.
      hasContainer: (attempt.driver === "" ? node.drivers : [attempt.driver]).includes("docker"),
    })),
    members: () => cgroupMembers(names.map((name) => join(directory, name))),
  });
}

/** Kills the processes and removes the containers of attempts, without their task host. */
export async function killAttempts(kill: Kill): Promise<Result<void, string>> {
  const { clusterId, directory, attempts, members } = kill;
  const marks = attempts.flatMap(({ jobId, number, fence }) =>
    possibleMarks({
      NL_JOB_ID: jobId,
      NL_ATTEMPT: `${number}`,
      NL_FENCE: `${fence}`,
      [NODE_MARK]: hostKeyOf(directory),
    }),
  );
  const left = (): number[] => [...members(), ...markedProcesses(...marks)];
  // Otherwise a script could see its child die, continue, and exit with 0.
  for (const pid of left()) sendSignal(pid, "SIGSTOP");
  const exited = awaitExit(left, "SIGKILL");
  const containers = attempts.filter(({ hasContainer }) => hasContainer);
  if (containers.length > 0) {
    const { DockerDriver } = await import("../drivers/docker/docker-driver.ts");
    const docker = new DockerDriver({ hostKey: "", directory });
    await Promise.all([
      ...containers.map(({ id }) => docker.destroy({ clusterId, attemptId: id })),
      // Their elements have the default lease, which ends before any other.
      docker.destroyReused(hostKeyOf(directory)),
    ]);
  }
  return (await exited) ? ok(undefined) : err("a process of a task survived SIGKILL");
}

/** The processes in the cgroups of these hosts' tasks, or of some, wherever they are mounted. */
export function cgroupMembers(
  hosts: readonly string[],
  isIncluded: (cgroup: string) => boolean = () => true,
): readonly number[] {
  const pattern = new RegExp(`/nl/(?:${hosts.map(hostKeyOf).join("|")})/([^/\n]+)`, "g");
  const isWanted = ([, name = ""]: RegExpMatchArray): boolean =>
    name !== HOST_CGROUP && isIncluded(name);
  return readProcesses()
    .filter(({ isZombie }) => !isZombie)
    .map(({ pid }) => pid)
    .filter((pid) =>
      (tryReadFile(`/proc/${pid}/cgroup`, "latin1") ?? "").matchAll(pattern).some(isWanted),
    );
}

/** A host is recognized by its open lock file, which also works after its directory is deleted. */
function taskHosts(nodeId: string, directory: string): readonly number[] {
  return readProcesses()
    .map(({ pid }) => pid)
    .filter((pid) => {
      const words = tryReadFile(`/proc/${pid}/cmdline`, "utf8")?.split("\0") ?? [];
      if (!words.includes("task-host") || !words.includes(nodeId)) return false;
      return openFiles(pid).some(
        (path) => path.includes("/task-host.lock") && dirname(dirname(path)) === directory,
      );
    });
}

/** Empty for a process that has exited, or that belongs to another user. */
function openFiles(pid: number): readonly string[] {
  const read = <T>(get: () => readonly T[]): readonly T[] => {
    try {
      return get();
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException;
      if (code === "ENOENT" || code === "EACCES" || code === "ESRCH") return [];
      throw error;
    }
  };
  const fds = `/proc/${pid}/fd`;
  return read(() => readdirSync(fds)).flatMap((fd) => read(() => [readlinkSync(join(fds, fd))]));
}

/** Repeats the signal. Returns false if a process is still listed after `SIGNAL_MILLIS`. */
async function awaitExit(list: () => number[], signal?: NodeJS.Signals): Promise<boolean> {
  for (let waited = 0; waited < SIGNAL_MILLIS; waited += POLL_MILLIS) {
    const pids = list();
    if (pids.length === 0) return true;
    if (signal !== undefined) for (const pid of pids) sendSignal(pid, signal);
    await Bun.sleep(POLL_MILLIS);
  }
  return false;
}
