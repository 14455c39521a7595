import { posix } from "node:path";
import { isImageUser, SYSTEM_DIRECTORY } from "../../../model/node/driver-capabilities.ts";
import { hasLinkBelow } from "../../files/job-directory.ts";
import { assignedGpus } from "../../gpus/assigned-gpus.ts";
import { enclosingMount, type Mount, type TaskLaunch } from "../task-driver.ts";
import { SYSTEM_FILES } from "./node-files.ts";
import { isRoot } from "./sandbox.ts";

/** Paths that determine which code runs in the sandbox before it drops root privileges. */
const LOADED_BY_ROOT = /^\/etc\/(?:nsswitch\.conf|ld-musl.*|alternatives(?:\/.*)?)$/;

/**
 * Describes an option that no process sandbox supports, or returns null. Such an option is
 * rejected, not ignored, because a job can do harm in an environment that it does not expect.
 */
export function unsupportedOption({ spec, uid, mounts }: TaskLaunch): string | null {
  if (spec.devices.length > 0)
    return "devices are available only in containers: use --driver docker";
  if (spec.gpus !== "" && assignedGpus(spec).length === 0)
    return "this node lists no GPUs: declare them with nl agent --gpu ID, or use --driver docker";
  if (isImageUser(spec.user))
    return `user: the name ${spec.user} can only be resolved in an image: use --user UID`;
  if (uid === 0 && isRoot()) {
    return "a job cannot run as root in a process sandbox: use --driver docker or another --user";
  }
  return mountError(mounts);
}

function mountError(mounts: readonly Mount[]): string | null {
  const targets = mounts.map(({ target }) => posix.normalize(target).replace(/(.)\/$/, "$1"));
  const system = targets.find(
    (target) => SYSTEM_DIRECTORY.test(target) || (isRoot() && LOADED_BY_ROOT.test(target)),
  );
  if (system !== undefined) {
    return (
      `${system} is a system directory in a process sandbox: mount it elsewhere, or use ` +
      "--driver docker"
    );
  }
  const nested = targets.find((target) => mayBeRedirected(target, mounts));
  return nested === undefined
    ? null
    : `${nested} is inside another mounted directory, where a symbolic link could redirect it: ` +
        "mount it elsewhere, or use --driver docker";
}

const SYSTEM_MOUNTS = SYSTEM_FILES.map((path) => ({ source: path, target: path, readOnly: true }));

/** Mount points are created during setup, when a link still resolves to files of the host. */
function mayBeRedirected(target: string, mounts: readonly Mount[]): boolean {
  const outer = enclosingMount(target, [...mounts, ...SYSTEM_MOUNTS]);
  if (outer === null) return false;
  // In a shared directory another job could create the link after this check.
  if (mounts.includes(outer) && (isRoot() || outer.isShared === true)) return true;
  return hasLinkBelow(outer.source, target.slice(outer.target.length));
}
