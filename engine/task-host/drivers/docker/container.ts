import type { ContainerCreateOptions, MountSettings } from "dockerode";
import { parseAttemptId } from "../../../model/ids.ts";
import type { JobSpec } from "../../../model/job-spec.ts";
import { assignedGpus, withRenumberedGpus } from "../../gpus/assigned-gpus.ts";
import { sharedMountRules } from "../allowed-ids.ts";
import { openFilesLimit } from "../process/process-limits.ts";
import { NODE_MARK } from "../process/sandbox.ts";
import type { Mount, TaskLaunch } from "../task-driver.ts";
import { keepsNodeIds } from "./access/remapped-ids.ts";
import type { DaemonCapabilities } from "./capabilities.ts";
import { INIT_TARGET, initEntrypoint, initVariables } from "./init/init-program.ts";
import { configuredProxies } from "./proxies.ts";
import { chosenUser } from "./user.ts";

/** The defaults that an image sets for its containers. */
export type ImageDefaults = {
  /** The name as requested. */
  readonly name: string;
  /** The content ID, which is the same for all names of one image. */
  readonly id: string;
  readonly user: string;
  readonly workdir: string;
  readonly env: readonly string[];
  readonly entrypoint?: readonly string[];
  readonly command?: readonly string[];
  readonly hasVolumes?: boolean;
  readonly hasHealthCheck?: boolean;
  /** See `stopSignalOf`. */
  readonly stopSignal?: string;
};

export type ContainerPlan = {
  readonly hostKey: string;
  readonly launch: TaskLaunch;
  readonly image: ImageDefaults;
  readonly capabilities: DaemonCapabilities;
  /** The ID of the user in the image, once its accounts have been read. */
  readonly uid?: number;
};

/** Docker rejects a lower limit. */
const MEMORY_MINIMUM_BYTES = 6 * 1024 * 1024;
/** The kernel rejects a smaller quota. */
const CPU_MINIMUM_MILLIS = 10;
/** The init process does not count against the job's limit. */
const INIT_PIDS = 1;
/** The default size of /tmp and /dev/shm, which counts against the task's memory. */
const TMPFS_BYTES = 64 * 1024 * 1024;
const BYTES_PER_INODE = 4096;

/** The daemon rejects a duplicate container name, so an attempt starts at most once. */
export const containerName = ({
  clusterId,
  attemptId,
}: Pick<TaskLaunch, "clusterId" | "attemptId">): string =>
  `nl-${clusterId.replace(/[^a-zA-Z0-9_.-]/g, "_")}-${attemptId}`;

export const labelsOf = (hostKey: string, launch: TaskLaunch): Record<string, string> => ({
  "nl.host": hostKey,
  "nl.node": launch.env[NODE_MARK] ?? "",
  "nl.cluster": launch.clusterId,
  "nl.job": parseAttemptId(launch.attemptId).jobId,
  "nl.attempt": launch.attemptId,
  "nl.fence": `${launch.fence}`,
});

const HELPER_LABEL = "nl.helper";
const PROCESS_KEY = crypto.randomUUID();

/** For a container that this process needs briefly for an attempt. No other host adopts it. */
export const helperLabels = (hostKey: string, launch: TaskLaunch): Record<string, string> => ({
  ...labelsOf(hostKey, launch),
  [HELPER_LABEL]: PROCESS_KEY,
});

export const isAbandonedHelper = (labels: Readonly<Record<string, string>>): boolean =>
  (labels[HELPER_LABEL] ?? PROCESS_KEY) !== PROCESS_KEY;

/** The label of a container whose process 1 is nl's init, for a host that adopts it. */
export const RELAY_LABEL = "nl.relay";

export const workdirOf = ({ launch, image }: ContainerPlan): string =>
  launch.spec.workdir || image.workdir || "/tmp";

/** The words that the daemon would execute. */
export function commandOf(plan: ContainerPlan): string[] {
  const { entrypoint, command } = plan.launch.spec;
  const first = entrypoint.length === 0 ? (plan.image.entrypoint ?? []) : entrypoint;
  // A job or an image clears the entrypoint with a single empty string.
  const isCleared = first.length === 1 && first[0] === "";
  const usesImageCommand = command.length === 0 && entrypoint.length === 0;
  return [
    ...(isCleared ? [] : first),
    ...(usesImageCommand ? (plan.image.command ?? []) : command),
  ];
}

/** The image's defaults apply where the spec sets nothing. */
export function containerOptions(plan: ContainerPlan): ContainerCreateOptions {
  const { hostKey, launch, image, capabilities } = plan;
  const { spec } = launch;
  const hasInput = launch.stdin !== null;
  const env = withRenumberedGpus(launch.env, assignedGpus(spec));
  const proxies = configuredProxies(launch, process.env);
  const home = image.env.some((line) => line.startsWith("HOME=")) ? {} : { HOME: "/tmp" };
  return {
    name: containerName(launch),
    Image: image.name,
    ...programOptions(plan),
    Env: Object.entries({ ...home, ...proxies, ...env, ...initVariables(launch) }).map(
      ([name, value]) => `${name}=${value}`,
    ),
    User: chosenUser(launch, image.user),
    WorkingDir: workdirOf(plan),
    Labels: { ...labelsOf(hostKey, launch), [RELAY_LABEL]: `${capabilities.initFile !== null}` },
    AttachStdin: hasInput,
    OpenStdin: hasInput,
    StdinOnce: hasInput,
    AttachStdout: true,
    AttachStderr: true,
    // Halves the start time. The daemon then creates no hosts file, so we mount one.
    NetworkDisabled: spec.network === "none" && capabilities.hostsFile !== null,
    HostConfig: { ...hostConfig(plan), ...limits(plan) },
  };
}

