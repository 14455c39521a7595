import { basename, dirname } from "node:path";
import { isLogLocked } from "../../engine/node/is-log-locked.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { agentFile, localNodes, nodeDirectory } from "./cluster-file.ts";
import { otherOrigin } from "./process-file.ts";

/** Throws if a node of the cluster runs on another machine that shares `root`, as over NFS. */
export function rejectClusterElsewhere(root: string): void {
  for (const { id } of localNodes(root)) rejectNodeElsewhere(nodeDirectory(root, id));
}

/** The record alone could be from before a reboot, a crash or a move, so the log's lock decides. */
export function rejectNodeElsewhere(directory: string): void {
  const machine = otherOrigin(agentFile(dirname(directory), basename(directory)));
  if (machine === null || !isLogLocked(directory)) return;
  throw nlFailure(
    "refused",
    `the node in ${directory} is running on ${machine || "another machine"}; nothing was changed`,
    "run nl there, or give this machine its own cluster: export NL_DATA_DIR=DIR",
  );
}
