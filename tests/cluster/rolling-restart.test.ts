import { afterAll, beforeAll, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { selfCommand } from "../../cmd/cli/process/self-command.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { send } from "./harness/processes.ts";
import { until } from "./harness/until.ts";
import { Witness } from "./harness/witness.ts";

/** Maintenance does not affect jobs: each node in turn is down for longer than its lease. */

const PRELOAD = join(import.meta.dir, "harness", "short-leases.ts");
/** The lease is 7.5 s, and a node that is silent for 10.5 s is lost. */
const AWAY_MILLIS = 11_500;
const JOBS = 6;
/** Three outages and three starts on a possibly busy machine. */
const TEST_MILLIS = 240_000;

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

const jobsIn = async (state: string) => {
  const listed = await client.listJobs({ states: [state], limit: 100 });
  return listed.ok ? listed.value.jobs : [];
};

test(
  "a rolling restart starts no job twice and delays none",
  async () => {
    const run = witness.script(`while [ ! -e ${stop} ]; do sleep 0.2; done`);
    const long = Array.from({ length: JOBS }, (_, i) => {
      const node = cluster.nodeIds[i % 3];
      return newJob({ run, resources: { cpu: 0.1 }, prefer: { node } });
    });
    for (const job of long) await client.submitJob(job);
    await until("all jobs run", async () => (await jobsIn("running")).length === JOBS);
    const nodes = new Set((await jobsIn("running")).map(({ nodeId }) => nodeId));

    for (const id of cluster.nodeIds) {
      await kill(id);
      const back = Bun.sleep(AWAY_MILLIS);
      const short = newJob({ run: "true", resources: { cpu: 0.1 } });
      await client.submitJob(short);
      await until("a short job ends meanwhile", async () => {
        const found = await client.getJob(short.jobId);
        return found.ok && found.value.job?.state === "completed";
      });
      await back;
      expect(await livenessOf(id)).toBe("suspect");
      start(id);
      await until(`${id} takes work again`, async () => (await livenessOf(id)) === "alive");
    }
    expect(await jobsIn("running")).toHaveLength(JOBS);
    writeFileSync(stop, "");

    await until("all have ended", async () => (await jobsIn("completed")).length === JOBS + 3);
    expect(nodes.size).toBe(3);
    for (const { jobId } of long) {
      const found = await client.getJob(jobId);
      expect(found.ok && found.value.job?.attempts.length, Bun.inspect(found)).toBe(1);
      expect(witness.starts(jobId)).toBe(1);
    }
  },
  TEST_MILLIS,
);
