import type { Client } from "../../engine/client/client.ts";
import { counted } from "../../engine/ui/view/format.ts";
import { NlFailure } from "../cli/nl-failure.ts";
import { addedServers, connectTo } from "../connection/connect.ts";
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

/** Reports what the nodes that have joined will do once these local nodes have stopped. */
export async function reportOtherNodes({ root, cluster, only, report }: Stopping): Promise<void> {
  const running = cluster.nodes.filter(({ id }) => agentPid(root, id) !== null);
  // The cluster may be running without this machine.
  const addresses = running.length > 0 ? running.map(localRpcAddress) : addedServers(root, cluster);
  if (addresses.length === 0) return;
  const local = cluster.nodes.map(({ id }) => id);
  const remaining = running.map(({ id }) => id).filter((id) => only !== undefined && id !== only);
  let client: Client | undefined;
  try {
    client = await connectTo(addresses, clientDirectory(root), REQUEST_TIMEOUT_MILLIS);
    const note = await otherNodesNote(client, local, remaining);
    if (note !== null) report(`! ${note}\n`);
  } catch (error) {
    if (!(error instanceof NlFailure)) throw error; // A certificate that cannot be read.
  } finally {
    client?.close();
  }
}

/** `remaining` are those of the `local` nodes that keep running. Null if nothing is to report. */
export async function otherNodesNote(
  client: Pick<Client, "listNodes" | "listMembers" | "getLiveUsage">,
  local: readonly string[],
  remaining: readonly string[],
): Promise<string | null> {
  const listed = await client.listNodes({ stale: true });
  if (!listed.ok || listed.value.nodes.every(({ id }) => local.includes(id))) return null;
  const found = await client.listMembers();
  if (!found.ok) return null;
  const voters = found.value.members.filter(({ role }) => role === "voter" || role === "leader");
  const left = voters.filter(({ nodeId, liveness, known, active }) =>
    local.includes(nodeId)
      ? remaining.includes(nodeId)
      : liveness === "alive" && (active || !known),
  );
  if (2 * left.length > voters.length) return remaining.length === 0 ? continuation(left) : null;
  const elsewhere = voters.filter(({ nodeId }) => !local.includes(nodeId));
  const mayContinue = remaining.length === 0 && 2 * elsewhere.length > voters.length;
  const later = mayContinue ? continuation(elsewhere, " once enough of them respond") : null;
  return [later, await strandedJobs(client, local)].filter(Boolean).join("; ") || null;
}

function continuation(voters: readonly { readonly nodeId: string }[], condition = ""): string {
  const names = voters.map(({ nodeId }) => nodeId).join(" ");
  return `the cluster and its schedules continue on ${names}${condition}; to stop those too, run nl node stop on their machines`;
}

async function strandedJobs(
  client: Pick<Client, "getLiveUsage">,
  local: readonly string[],
): Promise<string | null> {
  // Unlike the list of jobs, this has the elements of arrays.
  const usage = await client.getLiveUsage();
  const jobs = usage.ok ? usage.value.jobs : [];
  const ids = jobs.filter(({ nodeId }) => !local.includes(nodeId)).map(({ jobId }) => jobId);
  if (ids.length === 0) return null;
  return `without a leader, other nodes may stop ${counted(ids.length, "running job")}: ${ids.join(" ")}`;
}
