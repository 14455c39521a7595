import { existsSync } from "node:fs";
import { join } from "node:path";
import type Dockerode from "dockerode";
import { type CgroupPaths, cgroupSample, millisOf } from "./cgroup-usage.ts";
import { readKernelFile } from "./kernel-files.ts";
import { UsageMeter } from "./usage-meter.ts";
import { NO_SAMPLE, type UsageSample } from "./usage-sample.ts";

type Container = Pick<Dockerode.Container, "id" | "inspect" | "stats">;

/** The daemon omits what it cannot measure, and everything for a stopped container. */
type DaemonStats = {
  readonly memory_stats?: {
    readonly usage?: number;
    readonly max_usage?: number;
    readonly stats?: { readonly inactive_file?: number; readonly total_inactive_file?: number };
  };
  readonly cpu_stats?: {
    readonly cpu_usage?: { readonly total_usage?: number };
    readonly throttling_data?: { readonly throttled_time?: number };
  };
};

const CGROUPS = "/sys/fs/cgroup";
const NANOS_PER_MILLI = 1_000_000;
/** A request to the daemon costs far more than reading a file. */
const DAEMON_PAUSE_MILLIS = 100;

/**
 * Samples a container, because Docker removes its cgroup as soon as it exits. Reads the cgroup
 * directly if it is on this machine, and otherwise queries the daemon.
 */
export function meterContainer(container: Container, root = CGROUPS): UsageMeter {
  // Trying the default locations first saves a request, during which a short task would finish.
  let paths = defaultPaths(container.id)
    .map((path) => cgroupAt(root, () => path))
    .find((found) => found !== null);
  let isLocated = false;
  const query = async (): Promise<UsageSample> => {
    await Bun.sleep(DAEMON_PAUSE_MILLIS);
    if (!isLocated) paths = (await locate(container, root)) ?? undefined;
    isLocated = true;
    if (paths !== undefined) return cgroupSample(paths);
    return daemonSample(await container.stats({ stream: false, "one-shot": true }));
  };
  const read = () => (paths === undefined ? query().catch(() => NO_SAMPLE) : cgroupSample(paths));
  const meter = new UsageMeter({ read, outlivesTask: false });
  meter.sample();
  return meter;
}

/** The directory of a container's cgroup, if that is in a default location on this machine. */
export function containerCgroup(id: string, controller: string): string | null {
  const candidates = defaultPaths(id).flatMap((path) => [
    join(CGROUPS, path),
    join(CGROUPS, controller, path),
  ]);
  return candidates.find((directory) => existsSync(directory)) ?? null;
}

/** The host pids of a container; none if `containerCgroup` finds nothing. */
export function containerProcesses(id: string): readonly number[] {
  const directory = containerCgroup(id, "pids");
  const pids = directory === null ? "" : readKernelFile(`${directory}/cgroup.procs`);
  return pids.split("\n").filter(Boolean).map(Number);
}

const defaultPaths = (id: string) => [`docker/${id}`, `system.slice/docker-${id}.scope`];

async function locate(container: Container, root: string): Promise<CgroupPaths | null> {
  const { Id: id, State: state } = await container.inspect();
  return cgroupOfProcess(id, state.Pid, root);
}

/** The pid of a remote container is that of an unrelated process here, so the id must match. */
export function cgroupOfProcess(id: string, pid: number, root = CGROUPS): CgroupPaths | null {
  const groups = readKernelFile(`/proc/${pid}/cgroup`)
    .split("\n")
    .filter((line) => line.includes(id))
    .map((line) => line.split(":"));
  return cgroupAt(root, (controller) => {
    const group = groups.find(([, names = ""]) => names.split(",").includes(controller));
    return group?.slice(2).join(":") ?? null;
  });
}

/** `pathOf` gives the cgroup's path in a controller's hierarchy; version 2 has no name. */
function cgroupAt(root: string, pathOf: (controller: string) => string | null): CgroupPaths | null {
  const directoryOf = (controller: string): string => {
    const path = pathOf(controller);
    return path === null ? "/dev/null" : join(root, controller, path);
  };
  const directory = directoryOf("");
  if (existsSync(join(directory, "cgroup.controllers"))) return { kind: "v2", directory };
  const memory = directoryOf("memory");
  if (!existsSync(join(memory, "memory.usage_in_bytes"))) return null;
  return { kind: "v1", memory, cpu: directoryOf("cpu"), cpuacct: directoryOf("cpuacct") };
}

function daemonSample({ memory_stats: memory, cpu_stats: cpu }: DaemonStats): UsageSample {
  const cpuNanos = cpu?.cpu_usage?.total_usage ?? 0;
  if (cpuNanos === 0) return NO_SAMPLE;
  const cache = memory?.stats?.total_inactive_file ?? memory?.stats?.inactive_file ?? 0;
  return {
    memoryBytes: memory?.usage === undefined ? null : Math.max(0, memory.usage - cache),
    peakMemoryBytes: memory?.max_usage ?? 0,
    cpuTimeMillis: millisOf(cpuNanos, NANOS_PER_MILLI),
    throttledMillis: millisOf(cpu?.throttling_data?.throttled_time ?? null, NANOS_PER_MILLI),
  };
}
