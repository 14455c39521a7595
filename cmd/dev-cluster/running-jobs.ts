import { NlFailure } from "../cli/nl-failure.ts";
import { connectTo } from "../connection/connect.ts";
import { clientDirectory, type LocalCluster, localRpcAddress } from "../data-root/cluster-file.ts";
import { agentPid } from "../data-root/node-process.ts";

const REQUEST_TIMEOUT_MILLIS = 1_000;
const LISTED_MAX = 20;

/**
 * Ids of the running jobs of the local cluster from a stale read, newest first. Empty if no node
 * responds quickly, since the cluster is about to be stopped anyway.
 */
export async function runningJobs(
  root: string,
  cluster: LocalCluster | null,
): Promise<readonly string[]> {
  const running = (cluster?.nodes ?? []).filter(({ id }) => agentPid(root, id) !== null);
  if (running.length === 0) return [];
  try {
    return await queryRunningJobs(running.map(localRpcAddress), clientDirectory(root));
  } catch (error) {
    if (error instanceof NlFailure) return []; // A certificate that cannot be read.
    throw error;
  }
}

async function queryRunningJobs(
  addresses: readonly string[],
  directory: string,
): Promise<readonly string[]> {
  const client = await connectTo(addresses, directory, REQUEST_TIMEOUT_MILLIS);
  try {
    const listed = await client.listJobs({ states: ["running"], limit: LISTED_MAX, stale: true });
    return listed.ok ? listed.value.jobs.map(({ id }) => id) : [];
  } finally {
    client.close();
  }
}
