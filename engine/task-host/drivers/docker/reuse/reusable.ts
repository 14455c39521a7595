import { posix } from "node:path";
import { WORK_DIRECTORY } from "../../../../model/files/artifact-paths.ts";
import type { JobSpec } from "../../../../model/job-spec.ts";
import type { Ids } from "../../../files/job-directory.ts";
import { MS } from "../../launcher/linux.ts";
import { MountTable } from "../../launcher/mount-table.ts";
import { INIT_MEMORY_FILES, type Mount, type TaskLaunch } from "../../task-driver.ts";
import { encodeElement } from "../../warm/starter-protocol.ts";
import { type ContainerPlan, commandOf, type ImageDefaults, workdirOf } from "../container.ts";
import { isSmall } from "./shared-work.ts";

/** Half of what `starter.c` accepts, which leaves the rest for the image's entrypoint. */
const REQUEST_BYTES_MAX = 64 * 1024;
const WORDS_MAX = 4 * 1024;

/** The element's own /work, if it has one. */
export const ownWork = ({ mounts, directory }: TaskLaunch): Mount | undefined =>
  mounts.find(({ source, target }) => target === WORK_DIRECTORY && isBelow(source, directory));

/** Whether the task loses nothing in a container that others use, and that ends with its host. */
export function mayShareContainer(launch: TaskLaunch): boolean {
  const { array = "", spec, stdin, env } = launch;
  if (array === "" || stdin !== null || spec.lacksInput || needsOwnContainer(spec)) return false;
  const words = [...spec.entrypoint, ...spec.command, ...Object.entries(env).flat()];
  const fits = words.length <= WORDS_MAX && Buffer.byteLength(words.join(" ")) <= REQUEST_BYTES_MAX;
  return fits && hasOnlyCommonMounts(launch);
}

function needsOwnContainer(spec: JobSpec): boolean {
  const needsAdoption = spec.once || spec.onLost === "wait" || spec.lostAfterMillis > 0;
  const reachesOut = spec.network !== "none" || spec.devices.length > 0 || spec.gpus !== "";
  return needsAdoption || reachesOut || spec.pull === "always" || spec.command.length === 0;
}

function hasOnlyCommonMounts(launch: TaskLaunch): boolean {
  const work = ownWork(launch);
  const cleared = ["/tmp", "/dev", ...(work === undefined ? [] : [WORK_DIRECTORY])];
  const isCommon = ({ source, target, readOnly }: Mount): boolean =>
    readOnly &&
    !source.includes(launch.attemptId) &&
    !cleared.some((path) => isBelow(`${target}/`, path));
  return launch.mounts.every((one) => (one === work ? isSmall(one.source) : isCommon(one)));
}

/** Why an image's containers cannot be reused, or null. */
export function imageObstacle(image: ImageDefaults): string | null {
  const { hasVolumes, hasHealthCheck, stopSignal = "TERM" } = image;
  if (hasVolumes) return "its image declares a VOLUME";
  if (stopSignal !== "TERM") return "its image declares a STOPSIGNAL";
  return hasHealthCheck ? "its image declares a HEALTHCHECK" : null;
}

/** The starter empties or hashes these, or they belong to the kernel. */
const KNOWN_MOUNTS = ["/tmp", "/dev", "/proc", "/sys", WORK_DIRECTORY];

/** A runtime can add mounts in which an element would leave files, as Podman adds /var/tmp. */
export function mountObstacle(mountinfo: string): string | null {
  const mounts = new MountTable(mountinfo).boundWith("/");
  // An element could otherwise take control of the starter.
  const exposed = INIT_MEMORY_FILES.find((file) => !mounts.some(({ path }) => path === file));
  if (exposed !== undefined) return `its containers do not mask ${exposed}`;
  const added = mounts
    .filter(({ flags }) => (flags & MS.RDONLY) === 0)
    .find(({ path }) => !KNOWN_MOUNTS.some((known) => isBelow(`${path}/`, known)));
  return added === undefined ? null : `its containers have a writable ${added.path || "/"}`;
}

/** Without root, files of another user change their owner only in a container of their own. */
export function needsChownContainer({ launch, capabilities }: ContainerPlan, user: Ids): boolean {
  const own = process.getuid?.() ?? 0;
  if (own === 0 || ownWork(launch) === undefined) return false;
  return user.uid !== (capabilities.isRootless ? 0 : own);
}

/** What the starter needs to run the element as the daemon would. Null if a word contains NUL. */
export function starterRequest(plan: ContainerPlan): Uint8Array | null {
  return encodeElement({
    directory: workdirOf(plan),
    env: plan.launch.env,
    command: commandOf(plan),
  });
}

/** The daemon creates a missing working directory, which must not happen in the shared /work. */
export function starterWorkdir(plan: ContainerPlan): string {
  const workdir = posix.normalize(workdirOf(plan));
  return ownWork(plan.launch) !== undefined && isBelow(workdir, WORK_DIRECTORY) ? "/" : workdir;
}

const isBelow = (path: string, directory: string): boolean => path.startsWith(`${directory}/`);
