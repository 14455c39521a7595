import { renameSync } from "node:fs";
import { join } from "node:path";
import type { Job } from "../../../engine/client/client.ts";
import type { GrpcClient } from "../../../engine/client/grpc-client.ts";
import { newJob } from "./jobs.ts";
import type { LocalCluster } from "./local-cluster.ts";
import { send } from "./processes.ts";
import { until } from "./until.ts";
import type { Witness } from "./witness.ts";

/** Suspect after 10 s, lost after 30 s, plus time for the restart. */
const LOST_MILLIS = 90_000;

export type Losses = {
  /** Agent and task host killed. */
  readonly dead: string;
  /**
   * Only the agent is killed, and the certificate is removed so that its task host reaches no
   * server and must stop the tasks by itself.
   */
  readonly headless: string;
  /** The jobs on those two nodes, before the loss. */
  readonly before: readonly Job[];
  /** The same jobs after all of them have finished or restarted. */
  readonly after: ReadonlyMap<string, Job>;
  readonly lostAfterMillis: number;
};

/**
 * Permanently removes two followers of five nodes while every node has jobs: some that may be
 * rerun, and some that must not (`once`).
 */
export async function loseNodes(cluster: LocalCluster, witness: Witness): Promise<Losses> {
  const client = cluster.client();
  const before = await fillNodes(client, cluster.nodeIds, witness);
  const leader = await cluster.leader();
  const [dead = "", headless = ""] = cluster.nodeIds.filter((id) => id !== leader);
  const isAffected = ({ nodeId }: Job) => nodeId === dead || nodeId === headless;
  const affected = before.filter(isAffected);
  await evictOldest(
    client,
    before.filter((job) => !isAffected(job)),
  );
  const killedAt = performance.now();
  for (const pid of [cluster.agentPid(dead), cluster.taskHostPid(dead)]) send(pid, "SIGKILL");
  const certificates = join(cluster.root, headless, "certs");
  renameSync(certificates, `${certificates}.away`);
  send(cluster.agentPid(headless), "SIGKILL");
  const after = await until(
    "every job of the lost nodes runs elsewhere or has ended",
    () => settled(client, affected),
    LOST_MILLIS,
  );
  return { dead, headless, before: affected, after, lostAfterMillis: performance.now() - killedAt };
}

/** Each node gets one job of each kind; with two slots per core they fit on any machine. */
async function fillNodes(
  client: GrpcClient,
  nodeIds: readonly string[],
  witness: Witness,
): Promise<readonly Job[]> {
  const onTerm = `kill $!; ${witness.line("end")}; exit 143`;
  const run = witness.script(`sleep 600 & trap '${onTerm}' TERM; wait`);
  const common = { run, driver: "plain", on_lost: "rerun", resources: { cpu: 0.1 } };
  const jobs = nodeIds.flatMap((node) =>
    ["again", "once"].map((name) =>
      newJob({ ...common, name, once: name === "once", prefer: { node } }),
    ),
  );
  for (const job of jobs) await client.submitJob(job);
  return until("all jobs run", async () => {
    const listed = await client.listJobs({ states: ["running"], limit: 100 });
    return listed.ok && listed.value.jobs.length === jobs.length && listed.value.jobs;
  });
}

/** On one core the jobs fill every node, leaving no capacity for the reruns. */
async function evictOldest(client: GrpcClient, jobs: readonly Job[]): Promise<void> {
  for (const { id } of jobs) await client.cancelJob(id);
  await until("the other nodes are empty", async () => {
    const found = await Promise.all(jobs.map(({ id }) => client.getJob(id)));
    return found.every((answer) => answer.ok && answer.value.job?.state === "cancelled");
  });
}

async function settled(
  client: GrpcClient,
  jobs: readonly Job[],
): Promise<ReadonlyMap<string, Job> | null> {
  const found = await Promise.all(jobs.map(({ id }) => client.getJob(id)));
  const now = found.flatMap((answer) => (answer.ok && answer.value.job ? [answer.value.job] : []));
  if (now.length < jobs.length) return null;
  const isSettled = now.every(
    ({ state, attempts }) => state === "failed" || (state === "running" && attempts.length > 1),
  );
  return isSettled ? new Map(now.map((job) => [job.id, job])) : null;
}
