import type { Client } from "../../../engine/client/client.ts";
import { BOOT_LABEL } from "../../../engine/model/node/machine-id.ts";
import { type NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { Replies } from "./messages.ts";

/**
 * Throws if the host's node is stopped there, but alive in another boot. Such a host is a clone
 * whose agent has never started, so nothing in its directory marks it as a copy.
 */
export async function rejectCopy(
  client: Client,
  { node, directory }: Replies["inspected"],
): Promise<void> {
  if (node?.bootLabel === undefined) return;
  const listed = orFail(await client.listNodes()).nodes.find(({ id }) => id === node.nodeId);
  if (listed?.liveness !== "alive") return;
  const bootLabel = listed.labels[BOOT_LABEL];
  if (bootLabel === undefined || bootLabel === node.bootLabel) return;
  throw copyFailure(directory, node.nodeId, "if this machine has just rebooted, try again; ");
}

export const copyFailure = (directory: string, nodeId: string, otherHint = ""): NlFailure =>
  nlFailure(
    "wrong_state",
    `${directory} is a copy of node ${nodeId}, which runs from another directory`,
    `${otherHint}to add this machine, move the directory away and run nl cluster add (nl help nodes)`,
  );