function programOptions(plan: ContainerPlan): ContainerCreateOptions {
  const { attemptId, spec } = plan.launch;
  if (plan.capabilities.initFile !== null)
    return { Entrypoint: initEntrypoint(attemptId, spec), Cmd: commandOf(plan) };
  // A single empty string is how Docker clears the entrypoint.
  const entrypoint = spec.entrypoint.length === 0 ? {} : { Entrypoint: [...spec.entrypoint] };
  return { ...entrypoint, Cmd: [...spec.command] };
}

/** systemd's default. A rootless daemon cannot start a container with more than its own limit. */
const OPEN_FILES_MAX = 524_288;

/** A container with no persistent state and access only to what the spec lists. */
function hostConfig(plan: ContainerPlan): ContainerCreateOptions["HostConfig"] {
  const { launch, capabilities } = plan;
  const { spec } = launch;
  const targets = new Set(launch.mounts.map(({ target }) => target));
  const files = openFilesLimit();
  const filesMax = capabilities.raisesOpenFiles ? OPEN_FILES_MAX : files.soft;
  const maySetUid = sharedMountRules(launch).length === 0;
  const seccomp = maySetUid ? capabilities.seccomp : capabilities.seccompWithoutSetUid;
  // The alternative, relabelling, would change users' directories and lock other services out.
  const label = capabilities.hasSelinux && launch.mounts.length > 0 ? ["label=disable"] : [];
  return {
    NetworkMode: spec.network,
    ReadonlyRootfs: true,
    Privileged: false,
    CapDrop: ["ALL"],
    SecurityOpt: ["no-new-privileges", `seccomp=${seccomp}`, ...label],
    ...(capabilities.maskedPaths === null ? {} : { MaskedPaths: [...capabilities.maskedPaths] }),
    IpcMode: "private",
    ShmSize: spec.shmBytes || TMPFS_BYTES,
    Ulimits: [
      { Name: "nofile", Soft: files.soft, Hard: Math.min(files.hard, filesMax) },
      { Name: "core", Soft: 0, Hard: 0 },
    ],
    Tmpfs: targets.has("/tmp") ? {} : { "/tmp": tmpOptions(plan) },
    Mounts: mountsOf(plan),
    LogConfig: capabilities.log,
    Init: capabilities.initFile === null,
    ...(keepsNodeIds(launch, capabilities) && { UsernsMode: "host" }),
    AutoRemove: false,
    RestartPolicy: { Name: "no" },
    OomScoreAdj: 500,
    Devices: spec.devices.map((path) => ({
      PathOnHost: path,
      PathInContainer: path,
      CgroupPermissions: "rwm",
    })),
    DeviceRequests: gpuRequests(spec),
  };
}

/** runc before 1.1.8 replaces the mode with that of the image's /tmp, so the user must own it. */
function tmpOptions({ launch, capabilities, uid }: ContainerPlan): string {
  const size = launch.spec.tmpBytes || TMPFS_BYTES;
  const common = `rw,exec,nosuid,nodev,mode=1777,size=${size}`;
  if (!capabilities.hasTmpfsOptions) return common;
  return `${common},nr_inodes=${Math.ceil(size / BYTES_PER_INODE)},uid=${uid ?? launch.uid}`;
}

/** Requested sizes of /tmp and /dev/shm are added to the requested memory. */
function limits({ launch, capabilities }: ContainerPlan): ContainerCreateOptions["HostConfig"] {
  const { tmpBytes, shmBytes, resources } = launch.spec;
  const memory = Math.max(resources.memoryBytes, MEMORY_MINIMUM_BYTES) + tmpBytes + shmBytes;
  const cpuMillis = Math.max(resources.cpuMillis, CPU_MINIMUM_MILLIS);
  return {
    ...(capabilities.limits.includes("memory") ? { Memory: memory, MemorySwap: memory } : {}),
    ...(capabilities.limits.includes("cpu") ? { NanoCpus: cpuMillis * 1_000_000 } : {}),
    ...(capabilities.limits.includes("pids") ? { PidsLimit: resources.pids + INIT_PIDS } : {}),
  };
}

function mountsOf({ launch, capabilities }: ContainerPlan): MountSettings[] {
  const { spec, mounts } = launch;
  const own = (source: string | null, target: string): readonly Mount[] =>
    source === null ? [] : [{ source, target, readOnly: true }];
  const needsHosts =
    spec.network === "none" && !mounts.some(({ target }) => target === "/etc/hosts");
  const hosts = needsHosts ? own(capabilities.hostsFile, "/etc/hosts") : [];
  const all = [...hosts, ...mounts, ...own(capabilities.initFile, INIT_TARGET)];
  return all.map(({ source, target, readOnly }) => ({
    Type: "bind",
    Source: source,
    Target: target,
    ReadOnly: readOnly,
    // Unlike with `Binds`, a missing source is rejected instead of being created as root.
    BindOptions: { Propagation: "rprivate" },
  }));
}

/** A count always selects the machine's first GPUs, so it is used only if the node lists none. */
function gpuRequests(spec: JobSpec): object[] {
  if (spec.gpus === "") return [];
  const ids = assignedGpus(spec);
  const count = spec.gpus === "all" ? -1 : Number(spec.gpus);
  return [{ ...(ids.length > 0 ? { DeviceIDs: ids } : { Count: count }), Capabilities: [["gpu"]] }];
}
