import type { Client, JobSelection } from "../../../engine/client/client.ts";
import { isJobId } from "../../../engine/model/ids.ts";
import { namedNode } from "../../../engine/model/node/named-node.ts";
import { NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";
import type { World } from "../../cli/world.ts";
import { resolveLatestRun } from "../submit/resolve-job-id.ts";
import { jobPages } from "./job-pages.ts";

type Finder = Pick<Client, "listJobs" | "getFlow" | "getJob" | "listNodes">;

/**
 * Replaces the names of a node and an array with their ids, and throws if one is unknown. A selection
 * by node includes array elements. With `withElements: false` it reports that it leaves them out.
 */
export async function resolveSelection(
  client: Finder,
  given: JobSelection,
  world: Pick<World, "err">,
): Promise<JobSelection> {
  const { withElements = true, ...rest } = given;
  if (!given.nodeId && !given.array) return rest;
  const nodeId = await selectedNodeId(client, given);
  const selection = { ...rest, nodeId, withElements };
  if (given.array) return { ...selection, ...(await selectedArray(client, given)) };
  const note = await omissionNote(client, selection);
  if (note !== null) world.err(`nl: ${note}\n`);
  return selection;
}

/** A node that has left the cluster is known as long as one of its jobs is stored. */
export async function selectedNodeId(
  client: Finder,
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

async function selectedArray(
  client: Finder,
  { array = "", stale }: JobSelection,
): Promise<JobSelection> {
  // Finding a job needs a quorum.
  if (stale && isJobId(array)) return { array };
  const { id, isByName } = await resolveLatestRun(client, array);
  const { job } = orFail(await client.getJob(id));
  if (job?.spec?.array === undefined || job.array !== "") {
    throw nlFailure("invalid_argument", `job ${id} is not an array`, "give its id without --array");
  }
  return { array: job.id, ...(isByName && { latestRuns: true }) };
}

async function omissionNote(client: Finder, selection: JobSelection): Promise<string | null> {
  if (selection.withElements) return null;
  const omits = `this selection leaves out array elements on ${selection.nodeId}`;
  for await (const page of jobPages(client, { ...selection, withElements: true })) {
    const element = page.jobs.find(({ array }) => array !== "");
    if (element === undefined) continue;
    return selection.deadLetters
      ? `${omits}; the queue has their arrays, such as ${element.array}`
      : `${omits}; to select them, add their array, such as --array ${element.array}`;
  }
  return null;
}
