import { afterAll, beforeAll, expect, test } from "bun:test";
import { mkdirSync, writeFileSync } from "node:fs";
import type { GrpcClient } from "../../engine/client/grpc-client.ts";
import { isMissing, processDriver } from "../support/requirements.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { HUB_ADDRESS, isIsolated, type Machine, Network } from "./harness/network.ts";
import { program } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/** Three server-only nodes and one worker node. `nat.test.ts` repeats it in the release tier. */

const HTTP_OFFSET = 10;
const WORKER_OFFSET = 5;

const lab = new Lab();
let cluster: LocalCluster;
let client: GrpcClient;
let machine: Machine | null = null;
let worker: Bun.Subprocess;
/** The worker's command line is the same at every start, even after a CA rotation. */
let joining: readonly string[];

beforeAll(async () => {
  if (isIsolated) machine = await (await Network.create(lab)).addMachineBehindNat();
  cluster = await LocalCluster.serving(lab, "dev", isIsolated ? HUB_ADDRESS : undefined);
  client = cluster.client();
  const ports = { web: cluster.portBase + HTTP_OFFSET, own: cluster.portBase + WORKER_OFFSET };
  const request = { lifetimeMillis: 0, uses: 0, role: "worker" } as const;
  const token = await until("the cluster takes nodes that only work", async () => {
    const made = await client.createJoinToken(request);
    return made.ok && made.value.token;
  });
  const listen = `${machine?.address ?? cluster.host}:${ports.own}`;
  const addressFlags = ["--addr", `${cluster.host}:${ports.web}`, "--listen", listen];
  joining = ["--roles", "worker", "--join", token, ...addressFlags];
  worker = startWorker();
  await until("the worker has registered", async () => {
    const listed = await client.listNodes();
    const worker = listed.ok ? listed.value.nodes.find(({ id }) => id === "w1") : undefined;
    return worker !== undefined && worker.drivers.length > 0;
  });
});

afterAll(() => lab.close());

test.skipIf(isMissing("sandbox"))(
  "its jobs read, write and finish like those of other nodes",
  async () => {
    const directory = lab.path("folder");
    mkdirSync(directory);
    writeFileSync(`${directory}/file`, "uploaded ");
    const secret = await cluster.nl(["secret", "set", "key"], { stdin: "secret " });
    expect(secret.code).toBe(0);

    const jobFlags = ["--secret", "key", "--artifact", "left", "--require", "disk=ssd"];
    const run = ["run", "-i", "--upload", directory, ...jobFlags];
    const script = "cat file /run/secrets/key -; echo left >left; exit 7";
    const ran = await cluster.nl([...run, "--", "sh", "-c", script], { stdin: "stdin" });
    const [job] = await jobs();
    const copied = await cluster.nl(["cp", `${job?.id}:left`, lab.path("left")]);

    expect([ran.code, ran.stdout]).toEqual([7, "uploaded secret stdin"]);
    expect(job?.nodeId).toBe("w1");
    expect(copied.code).toBe(0);
    expect(await Bun.file(lab.path("left")).text()).toBe("left\n");
  },
);

test("the servers report its live usage, and what its jobs have used", async () => {
  const id = (await cluster.nl(["submit", "--", "sleep", "600"])).stdout.trim();

  const usage = await until("the job is measured", async () => {
    const live = await client.getLiveUsage();
    const job = live.ok && live.value.jobs.find(({ jobId }) => jobId === id);
    return live.ok && job ? job.memoryUsedBytes !== undefined && live.value : false;
  });
  await client.cancelJob(id);
  const used = await until("the job has ended", async () => {
    const got = await client.getJob(id);
    return got.ok && (got.value.job?.used ?? false);
  });

  expect(usage.nodes.filter(({ memoryUsedBytes }) => memoryUsedBytes)).toHaveLength(4);
  expect(used.peakMemoryBytes).toBeGreaterThan(0);
  expect(used.cpuTimeMillis).toBeDefined();
});

