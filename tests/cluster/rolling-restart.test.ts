import { afterAll, beforeAll, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { selfCommand } from "../../cmd/cli/process/self-command.ts";
import type { Job } from "../../engine/client/client.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { send } from "./harness/processes.ts";
import { until } from "./harness/until.ts";
import { Witness } from "./harness/witness.ts";

/**
 * Maintenance does not affect jobs: each agent in turn is down for longer than its lease, while its
 * task host reports for it. An overloaded machine can delay those reports until the node is lost,
 * and nl then rightly repeats an ordinary job. Each node therefore also runs a job with `lost_after`,
 * which only a bug can repeat.
 */

const PRELOAD = join(import.meta.dir, "harness", "short-leases.ts");
/** The lease is 7.5 s, and a node that is silent for 10.5 s is lost. */
const AWAY_MILLIS = 11_500;
/** Three outages and three starts on a possibly busy machine. */
const WAIT_MILLIS = 60_000;

const lab = new Lab();
const witness = new Witness(lab.path("witness"));
const stop = lab.path("stop");
let cluster: LocalCluster;
let client: GrpcClient;

beforeAll(async () => {
  cluster = await LocalCluster.allocate(lab, "dev");
  await cluster.found();
  for (const id of cluster.nodeIds) start(id);
  await cluster.leader();
  client = cluster.client();
  // A node that registers after the jobs are placed would get none.
  await until("all nodes take work", async () => {
    const listed = await client.listNodes();
    // Until it reports its resources, a node is alive but has no capacity.
    return listed.ok && listed.value.nodes.filter(({ slots }) => slots > 0).length === 3;
  });
});

afterAll(() => lab.close());

const agents = new Map<string, Bun.Subprocess>();

function start(id: string): void {
  const [bun = "", ...words] = selfCommand("agent", "--dir", join(cluster.root, id));
  const argv = [bun, "--preload", PRELOAD, ...words, "--driver", "plain"];
  agents.set(id, Bun.spawn(argv, { env: lab.env, stdio: ["ignore", "ignore", "ignore"] }));
}

async function kill(id: string): Promise<void> {
  const agent = agents.get(id);
  if (agent === undefined) throw new Error(`${id} was not started`);
  send(agent.pid, "SIGKILL");
  await agent.exited;
}

const livenessOf = async (id: string): Promise<string | undefined> => {
  const listed = await client.listNodes();
  return listed.ok ? listed.value.nodes.find((node) => node.id === id)?.liveness : undefined;
};

test("a rolling restart stops no job, and only a lost node repeats one, without an overlap", async () => {
  const ordinaryIds = await startOnEachNode({});
  const lostAfterIds = await startOnEachNode({ lost_after: "1h" });

  for (const id of cluster.nodeIds) await restart(id);
  writeFileSync(stop, "");

  const ordinary = await Promise.all(ordinaryIds.map(finished));
  const withLostAfter = await Promise.all(lostAfterIds.map(finished));
  const jobs = [...ordinary, ...withLostAfter];
  const history = jobs.map(describeAttempts).join("\n");
  const isRepeated = ({ id }: Job): boolean => witness.starts(id) > 1;
  expect(witness.overlapping(), history).toEqual([]);
  expect(witness.startedTwice(), history).toEqual([]);
  expect(
    jobs.filter(({ state }) => state !== "completed").map(({ id }) => id),
    history,
  ).toEqual([]);
  expect(jobs.flatMap(unexplainedStarts), history).toEqual([]);
  expect(
    withLostAfter.filter(isRepeated).map(({ id }) => id),
    history,
  ).toEqual([]);
  // If task hosts did not report for their agents, every outage would lose its node.
  expect(ordinary.every(isRepeated), history).toBe(false);
});

/** Returns jobs that run until `stop` exists. They can move, because they only prefer their node. */
async function startOnEachNode(
  fields: Readonly<Record<string, string>>,
): Promise<readonly string[]> {
  const run = witness.script(`while [ ! -e ${stop} ]; do sleep 0.2; done`);
  const startOn = async (node: string): Promise<string> => {
    const job = newJob({
      run,
      on_lost: "rerun",
      resources: { cpu: 0.1 },
      prefer: { node },
      ...fields,
    });
    await client.submitJob(job);
    await until(`a job runs on ${node}`, async () => {
      const found = await client.getJob(job.jobId);
      const { state, nodeId } = (found.ok && found.value.job) || {};
      return state === "running" && nodeId === node && witness.starts(job.jobId) > 0;
    });
    return job.jobId;
  };
  return Promise.all(cluster.nodeIds.map(startOn));
}

/** The other nodes must run a new job while the agent is down. */
async function restart(id: string): Promise<void> {
  await kill(id);
  const back = Bun.sleep(AWAY_MILLIS);
  const short = newJob({ run: "true", resources: { cpu: 0.1 } });
  await client.submitJob(short);
  expect(await finished(short.jobId)).toMatchObject({ state: "completed" });
  await back;
  await until(`${id} is missed`, async () =>
    ["suspect", "lost"].includes((await livenessOf(id)) ?? ""),
  );
  start(id);
  await until(`${id} takes work again`, async () => (await livenessOf(id)) === "alive");
}

async function finished(jobId: string): Promise<Job> {
  const ended = await client.waitJob(jobId, AbortSignal.timeout(WAIT_MILLIS));
  const found = await client.getJob(jobId);
  const job = found.ok ? found.value.job : undefined;
  if (job === undefined) throw new Error(`${jobId} cannot be read: ${Bun.inspect(found)}`);
  if (!ended.ok) throw new Error(`${ended.error.message}\n${describeAttempts(job)}`);
  return job;
}

/** The attempts that ran after an earlier one, although the record has no lost node between them. */
function unexplainedStarts({ id, attempts }: Job): readonly string[] {
  const started = witness
    .events()
    .filter(({ event, job }) => event === "start" && job === id)
    .map(({ attempt }) => Number(attempt));
  const causeOf = (number: number) => attempts.find((one) => one.number === number)?.cause;
  return started
    .filter(
      (number, at) =>
        causeOf(number) === undefined ||
        (at > 0 && causeOf((started[at - 1] ?? 0) + 1) !== "node-lost"),
    )
    .map((number) => `${id}.${number}`);
}

/** What the cluster recorded, and then what the tasks themselves wrote. */
function describeAttempts({ id, state, attempts }: Job): string {
  const time = (millis: number): string => (millis === 0 ? "-" : new Date(millis).toISOString());
  const recorded = attempts.map(
    (one) =>
      `  attempt ${one.number} on ${one.nodeId} (${one.cause}): ${time(one.startedAt)} to ` +
      `${time(one.finishedAt)}, ${[one.state, one.end, one.detail].filter(Boolean).join(", ")}`,
  );
  const events = witness.events().filter(({ job }) => job === id);
  const witnessed = events.map(({ event, attempt }) => `${event} ${attempt}`).join(", ");
  return [`${id}: ${state}`, ...recorded, `  witnessed: ${witnessed}`].join("\n");
}
