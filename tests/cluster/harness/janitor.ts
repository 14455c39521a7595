import { readFileSync, rmdirSync, rmSync } from "node:fs";
import { dirname, join } from "node:path";
import { PrivateDirectories } from "../../../engine/task-host/drivers/process/private-directories.ts";
import { isRoot } from "../../../engine/task-host/drivers/process/sandbox.ts";
import { hostKeyOf } from "../../../engine/task-host/server/host-key.ts";
import { isAlive, processesNaming, send } from "./processes.ts";

/**
 * Cleans up a lab when standard input ends, because the lab closed or the test process died. Every
 * process of a lab has the lab's randomly named directory in its command line or environment;
 * those processes are killed by pid.
 */

const ROUNDS_MAX = 200;
const PAUSE_MILLIS = 25;

const [directory = ""] = process.argv.slice(2);
if (!directory.includes("/nl-lab-")) throw new Error("a lab's directory is needed");

await new Response(Bun.stdin.stream()).arrayBuffer();
for (let round = 0; round < ROUNDS_MAX; round++) {
  const living = processesNaming(directory).filter(isAlive);
  if (living.length === 0) break;
  for (const pid of living) send(pid, "SIGKILL");
  await Bun.sleep(PAUSE_MILLIS);
}
for (const clusterId of clusterIds()) removeContainers(clusterId);
for (const hostKey of found("task-host.lock").map((lock) => hostKeyOf(dirname(lock)))) {
  await new PrivateDirectories(hostKey).sweep();
  await removeCgroups(hostKey);
}
for (const mount of mountPoints()) Bun.spawnSync(["umount", "--lazy", mount]);
rmSync(directory, { recursive: true, force: true });

function found(name: string): readonly string[] {
  return [...new Bun.Glob(`**/${name}`).scanSync(directory)].map((file) => join(directory, file));
}

function mountPoints(): readonly string[] {
  const lines = readFileSync("/proc/self/mounts", "utf8").split("\n");
  const paths = lines.map((line) => line.split(" ")[1] ?? "");
  return paths.filter((path) => path.startsWith(`${directory}/`));
}

function clusterIds(): readonly string[] {
  return found("cluster.json").map((file) => {
    const { clusterId } = JSON.parse(readFileSync(file, "utf8"));
    return String(clusterId);
  });
}

/** Removes the cgroups of a task host that was killed before it could. */
async function removeCgroups(hostKey: string): Promise<void> {
  // Only root's hosts have cgroups here, and other users may not even list them.
  if (!isRoot()) return;
  const groups = [...new Bun.Glob(`*/nl/${hostKey}/**/cgroup.procs`).scanSync("/sys/fs/cgroup")];
  const directories = groups.map((file) => dirname(join("/sys/fs/cgroup", file)));
  let rounds = 0;
  // The innermost first.
  for (const directory of directories.sort((a, b) => b.length - a.length)) {
    while (isStillInUse(directory) && rounds++ < ROUNDS_MAX) await Bun.sleep(PAUSE_MILLIS);
  }
}

/** Tries to remove a cgroup. A killed process stays in it until the kernel has torn it down. */
function isStillInUse(cgroup: string): boolean {
  try {
    rmdirSync(cgroup);
    return false;
  } catch (error) {
    // Any other error means that this is not root: an empty group left behind costs nothing.
    return (error as NodeJS.ErrnoException).code === "EBUSY";
  }
}

/** Containers outlive a task host that was killed. */
function removeContainers(clusterId: string): void {
  if (Bun.which("docker") === null) return;
  const filter = `label=nl.cluster=${clusterId}`;
  const found = Bun.spawnSync(["docker", "ps", "--all", "--quiet", "--filter", filter]);
  const ids = found.stdout.toString().split("\n").filter(Boolean);
  if (ids.length > 0) Bun.spawnSync(["docker", "rm", "--force", ...ids]);
}
