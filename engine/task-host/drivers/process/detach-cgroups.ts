import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { succeeds } from "../../../lib/result.ts";
import { tryReadFile } from "../../../storage/small-files/try-read-file.ts";
import { isBelowScope } from "./host-scope.ts";
import { hierarchies } from "./own-cgroup.ts";
import { readProcess } from "./process-table.ts";
import { isRoot } from "./sandbox.ts";

type Pids = () => readonly number[];

const CGROUPS = "/sys/fs/cgroup";
/** A process can fork while it is being moved, so the list is read again. */
const ROUNDS_MAX = 100;
const SCOPE_MILLIS = 30_000;

/**
 * Moves processes out of the cgroups of their task and its host. Returns false if that fails.
 *
 * The next host kills whatever is left in a task's cgroup. And systemd stops the host's scope with a
 * signal that other programs ignore, so a process in it would delay a shutdown until the timeout.
 */
export async function detachCgroups(pids: Pids): Promise<boolean> {
  if (!isRoot()) return isBelowScope() ? moveToNewScope(pids) : true;
  const directories = hierarchies(CGROUPS)
    .map((hierarchy) => join(hierarchy, "nl", "detached"))
    .filter((directory) => succeeds(() => mkdirSync(directory, { recursive: true })));
  // In a container, no hierarchy may be writable. The task then has no cgroup either.
  return directories.length === 0 || moveAll(pids, directories);
}

/**
 * An ordinary user gets a new cgroup only from systemd, and only for a new process. The scope lasts
 * until its last process exits, and a shutdown sends them SIGTERM.
 */
async function moveToNewScope(pids: Pids): Promise<boolean> {
  const unit = `nl-detached-${crypto.randomUUID().slice(0, 8)}.scope`;
  const scope = ["--user", "--scope", "--quiet", "--collect", `--unit=${unit}`];
  const description = "--description=Processes that a job of nl left running";
  const holder = ["/bin/sh", "-c", "echo; read -r line"];
  try {
    await using child = Bun.spawn(["systemd-run", ...scope, description, "--", ...holder], {
      stdio: ["pipe", "pipe", "ignore"],
      timeout: SCOPE_MILLIS,
    });
    await child.stdout.getReader().read();
    return moveAll(pids, cgroupsOf(child.pid, unit));
  } catch {
    return false;
  }
}

/** The directories of a process's cgroups that belong to the unit. */
function cgroupsOf(pid: number, unit: string): readonly string[] {
  const lines = tryReadFile(`/proc/${pid}/cgroup`)?.split("\n") ?? [];
  const paths = lines.filter((line) => line.endsWith(`/${unit}`)).map((line) => line.split(":")[2]);
  return [...new Set(paths)].flatMap((path = "") =>
    hierarchies(CGROUPS).map((hierarchy) => join(hierarchy, path)),
  );
}

function moveAll(pids: Pids, directories: readonly string[]): boolean {
  const moved = new Set<number>();
  const move = (pid: number): boolean => {
    moved.add(pid);
    const joined = directories.filter((directory) =>
      succeeds(() => writeFileSync(join(directory, "cgroup.procs"), `${pid}`, { flag: "r+" })),
    );
    return joined.length > 0 || readProcess(pid)?.isZombie !== false;
  };
  for (let round = 0; round < ROUNDS_MAX; round++) {
    const left = pids().filter((pid) => !moved.has(pid));
    if (left.length === 0) return true;
    if (left.map(move).includes(false)) return false;
  }
  return false;
}
