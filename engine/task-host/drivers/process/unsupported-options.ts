import { posix } from "node:path";
import { hasLinkBelow } from "../../files/job-directory.ts";
import { enclosingMount, type Mount, type TaskLaunch } from "../task-driver.ts";
import { isRoot } from "./sandbox.ts";
import { SYSTEM_FILES } from "./system-files.ts";

/** The machine's own in a process sandbox; the loader's files would speak for programs of root's. */
const SYSTEM = /^\/(?:(?:usr|bin|sbin|lib\w*|proc|dev|sys)(?:\/.*)?|etc(?:\/ld\.so.*)?)?$/;

/** They choose code that runs in root's sandbox before it has given up root. */
const LOADED_BY_ROOT = /^\/etc\/(?:nsswitch\.conf|ld-musl.*|alternatives(?:\/.*)?)$/;

/**
 * What a job asks for that no process sandbox can give, in one sentence; null = it can be had. A field
 * that is not obeyed is refused: a job that runs elsewhere than it thinks does harm.
 */
export function unsupportedOption({ spec, uid, mounts }: TaskLaunch): string | null {
  if (spec.devices.length > 0)
    return "devices are available only in containers: use --driver docker";
  if (spec.gpus !== "") return "GPUs are available only in containers: use --driver docker";
  if (isImageUser(spec.user))
    return `user: the name ${spec.user} can only be resolved in an image: use --user UID`;
  if (uid === 0 && isRoot()) {
    return "a job cannot run as root in a process sandbox: use --driver docker or another --user";
  }
  return mountError(mounts);
}

/** Only an image can say who this is. */
export const isImageUser = (user: string): boolean => !/^(?:[\d:]*|nobody)$/.test(user);

function mountError(mounts: readonly Mount[]): string | null {
  const targets = mounts.map(({ target }) => posix.normalize(target).replace(/(.)\/$/, "$1"));
  const system = targets.find(
    (target) => SYSTEM.test(target) || (isRoot() && LOADED_BY_ROOT.test(target)),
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

/** Mount points are created before the sandbox is closed, when a link still leads to this machine's files. */
function mayBeRedirected(target: string, mounts: readonly Mount[]): boolean {
  const outer = enclosingMount(target, [...mounts, ...SYSTEM_MOUNTS]);
  if (outer === null) return false;
  // In a shared directory another job could create the link after this check.
  if (mounts.includes(outer) && (isRoot() || outer.isShared === true)) return true;
  return hasLinkBelow(outer.source, target.slice(outer.target.length));
}
