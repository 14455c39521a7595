import type { Client } from "../../engine/client/client.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { connectTo } from "../connection/connect.ts";
import { clientDirectory, type LocalCluster, localRpcAddress } from "../data-root/cluster-file.ts";
import { agentPid } from "../data-root/node-process.ts";

/** A cluster that does not respond must not delay its shutdown for long. */
const REQUEST_TIMEOUT_MILLIS = 3_000;

type Stopping = {
  readonly root: string;
  readonly cluster: LocalCluster;
  /** Default all nodes. */
  readonly only: string | undefined;
  readonly report: (line: string) => void;
};

/** Names the jobs on other nodes whose lease expires once these local nodes have stopped. */
export async function reportStrandedJobs({ root, cluster, only, report }: Stopping): Promise<void> {
  const running = cluster.nodes.filter(({ id }) => agentPid(root, id) !== null);
  if (running.length === 0) return;
  const local = cluster.nodes.map(({ id }) => id);
  const remaining = running.map(({ id }) => id).filter((id) => only !== undefined && id !== only);
  let client: Client | undefined;
  try {
    const addresses = running.map(localRpcAddress);
    client = await connectTo(addresses, clientDirectory(root), REQUEST_TIMEOUT_MILLIS);
    const ids = await strandedJobs(client, local, remaining);
    if (ids.length === 0) return;
    const jobs = counted(ids.length, "running job");
    report(`! without a leader, other nodes may stop ${jobs}: ${ids.join(" ")}\n`);
  } catch (error) {
    if (!(error instanceof NlFailure)) throw error; // A certificate that cannot be read.
  } finally {
    client?.close();
  }
}

/** Empty if the cluster keeps its quorum with the `remaining` ones of the `local` nodes. */
export async function strandedJobs(
  client: Pick<Client, "listNodes" | "getLiveUsage">,
  local: readonly string[],
  remaining: readonly string[],
): Promise<readonly string[]> {
  const listed = await client.listNodes({ stale: true });
  const nodes = listed.ok ? listed.value.nodes : [];
  const servers = nodes.filter(({ roles }) => roles.includes("server"));
  const left = servers.filter(({ id, liveness }) =>
    local.includes(id) ? remaining.includes(id) : liveness === "alive",
  );
  if (2 * left.length > servers.length || nodes.every(({ id }) => local.includes(id))) return [];
  // Unlike the list of jobs, this has the elements of arrays.
  const usage = await client.getLiveUsage();
  const jobs = usage.ok ? usage.value.jobs : [];
  return jobs.filter(({ nodeId }) => !local.includes(nodeId)).map(({ jobId }) => jobId);
}
