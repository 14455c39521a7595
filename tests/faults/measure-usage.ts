import { readdirSync, readFileSync, statfsSync, statSync } from "node:fs";
import { dirname, join } from "node:path";
import { hostKeyOf } from "../../engine/task-host/server/host-key.ts";
import type { Usage } from "./level-off.ts";
import type { TestNode } from "./test-node.ts";

const KIB = 1024;
const MIB = 1024 * KIB;

/** Memory and open files are those of the agent and the task host. The disk excludes the ballast. */
export function measureUsage(node: TestNode): Usage {
  const own = [...node.agents(), ...node.taskHosts()];
  const { blocks, bfree, bsize, files, ffree } = statfsSync(node.disk);
  const ballast = statSync(join(node.directory, "ballast"), { throwIfNoEntry: false })?.size ?? 0;
  return {
    "memory MiB": sum(own.map(anonymousBytes)) / MIB,
    "disk MiB": ((blocks - bfree) * bsize - ballast) / MIB,
    inodes: files - ffree,
    "open files": sum(own.map((pid) => readdirSync(`/proc/${pid}/fd`).length)),
    cgroups: sum(hostKeys(node).map(countCgroups)),
    processes: node.processes().length,
  };
}

export const sum = (numbers: readonly number[]): number => numbers.reduce((a, b) => a + b, 0);

function anonymousBytes(pid: number): number {
  const status = readFileSync(`/proc/${pid}/status`, "utf8");
  return Number(/^RssAnon:\s*(\d+)/m.exec(status)?.[1]) * KIB;
}

function hostKeys({ directory }: TestNode): readonly string[] {
  const locks = new Bun.Glob("{*,*/*}/task-host.lock").scanSync({ cwd: directory, absolute: true });
  return Array.from(locks, (lock) => hostKeyOf(dirname(lock)));
}

/** With cgroup v1, each controller has a hierarchy of its own. */
function countCgroups(hostKey: string): number {
  const root = "/sys/fs/cgroup";
  const hierarchies = ["", ...readdirSync(root)];
  return sum(hierarchies.map((name) => countDirectories(join(root, name, "nl", hostKey))));
}

function countDirectories(path: string): number {
  try {
    const inner = readdirSync(path, { withFileTypes: true }).filter((entry) => entry.isDirectory());
    return 1 + sum(inner.map(({ name }) => countDirectories(join(path, name))));
  } catch {
    return 0; // There is no such group, or its task has just ended.
  }
}
