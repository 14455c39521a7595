import { join } from "node:path";
import { clientDirectory } from "../../../cmd/data-root/cluster-file.ts";
import { CERTIFICATE_FILES } from "../../../engine/security/certificates/certificate-files.ts";
import { benchSpec, freshId } from "../lab/payload.ts";
import { need } from "../lab/running-cluster.ts";
import { median } from "../lab/statistics.ts";
import { nlCommand, run } from "../lab/up-cluster.ts";
import { type HollowCluster, until, WAIT_MILLIS_MAX } from "./hollow-cluster.ts";
import type { Figure, Scenario } from "./scenario.ts";
import { SLOTS } from "./worker-fleet.ts";

const ELEMENTS = 10_000;
const ARRAY_ROUNDS = 3;
const [FEW_WORKERS, MANY_WORKERS] = [3, 200];
/** Tasks start and end before, during and after the change of the leader. */
const TASK_MILLIS = { least: 5_000, most: 15_000 };
const JOBS_PER_SLOT = 3;

export const THREE_SERVERS: Scenario = {
  servers: 3,
  workers: 300,
  parts: { arrays: measureArrays, failover: measureFailover },
};

async function measureArrays(cluster: HollowCluster, workers: number): Promise<readonly Figure[]> {
  const many = Math.min(workers, MANY_WORKERS);
  const [withFew, withMany] = [
    await elementMillis(cluster, FEW_WORKERS),
    await elementMillis(cluster, many),
  ];
  const [, listMillis] = await Promise.all([runArray(cluster), timeNodeList(cluster, workers)]);
  return [
    { name: `CPU per element with ${FEW_WORKERS} workers, ms`, value: withFew },
    { name: `CPU per element with ${many} workers, ms`, value: withMany },
    { name: "their ratio", value: withMany / withFew, atMost: 1.5 },
    { name: "workers without a job", value: cluster.fleet.idleCount, atMost: 0 },
    { name: "nl node ls under load, ms", value: listMillis, atMost: 1_000 },
  ];
}

/** The first array only warms up. */
async function elementMillis(cluster: HollowCluster, workers: number): Promise<number> {
  await cluster.fleet.growTo(workers);
  const rounds: number[] = [];
  while (rounds.length <= ARRAY_ROUNDS)
    rounds.push(await cluster.cpuMillisOf(() => runArray(cluster)));
  return median(rounds.slice(1)) / ELEMENTS;
}

async function runArray({ client }: HollowCluster): Promise<void> {
  const jobId = freshId();
  const array = { count: ELEMENTS, maxParallel: 0, items: [], only: [] };
  need(await client.submitJob({ jobId, spec: { ...benchSpec("nodes", ["true"]), array } }));
  const { state, detail } = need(await client.waitJob(jobId, AbortSignal.timeout(WAIT_MILLIS_MAX)));
  if (state !== "completed") throw new Error(`the array is ${state}: ${detail}`);
}

async function timeNodeList(cluster: HollowCluster, workers: number): Promise<number> {
  const { ca, client } = CERTIFICATE_FILES;
  const path = (file: string): string => join(clientDirectory(cluster.root), file);
  const { exitCode, output, millis } = await run(
    nlCommand(
      cluster.binary,
      ...["node", "ls", "--addr", cluster.addresses.join(","), "--ca-cert", path(ca.certificate)],
      ...["--cert", path(client.certificate), "--key", path(client.key)],
    ),
  );
  const isComplete = exitCode === 0 && output.match(/^w\d+ /gm)?.length === workers;
  if (!isComplete) throw new Error(`nl node ls does not list every worker:\n${output}`);
  return millis;
}

/** Workers call the first server until it fails, so the kill also breaks every connection. */
async function measureFailover(
  cluster: HollowCluster,
  workers: number,
): Promise<readonly Figure[]> {
  const { fleet, client } = cluster;
  await fleet.growTo(workers);
  const completed = async () => need(await client.getStatus()).counts?.completed ?? 0;
  const before = { completed: await completed(), started: fleet.startCounts.size };
  const jobs = JOBS_PER_SLOT * SLOTS * workers;
  const { least, most } = TASK_MILLIS;
  fleet.taskMillis = () => least + Math.random() * (most - least);
  fleet.takeLeaseAges();
  await cluster.submit(jobs);
  await until(() => fleet.startCounts.size - before.started >= SLOTS * workers);
  await cluster.transferTo(1);
  await cluster.untilRenewed();
  await cluster.transferTo(0);
  await cluster.untilRenewed();
  const waiting = jobs - (fleet.startCounts.size - before.started);
  await cluster.stopFirst("SIGKILL");
  await cluster.untilRenewed();
  await cluster.untilIdle();
  const { expired, oldestMillis } = fleet.takeLeaseAges();
  const { events } = need(await client.listEvents({ limit: 0, nodeId: "" }));
  const lost = events.filter(({ nodeId, state }) => nodeId.startsWith("w") && state === "lost");
  const repeated = [...fleet.startCounts.values()].filter((count) => count > 1);
  const done = Math.min(
    (await completed()) - before.completed,
    fleet.startCounts.size - before.started,
  );
  return [
    { name: "jobs waiting at the kill", value: waiting, atLeast: 1 },
    { name: "jobs not run or not completed", value: jobs - done, atMost: 0 },
    { name: "jobs started twice", value: repeated.length, atMost: 0 },
    { name: "workers declared lost", value: lost.length, atMost: 0 },
    { name: "expired leases", value: expired, atMost: 0 },
    { name: "oldest lease, s", value: oldestMillis / 1000 },
  ];
}
