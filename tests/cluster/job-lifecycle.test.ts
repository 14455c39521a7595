import { afterAll, beforeAll, describe, expect, test } from "bun:test";
import { writeFileSync } from "node:fs";
import type { Job } from "../../engine/client/client.ts";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { newJob } from "./harness/jobs.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { type Losses, loseNodes } from "./harness/lose-nodes.ts";
import { isAlive } from "./harness/processes.ts";
import { readAllOutput } from "./harness/read-all-output.ts";
import { until } from "./harness/until.ts";
import { Witness } from "./harness/witness.ts";

/** The job lifecycle on real nodes: cancel, timeout, restart, drain and node loss. */

/** The task of a cancelled job exits within its grace period + 5 s. */
const EXIT_MILLIS = 5_000;

const lab = new Lab();
const witness = new Witness(lab.path("witness"));
const losers = new Witness(lab.path("losers"));
const [cluster, large] = await Promise.all([
  LocalCluster.allocate(lab, "dev"),
  LocalCluster.allocate(lab, "large"),
]);
let client: GrpcClient;
let losing: Promise<Losses>;

beforeAll(async () => {
  await cluster.up("--driver", "plain");
  await large.up("--driver", "plain", "--nodes", "5");
  client = cluster.client();
  // Takes half a minute of waiting: the other tests run meanwhile.
  losing = loseNodes(large, losers);
  losing.catch(() => {});
});
afterAll(() => lab.close());

test("a list without a quorum reports how stale it is", async () => {
  const listed = await cluster.nl(["ps", "--stale"]);

  expect(listed.code).toBe(0);
  expect(listed.stderr).toMatch(
    /^stale read: the node was last up to date at most \d+\.\d s ago$/m,
  );
});

test("nl dlq retries and drops only jobs that have failed", async () => {
  const running = await start(witness.script("sleep 600"));
  const finished = async (program: string) =>
    (await cluster.nl(["submit", "--wait", "--", program])).stdout.trim();
  const ids = [running, await finished("true"), await finished("false")];

  for (const verb of ["retry", "drop"]) {
    const answers = await Promise.all(ids.map((id) => cluster.nl(["dlq", verb, id])));

    expect([verb, ...answers.map(({ code }) => code)]).toEqual([verb, 4, 4, 0]);
  }
  await cluster.nl(["cancel", running]);
});

test("a plain job that needs a sandbox does not start", async () => {
  const { code } = await cluster.nl(["run", "--tmp", "1Mi", "--", "true"]);

  expect(code).toBe(125);
});

describe("a cancel", () => {
  test("sends TERM first, and a job that handles it exits within its grace period", async () => {
    const id = await start(witness.script("sleep 600 & trap 'echo bye; exit 0' TERM; wait"));

    const cancelled = await cluster.nl(["cancel", id]);
    const waited = await cluster.nl(["wait", id]);

    expect(cancelled.stdout).toBe(`${id} cancelling\n`);
    expect(waited.code).toBe(143);
    expect((await readAllOutput(client, id)).stdout).toBe("bye\n");
    expect((await fetchJob(id)).state).toBe("cancelled");
  });

  test("kills a job that ignores TERM after the grace period", async () => {
    const id = await start(witness.script("trap '' TERM; while :; do sleep 0.2; done"), {
      kill_grace: "1s",
    });
    const pid = pidOf(id);
    const from = performance.now();

    await cluster.nl(["cancel", id]);
    const waited = await cluster.nl(["wait", id]);

    expect(waited.code).toBe(143);
    expect((await fetchJob(id)).state).toBe("cancelled");
    await until("the task is gone", () => !isAlive(pid), EXIT_MILLIS);
    expect(performance.now() - from).toBeGreaterThan(1_000);
  });
});

describe("a timeout", () => {
  test("stops the job and its whole process group, exit 124", async () => {
    const body = `sleep 600 & echo $! > ${lab.path("child")}; wait`;

    const run = await cluster.nl(["run", "--timeout", "1s", "--", "sh", "-c", body]);

    expect(run.code).toBe(124);
    expect(run.stderr).toContain("timeout");
    const child = Number(await Bun.file(lab.path("child")).text());
    await until("the job's child is gone", () => !isAlive(child), EXIT_MILLIS);
  });
});

