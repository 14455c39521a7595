import type { Client, Job, Node } from "../../../engine/client/client.ts";
import { plainSpec } from "../../../engine/documents/jobs/plain-spec.ts";
import { type JobId, mintJobId } from "../../../engine/model/ids.ts";
import { bunRandom } from "../../../engine/node/bun-platform.ts";
import { type NlFailure, nlFailure, orFail } from "../../cli/nl-failure.ts";

const POLL_MILLIS = 250;
/** A node that runs other jobs for this long, and has no free slot for the test job, evidently works. */
const BUSY_MILLIS = 10_000;
const PRIORITY_MAX = 100;

/** Submits a job that only this node can run. It goes before the jobs that already wait. */
export async function submitTestJob(client: Client, nodeId: string): Promise<JobId> {
  const jobId = mintJobId((n) => bunRandom().below(n));
  const spec = {
    ...plainSpec(["true"]),
    name: "nl-cluster-add",
    priority: PRIORITY_MAX,
    require: [`node=${nodeId}`],
  };
  orFail(await client.submitJob({ jobId, spec }));
  return jobId;
}

/** Waits until the job has completed, or cannot run for a harmless reason. Returns which. */
export async function awaitTestJob(
  client: Client,
  {
    jobId,
    nodeId,
    signal,
  }: { readonly jobId: JobId; readonly nodeId: string; readonly signal: AbortSignal },
): Promise<string> {
  const startedAt = performance.now();
  for (;;) {
    const { job, remedy } = orFail(await client.getJob(jobId));
    if (job?.state === "completed") return `ran job ${jobId}`;
    if (job === undefined || job.finishedAt > 0) {
      throw nlFailure("refused", describeJob(jobId, job), `see: nl inspect ${jobId}`);
    }
    const node = orFail(await client.listNodes()).nodes.find(({ id }) => id === nodeId);
    const reason = harmlessReason(job, node, performance.now() - startedAt);
    if (reason !== null) return reason;
    if (signal.aborted) throw timedOut(job, node, remedy);
    await Bun.sleep(POLL_MILLIS);
  }
}

function harmlessReason(job: Job, node: Node | undefined, waitedMillis: number): string | null {
  if (job.state !== "pending" || node === undefined || !isConnected(node)) return null;
  if (node.slots === 0) return "ran no job: it is only a server";
  if (node.eligibility !== "ready") return "ran no job: it is drained";
  return node.running > 0 && waitedMillis > BUSY_MILLIS ? "runs other jobs" : null;
}

function timedOut(job: Job, node: Node | undefined, remedy = ""): NlFailure {
  if (node === undefined || !isConnected(node)) {
    const hint =
      "the host must reach the servers' gRPC ports, and they a new server's: nl help nodes";
    return nlFailure("timed_out", "the node has no contact with the cluster", hint);
  }
  const hint = remedy.replace(/^(?:restart \S+ with )?nl agent --/, "repeat the command with --");
  return nlFailure("timed_out", describeJob(job.id, job), hint || "to wait longer: --timeout TIME");
}

/** A node reports its CPUs when it first registers. */
const isConnected = ({ liveness, cpuMillis }: Node): boolean =>
  liveness === "alive" && cpuMillis > 0;

function describeJob(id: string, job: Job | undefined): string {
  if (job === undefined) return `job ${id} was removed`;
  const reason = job.waitingFor || job.detail || job.reason;
  return `job ${id} is ${job.state}${reason ? `: ${reason}` : ""}`;
}
