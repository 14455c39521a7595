import type { Submission, WatchEvent } from "../../engine/client/client.ts";
import { type ConnectOptions, connect } from "../../engine/client/grpc-client.ts";
import { NodePool } from "../../engine/client/node-pool.ts";
import { readOutput } from "../../engine/client/output-reading.ts";
import { saveSnapshot } from "../../engine/client/save-snapshot.ts";
import { READ, type Rpc, UnaryCalls } from "../../engine/client/unary-calls.ts";
import type { JobId } from "../../engine/lib/ids.ts";
import type { Result } from "../../engine/lib/result.ts";
import { ClusterService, type ClusterStatus } from "../../proto/gen/nl/v1/cluster.ts";

/** A program written against the client of commit 0f29857. Never edit it to make it pass. */

const spec: Submission["spec"] = {
  name: "released",
  command: ["true"],
  image: "",
  driver: "auto",
  env: { A: "1" },
  labels: {},
  resources: { cpuMillis: 100, memoryBytes: 32 << 20, pids: 32 },
  timeoutMillis: 60_000,
  startTimeoutMillis: 60_000,
  killGraceMillis: 1_000,
  retries: { count: 0, backoffMillis: 500, maxBackoffMillis: 5_000, onExit: [], notOnExit: [] },
  onLost: "rerun",
  once: false,
  priority: 50,
  outputKeepBytes: 65_536,
};

const job = (n: number): Submission => ({ jobId: `00000000000${n}` as JobId, spec });

/** Submits in all three ways, and follows the first job to its end. */
export async function runJobs(options: ConnectOptions) {
  const client = connect(options);
  const { signal } = new AbortController();
  const stream = client.submitStream();
  const { jobId } = value(await client.submitJob(job(1)));
  const batch = value(await client.submitJobs([job(2)]));
  const streamed = value(await stream.submit(job(3)));
  stream.close();
  const { state } = value(await client.waitJob(jobId, signal));
  const output = await textOf(client.readOutput({ jobId }, signal));
  const listed = value(await client.listJobs({ name: "released" })).jobs.length;
  const env = value(await client.getJob(jobId, { stale: true })).job?.spec?.env;
  const cancelled = await client.cancelJob(job(2).jobId);
  const first = Promise.withResolvers<WatchEvent>();
  const watching = client.watch(
    { jobs: true, nodes: true, status: false, jobId: "", finishedLimit: 10 },
    (event) => (event.kind === "snapshot" ? first.resolve(event) : undefined),
  );
  const watched = (await first.promise).kind;
  watching.stop();
  client.close();
  const failures = [...batch, streamed].flatMap(({ failure }) => failure ?? []);
  return { failures, state, output, listed, env, cancelled: cancelled.ok, watched };
}

export async function administer(options: ConnectOptions) {
  const client = connect(options);
  const { signal } = new AbortController();
  const { nodeId } = value(await client.getStatus());
  const token = value(await client.createJoinToken({ lifetimeMillis: 0, uses: 0 }));
  value(await client.revokeJoinToken(token.tokenId));
  value(await client.drainNode({ nodeId, deadlineMillis: 1_000, message: "" }));
  value(await client.undrainNode(nodeId));
  const rejections = [
    await client.transferLeader("n9"),
    await client.promoteMember("n9"),
    await client.removeMember({ nodeId: "n9", deadlineMillis: 0 }),
  ].map((answer) => !answer.ok && answer.error.message.includes("n9"));
  const counts = [
    value(await client.listNodes()).nodes.length,
    value(await client.listMembers()).members.length,
    value(await client.listLog({ startIndex: 1, limit: 1 })).entries.length,
  ];
  const saved = (await Array.fromAsync(client.saveSnapshot(signal), value)).length > 1;
  client.close();
  return { rejections, counts, saved };
}

/** The exports below `connect`. */
export async function usePool(options: ConnectOptions) {
  const pool = new NodePool(options.addresses, options.credentials, options);
  const { signal } = new AbortController();
  const rpc: Rpc<object, ClusterStatus> = ClusterService.getStatus;
  const { nodeId } = value(await new UnaryCalls(pool, 10_000).call(rpc, {}, READ));
  const { jobId } = job(1);
  const request = {
    jobId,
    attempt: 0,
    follow: false,
    offset: 0,
    tailBytes: 0,
    untilJobOver: false,
  };
  const output = await textOf(readOutput(pool, request, { signal, patienceMillis: 10_000 }));
  const saved = (await Array.fromAsync(saveSnapshot(pool, signal), value)).length > 1;
  pool.close();
  return { nodeId, output, saved };
}

async function textOf(chunks: AsyncIterable<Result<{ data: Uint8Array }, unknown>>) {
  return Buffer.concat(await Array.fromAsync(chunks, (chunk) => value(chunk).data)).toString();
}

function value<T>(result: Result<T, unknown>): T {
  if (!result.ok) throw new Error(JSON.stringify(result.error));
  return result.value;
}