describe("an agent that is killed and restarted", () => {
  test("recovers its tasks with complete output, also those that finished meanwhile", async () => {
    const stop = lab.path("stop-ticking");
    const ticking =
      "i=0; while [ ! -e STOP ]; do echo tick $i; i=$((i+1)); sleep 0.05; done; echo ticked $i";
    const long = await start(witness.script(ticking.replace("STOP", stop)));
    const { nodeId } = await fetchJob(long);
    const away = lab.path("away");
    const brief = witness.script(`while [ ! -e ${away} ]; do sleep 0.05; done; echo while away`);
    const ends = await startOn(nodeId, brief);
    const host = cluster.taskHostPid(nodeId);

    await cluster.kill(nodeId);
    writeFileSync(away, "");
    await until("one of them ends while nl is away", () => !witness.unfinished().includes(ends));
    cluster.start(nodeId);
    await until("its exit is reported", async () => (await fetchJob(ends)).state === "completed");
    writeFileSync(stop, "");
    await until("the other one ends", async () => (await fetchJob(long)).state === "completed");

    expect(cluster.taskHostPid(nodeId)).toBe(host);
    expect((await readAllOutput(client, ends)).stdout).toBe("while away\n");
    const { stdout, skippedBytes } = await readAllOutput(client, long);
    const lines = stdout.trimEnd().split("\n");
    const ticks = lines.slice(0, -1);
    expect(ticks).toEqual(ticks.map((_, i) => `tick ${i}`));
    expect(lines.at(-1)).toBe(`ticked ${ticks.length}`);
    expect(skippedBytes).toBe(0);
    expect((await fetchJob(long)).attempts).toHaveLength(1);
    expect((await fetchJob(ends)).attempts).toHaveLength(1);
  });

  test("does not interrupt nl run that follows a job on that node", async () => {
    const stop = lab.path("stop-following");
    const script = witness.script(
      `echo before; while [ ! -e ${stop} ]; do sleep 0.05; done; echo after`,
    );
    const { jobId } = newJob({ run: "true" });
    const run = cluster.nl(["run", "--id", jobId, "--", "sh", "-c", script]);
    await until("the job runs", async () => (await fetchState(jobId)) === "running");
    const { nodeId } = await fetchJob(jobId);

    await cluster.kill(nodeId);
    cluster.start(nodeId);
    writeFileSync(stop, "");

    expect(await run).toMatchObject({ code: 0, stdout: "before\nafter\n" });
  });
});

describe("a drain", () => {
  test("transfers leadership, waits for running jobs, reports drained only when empty", async () => {
    const leader = await cluster.leader();
    const stop = lab.path("stop-draining");
    const body = witness.script(`while [ ! -e ${stop} ]; do sleep 0.05; done`);
    const id = await startOn(leader, body);

    // The timeout also covers the calls before the wait, which take longer on a busy machine.
    let seconds = 1;
    await until("it says what is left", async () => {
      const timeout = `${seconds++}s`;
      const early = await cluster.nl(["drain", leader, "--deadline", "1h", "--timeout", timeout]);
      expect(early.code).toBe(9);
      const named = `1 job on ${leader} will be stopped unless finished within 1h00m: ${id}\n`;
      expect(early.stderr).toContain(named);
      expect(early.stderr).toContain("not drained yet (1 left)");
      return true;
    });

    expect(await cluster.leader()).not.toBe(leader);
    expect(await eligibilityOf(leader)).toBe("draining");
    expect(await fetchState(id)).toBe("running");

    const drain = cluster.nl(["drain", leader]);
    writeFileSync(stop, "");
    const drained = await drain;

    expect(drained.code).toBe(0);
    expect(drained.stderr).toContain(`${leader} is drained`);
    expect(await eligibilityOf(leader)).toBe("drained");
    expect(await fetchJob(id)).toMatchObject({ state: "completed" });
    expect((await fetchJob(id)).attempts).toHaveLength(1);
  });

  test("keeps new jobs off the node until it is undrained", async () => {
    const nodes = await client.listNodes();
    const listed = nodes.ok ? nodes.value.nodes : [];
    const drained = listed.find(({ eligibility }) => eligibility === "drained")?.id ?? "none";

    const elsewhere = await runFour();
    const undrain = await cluster.nl(["undrain", drained]);
    await until("it takes work again", async () => (await runFour()).includes(drained));

    expect(elsewhere).not.toContain(drained);
    expect(undrain.code).toBe(0);
    expect(undrain.stderr).toContain(`${drained} accepts jobs again`);
  });
});

