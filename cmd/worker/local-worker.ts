import { personalOwner } from "../../engine/node/known-servers.ts";
import { directoryOwner } from "../../engine/node/open-node.ts";
import { readSuperseded } from "../../engine/storage/small-files/recovery-files.ts";
import { findAgentPid } from "../agent/agent-process.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import type { HostNode } from "../cluster/add/host-node.ts";
import { requireOwner } from "../nodes/select-node.ts";

/** The personal worker in a directory of this machine. */
export type LocalWorker = {
  readonly clusterId: string;
  readonly nodeId: string;
  readonly storeId: string;
  /** As `user/NAME`. */
  readonly owner: string;
  readonly isRunning: boolean;
  /** The cluster has rejected it, because the node runs from another copy of the directory. */
  readonly isCopy: boolean;
};

/** Null if the directory is empty or missing. Throws if it contains anything else. */
export function findLocalWorker(host: HostNode): LocalWorker | null {
  const { directory } = host;
  if (host.find() === null) return null;
  requireOwner(directory);
  const { clusterId, nodeId, storeId } = orFail(directoryOwner(directory));
  const owner = personalOwner(directory)?.principal;
  if (owner === undefined) {
    const sentence = `${directory} contains node ${nodeId}, which is not a personal worker`;
    throw nlFailure("wrong_state", sentence, "use another directory: --dir DIR");
  }
  const [isRunning, isCopy] = [
    findAgentPid(directory) !== null,
    readSuperseded(directory) !== null,
  ];
  return { clusterId, nodeId, storeId, owner, isRunning, isCopy };
}
