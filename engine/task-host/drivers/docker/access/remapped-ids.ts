import { plainPath } from "../../../../model/files/plain-path.ts";
import type { Ids } from "../../../files/job-directory.ts";
import type { TaskLaunch } from "../../task-driver.ts";
import type { DaemonCapabilities } from "../capabilities.ts";
import { nodeId } from "./id-mapping.ts";

/**
 * Users under a daemon with `userns-remap` (ADR-0122).
 *
 * Invariants: a task's directories belong to the ID that its processes have on the node. Only a job
 * that mounts a directory of the node's owner leaves the remapping, because it must run as the owner.
 *
 * Example: with a range from 900000, a job of user 65534 gets an upload that belongs to 965534. A job
 * that also mounts the owner's ~/data runs as 1000 on the node, and its upload belongs to 1000.
 */

/** Whether the task's container is exempt from the remapping. */
export function keepsNodeIds({ spec, mounts }: TaskLaunch, daemon: DaemonCapabilities): boolean {
  // Podman's `keep-id` maps nl's account to user 0 of a rootless daemon, which is that account.
  if (daemon.remappedIds?.uids.every(({ outside }) => outside !== 0) !== true) return false;
  const volumes = new Set(spec.volumes.map(({ target }) => plainPath(target)));
  return mounts.some(({ target, isShared }) => volumes.has(target) && isShared !== true);
}

/** The owner that files need for `user` of the task's container to own them. */
export function fileOwnerOf(user: Ids, launch: TaskLaunch, daemon: DaemonCapabilities): Ids {
  const map = keepsNodeIds(launch, daemon) ? null : daemon.remappedIds;
  return map === null ? user : { uid: nodeId(map.uids, user.uid), gid: nodeId(map.gids, user.gid) };
}