describe("lost nodes", () => {
  test("their jobs run again elsewhere, once each, and the reason is in the record", async () => {
    const { dead, headless, before, after } = await losing;
    const again = before.filter(({ spec }) => spec?.name === "again");

    expect(again.length).toBeGreaterThan(1);
    for (const { id } of again) {
      const job = after.get(id);
      expect(job?.state).toBe("running");
      expect([dead, headless]).not.toContain(job?.nodeId);
      expect(job?.attempts).toHaveLength(2);
      expect(job?.attempts[1]?.cause).toBe("node-lost");
    }
    expect(losers.startedTwice()).toEqual([]);
  });

  test("a job that may start only once is failed instead", async () => {
    const { before, after } = await losing;
    const once = before.filter(({ spec }) => spec?.name === "once");

    expect(once.length).toBeGreaterThan(1);
    for (const { id } of once) {
      expect(after.get(id)).toMatchObject({ state: "failed", reason: "node-lost" });
      expect(losers.starts(id)).toBe(1);
    }
  });

  test("an isolated task host stops its tasks before the cluster reruns them", async () => {
    const { headless, before } = await losing;
    const again = before.filter(
      ({ nodeId, spec }) => nodeId === headless && spec?.name === "again",
    );

    expect(again.length).toBeGreaterThan(0);
    for (const { id } of again) {
      const starts = await until("its second attempt has written its first line", () => {
        const found = losers.events().filter(({ event, job }) => event === "start" && job === id);
        return found.length > 1 && found;
      });
      expect(starts.map(({ pid }) => isAlive(Number(pid)))).toEqual([false, true]);
    }
    expect(losers.overlapping()).toEqual([]);
  });

  test("a node that returns accepts jobs again", async () => {
    const { dead } = await losing;

    large.start(dead);

    const back = large.client();
    await until(`${dead} is alive`, async () => {
      const nodes = await back.listNodes();
      const node = nodes.ok ? nodes.value.nodes.find(({ id }) => id === dead) : undefined;
      return node?.liveness === "alive" && node.eligibility === "ready";
    });
  });
});

/** Submits a job, and waits until its first line is in the witness file. */
async function start(run: string, fields: Readonly<Record<string, unknown>> = {}): Promise<string> {
  const job = newJob({ driver: "plain", resources: { cpu: 0.1 }, run, ...fields });
  const submitted = await client.submitJob(job);
  if (!submitted.ok) throw new Error(submitted.error.message);
  await until(`${job.jobId} runs`, async () => {
    const hasStarted = witness.events().some(({ job: id }) => id === job.jobId);
    return hasStarted && (await fetchState(job.jobId)) === "running";
  });
  return job.jobId;
}

const startOn = (nodeId: string, run: string): Promise<string> =>
  start(run, { require: { node: nodeId } });

async function fetchJob(id: string): Promise<Job> {
  const found = await client.getJob(id);
  if (!found.ok || found.value.job === undefined) throw new Error(`${id} is not known`);
  return found.value.job;
}

async function fetchState(id: string): Promise<string> {
  const found = await client.getJob(id);
  return found.ok ? (found.value.job?.state ?? "") : "";
}

const pidOf = (id: string): number => Number(witness.events().find(({ job }) => job === id)?.pid);

async function eligibilityOf(id: string): Promise<string> {
  const nodes = await client.listNodes();
  return nodes.ok ? (nodes.value.nodes.find((node) => node.id === id)?.eligibility ?? "") : "";
}

/** Runs four jobs concurrently and returns their nodes. */
async function runFour(): Promise<readonly string[]> {
  const jobs = Array.from({ length: 4 }, () => newJob({ driver: "plain", run: "sleep 0.2" }));
  await Promise.all(jobs.map((job) => client.submitJob(job)));
  const ended = await Promise.all(
    jobs.map(({ jobId }) => client.waitJob(jobId, AbortSignal.timeout(20_000))),
  );
  return ended.map((job) => (job.ok ? job.value.nodeId : ""));
}