test("its checks and its log are available through a server", async () => {
  const checked = await cluster.nl(["doctor", "--node", "w1"]);
  const log = await cluster.nl(["node", "logs", "w1"]);

  expect(checked).toMatchObject({ code: 0, stdout: expect.stringMatching(/space .* of w1: /) });
  expect(log.stdout).toContain("serving node=w1");
});

test("its jobs get the artifacts of their dependencies", async () => {
  const make = ["--name", "make", "--artifact", "made", "--", "sh", "-c", "echo made >made"];
  const id = (await cluster.nl(["submit", ...make])).stdout.trim();

  const ran = await cluster.nl(["run", "--after", id, "--", "cat", "make/made"]);

  expect(ran).toMatchObject({ code: 0, stdout: "made\n" });
});

test("an element that is too large with its item fails with the cause", async () => {
  const stdin = `${"a".repeat(60_000)}\nb\n`;

  const ran = await cluster.nl(["map", "--", "test", "-n", "{}".repeat(30_000)], { stdin });

  expect(ran.stderr).toContain("an argument has 1800000000 bytes");
  expect(ran.code).toBe(8);
});

test.skipIf(isMissing("sandbox", "perl"))(
  "an element in a warm sandbox reaches no port or file of its node",
  async () => {
    const ports = [0, HTTP_OFFSET, WORKER_OFFSET].map((offset) => cluster.portBase + offset);
    const secret = `${lab.path("w1")} ${cluster.root} /run/secrets /work`;
    const script = `cat /proc/1/comm; ls -d ${secret} 2>/dev/null; env | grep NL_DATA_DIR
    grep -F ${lab.directory} /proc/self/mountinfo
    perl -MIO::Socket::INET -e 'IO::Socket::INET->new("127.0.0.1:$_") and print for @ARGV' ${ports.join(" ")}`;

    const ran = await cluster.nl(["map", "-j", "1", "--", "sh", "-c", script, ":::", "a", "b"]);

    expect([ran.code, ran.stdout]).toEqual([0, "nl-starter\n".repeat(2)]);
  },
);

test("an array with queued elements survives the death of its agent and task host", async () => {
  const [length, seconds] = runsTier("release") ? [150, 0.02] : [60, 0.05];
  const items = Array.from({ length }, (_, index) => `${index}\n`).join("");
  const command = ["sh", "-c", `sleep ${seconds}; echo "$NL_ARRAY_ITEM"`];
  const mapped = await cluster.nl(["map", "-d", "-j", "2", "--", ...command], { stdin: items });
  const array = mapped.stdout.trim();
  const queued = async () => (await countElements(array, "assigned")) > 2;
  const finished = () => countElements(array, "completed");

  await until("attempts are queued", queued);
  worker.kill("SIGKILL");
  await worker.exited;
  const before = await finished();
  worker = startWorker();
  await until("the array goes on", async () => (await finished()) > before + 10);
  await until("attempts are queued again", queued);
  const { pid } = await Bun.file(taskHostPidFile()).json();
  process.kill(pid, "SIGKILL");

  const attached = await cluster.nl(["map", "-k", "--attach", array]);
  expect(attached).toMatchObject({ code: 0, stdout: items });
});

test("it follows a CA rotation", async () => {
  const begun = await cluster.nl(["certs", "rotate", "--authority"]);
  const ended = await cluster.nl(["certs", "rotate", "--authority", "--finish"]);
  client = cluster.client();
  const ran = await cluster.nl(["run", "--", "echo", "still here"]);

  expect([begun.code, ended.code]).toEqual([0, 0]);
  expect(ran).toMatchObject({ code: 0, stdout: "still here\n" });
});

