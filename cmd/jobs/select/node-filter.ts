import type { Client, JobSelection } from "../../../engine/client/client.ts";
import { namedNode } from "../../../engine/model/node/named-node.ts";
import { NlFailure, orFail } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { jobPages, type Lister } from "./job-pages.ts";

type NodeFinder = Pick<Client, "listJobs" | "listNodes">;

/** Replaces a host name with its node. A selection by node includes array elements by default. */
export async function withNodeId(client: NodeFinder, given: JobSelection): Promise<JobSelection> {
  const { withElements = true, ...rest } = given;
  if (!given.nodeId && !given.array) return rest;
  return { ...rest, nodeId: await selectedNodeId(client, given), withElements };
}

/** A node that has left the cluster is known as long as one of its jobs is stored. */
export async function selectedNodeId(
  client: NodeFinder,
  { nodeId = "", stale = false }: JobSelection,
): Promise<string> {
  if (nodeId === "") return nodeId;
  const found = namedNode(orFail(await client.listNodes({ stale })).nodes, nodeId);
  if (found.ok) return found.value.id;
  for await (const { jobs } of jobPages(client, { nodeId, stale, withElements: true }, 1)) {
    if (jobs.length > 0) return nodeId;
  }
  throw new NlFailure(found.error);
}

export async function noteOmittedElements(
  client: Lister,
  selection: JobSelection,
  world: Pick<World, "err">,
): Promise<void> {
  if (!selection.nodeId || selection.array || selection.withElements) return;
  for await (const page of jobPages(client, { ...selection, withElements: true })) {
    const element = page.jobs.find(({ array }) => array !== "");
    if (element === undefined) continue;
    const remedy = selection.deadLetters
      ? `the queue has their arrays, such as ${element.array}`
      : `to select them, add their array, such as --array ${element.array}`;
    return world.err(
      `nl: this selection leaves out array elements on ${selection.nodeId}; ${remedy}\n`,
    );
  }
}
