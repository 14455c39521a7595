import { NlFailure } from "../cli/nl-failure.ts";
import { connectTo } from "../connection/connect.ts";
import { addressOf, clientDirectory, type LocalCluster } from "../data-root/cluster-file.ts";
import { agentPid } from "../data-root/node-process.ts";

const ASK_MILLIS = 1_000;
const SHOWN_MAX = 20;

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
    return await ask(running.map(addressOf), clientDirectory(root));
  } catch (error) {
    if (error instanceof NlFailure) return []; // A certificate that cannot be read.
    throw error;
  }
}

async function ask(addresses: readonly string[], directory: string): Promise<readonly string[]> {
  const client = await connectTo(addresses, directory, ASK_MILLIS);
  try {
    const listed = await client.listJobs({ states: ["running"], limit: SHOWN_MAX, stale: true });
    return listed.ok ? listed.value.jobs.map(({ id }) => id) : [];
  } finally {
    client.close();
  }
}