test("exec and signals reach its tasks, and losing a server does not affect them", async () => {
  const submitted = await cluster.nl(["submit", "--", "sleep", "600"]);
  const id = submitted.stdout.trim();
  const stateIs = (state: string) => async () =>
    (await jobs()).find((job) => job.id === id)?.state === state;
  await until("it runs", stateIs("running"));
  const execResult = await cluster.nl(["exec", id, "--", "sh", "-c", "echo $NL_JOB_ID; exit 7"]);
  expect([execResult.code, execResult.stdout]).toEqual([7, `${id}\n`]);

  await cluster.kill(await cluster.leader());
  await cluster.leader();
  const signalled = await cluster.nl(["signal", "-s", "CONT", id]);
  expect([signalled.code, (await cluster.nl(["cancel", id])).code]).toEqual([0, 0]);

  await until("it is cancelled", stateIs("cancelled"));
  const found = await client.getJob(id);
  expect(found.ok && found.value.job?.attempts.length).toBe(1);
});

test("on SIGTERM it finishes its jobs and accepts no more until it restarts", async () => {
  // A plain job shares /tmp with the machine.
  const stop = `/tmp/nl-stop-${crypto.randomUUID()}`;
  const waiting = ["--", "sh", "-c", `until rm ${stop} 2>/dev/null; do sleep 0.1; done`];
  const last = (await cluster.nl(["submit", ...waiting])).stdout.trim();
  await until("it runs", async () => (await fetchJob(last))?.state === "running");

  worker.kill("SIGTERM");
  await until("the node drains", async () => {
    const listed = await client.listNodes();
    return listed.ok && listed.value.nodes.some(({ eligibility }) => eligibility === "draining");
  });
  const next = (await cluster.nl(["submit", "--", "true"])).stdout.trim();
  // The exec ends the job, so its own exit code may be lost.
  await cluster.nl(["exec", last, "--", "touch", stop]);

  expect(await worker.exited).toBe(0);
  expect(await fetchJob(last)).toMatchObject({ state: "completed", attempts: [{ nodeId: "w1" }] });
  expect(await fetchJob(next)).toMatchObject({ state: "pending", attempts: [] });

  worker = startWorker();
  await until("the next job has run", async () => (await fetchJob(next))?.state === "completed");
});

test("it may drain and leave, and both name the data that no server could take", async () => {
  for (const server of ["n1", "n2", "n3"]) await cluster.nl(["drain", server]);
  const last = (await cluster.nl(["submit", "--", "echo", "only here"])).stdout.trim();
  await cluster.nl(["wait", last]);

  const drained = await cluster.nl(["drain", "w1"]);
  const left = await cluster.nl(["cluster", "leave", "w1", "-y"]);

  expect([drained.code, left.code]).toEqual([0, 0]);
  expect(drained.stderr).toMatch(new RegExp(`only w1 has the output .*${last}`));
  expect(left.stderr).toMatch(new RegExp(`only the disk of w1 has the output .*${last}`));
  await until("it is gone", async () => {
    const listed = await client.listNodes();
    return listed.ok && listed.value.nodes.every(({ id }) => id !== "w1");
  });
});

function startWorker(): Bun.Subprocess {
  const what = ["--driver", processDriver(), "--label", "disk=ssd", "--drain-on-exit", "10m"];
  const command = program("agent", "--dir", lab.path("w1"), ...what, ...joining);
  return Bun.spawn(machine?.namespace.command(...command) ?? [...command], {
    env: lab.env,
    stdio: ["ignore", "ignore", Bun.file(lab.path("w1.log"))],
  });
}

async function fetchJob(id: string) {
  const found = await client.getJob(id);
  return found.ok ? found.value.job : undefined;
}

async function countElements(array: string, state: "assigned" | "completed"): Promise<number> {
  const listed = await client.listJobs({ array, states: [state], limit: 200 });
  if (!listed.ok) throw new Error(listed.error.message);
  return listed.value.jobs.length;
}

function taskHostPidFile(): string {
  const scan = new Bun.Glob("**/task-host.pid").scanSync({ cwd: lab.path("w1"), absolute: true });
  return [...scan][0] ?? "";
}

async function jobs() {
  const listed = await client.listJobs({ limit: 100 });
  return listed.ok ? listed.value.jobs : [];
}
