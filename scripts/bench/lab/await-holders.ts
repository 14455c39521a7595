import { need } from "./running-cluster.ts";
import { connectClient, type UpCluster } from "./up-cluster.ts";

const POLL_MILLIS = 100;
const WAIT_MILLIS_MAX = 1_200_000;

/** Waits until this many nodes have the upload or the files of a job, and returns them. */
export async function awaitHolders(
  cluster: UpCluster,
  jobId: string,
  count: number,
): Promise<readonly string[]> {
  const client = connectClient(cluster);
  try {
    for (const start = performance.now(); performance.now() - start < WAIT_MILLIS_MAX;) {
      const locations = need(await client.getJob(jobId)).job?.data?.locations;
      const holders = locations?.find(({ content }) => content !== "output")?.holders ?? [];
      if (holders.length >= count) return holders;
      await Bun.sleep(POLL_MILLIS);
    }
    throw new Error(`the data of job ${jobId} did not reach ${count} nodes`);
  } finally {
    client.close();
  }
}
