import { afterAll, beforeAll, expect, test } from "bun:test";
import { existsSync, mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { shellWord } from "../../cmd/cli/program-name.ts";
import page from "../../cmd/help/temporary-workers.md" with { type: "text" };
import { startJoining } from "./harness/joining-agent.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { program } from "./harness/program.ts";
import { until } from "./harness/until.ts";

/** Three server-only nodes, so that only the temporary workers run jobs. */

const HTTP_OFFSET = 10;
const WORKER_OFFSET = 5;

const lab = new Lab();
let cluster: LocalCluster;
let token: string;
let startCount = 0;

beforeAll(async () => {
  cluster = await LocalCluster.serving(lab, "dev");
  token = await createToken("--temporary", "--uses", "10");
});

afterAll(() => lab.close());

test("limits are rejected before an ordinary token is used", async () => {
  const worker = startWorker(await createToken(), "--idle-exit", "1s");

  expect(await worker.exited).not.toBe(0);
  expect(worker.output()).toContain("nl cluster join --worker --temporary");
  expect(await workerIds()).toEqual([]);
});

test("a worker rejects longer jobs, and on SIGTERM returns its job and leaves", async () => {
  const worker = startWorker(token, "--lifetime", "50m", "--drain-on-exit", "29s");
  const long = await submit("--timeout", "1h", "--", "true");
  const running = await submit("--", "sleep", "600");
  await until("it runs", async () => (await fetchJob(running))?.state === "running");
  const explained = await cluster.nl(["explain", long]);

  process.kill(worker.pid, "SIGTERM");

  expect(explained.stdout).toMatch(
    /is temporary and has .* left, less than the job's timeout of 1h/,
  );
  expect(await worker.exited).toBe(0);
  expect(await workerIds()).toEqual([]);
  expect((await fetchJob(running))?.state).toBe("pending");
  await cluster.nl(["cancel", long, running]);
});

test("a worker runs jobs although another one on its machine has taken its port", async () => {
  const port = cluster.portBase + WORKER_OFFSET;
  using _other = Bun.listen({ hostname: cluster.host, port, socket: { data: () => {} } });
  const id = await submit("--", "echo", "without a port");

  const worker = startWorker(token, "--idle-exit", "1s");

  expect(await worker.exited).toBe(0);
  expect((await cluster.nl(["logs", id])).stdout).toBe("without a port\n");
});

test("the manual's script starts a worker, which runs a job, hands over its output and exits", async () => {
  const burst = ["--require", "pool=burst"];
  await submit(...burst, "--memory", "1Ti", "--", "true");
  await submit(...burst, "--on-lost", "wait", "--", "true");
  await scale();
  expect(existsSync(lab.path("allocations"))).toBe(false);

  const id = await submit(...burst, "--", "echo", "from the burst pool");
  await scale();
  await scale();
  const [command = "", ...others] = readFileSync(lab.path("allocations"), "utf8").split("\0");
  const listen = `--listen ${cluster.host}:${cluster.portBase + WORKER_OFFSET}`;
  const allocation = Bun.spawn(["sh", "-c", `${command} ${listen}`], { env: scriptEnvironment() });

  expect(others).toEqual([""]);
  expect(await allocation.exited).toBe(0);
  expect(await workerIds()).toEqual([]);
  expect((await cluster.nl(["logs", id])).stdout).toBe("from the burst pool\n");
});

test("the script counts the elements of an array, up to its maximum", async () => {
  await submit("--require", "pool=burst", "--array", "1000", "--", "true");

  await scale();

  expect(readFileSync(lab.path("queue"), "utf8")).toBe("PD\n".repeat(10));
});

/** Runs the script with a Slurm whose allocations stay pending until the test starts them. */
async function scale(): Promise<void> {
  const tools = {
    nl: `exec ${program().map(shellWord).join(" ")} "$@"`,
    squeue: "cat ~/queue 2>/dev/null || true",
    sbatch: 'for last; do :; done; printf "%s\\0" "$last" >>~/allocations; echo PD >>~/queue',
  };
  mkdirSync(lab.path("bin"), { recursive: true });
  for (const [name, text] of Object.entries(tools)) {
    writeFileSync(lab.path(`bin/${name}`), `#!/bin/sh\n${text}\n`, { mode: 0o755 });
  }
  writeFileSync(lab.path("nl-token"), token);
  const script = /```sh\n(.*?)```/s.exec(page)?.[1] ?? "false";
  expect(await Bun.spawn(["sh", "-c", script], { env: scriptEnvironment() }).exited).toBe(0);
}

const scriptEnvironment = () => ({
  ...lab.env,
  HOME: lab.path(""),
  TMPDIR: lab.path(""),
  PATH: `${lab.path("bin")}:${process.env["PATH"]}`,
  NL_DATA_DIR: cluster.root,
  JOIN_ADDR: `${cluster.host}:${cluster.portBase + HTTP_OFFSET}`,
  IDLE: "1s",
});

const createToken = (...flags: readonly string[]): Promise<string> =>
  until("the cluster accepts such workers", async () => {
    const made = await cluster.nl(["cluster", "join", "--worker", ...flags, "-o", "json"]);
    return made.code === 0 && (JSON.parse(made.stdout) as { token: string }).token;
  });

function startWorker(join: string, ...flags: readonly string[]) {
  startCount += 1;
  const { host, portBase } = cluster;
  return startJoining(lab, lab.path(`worker-${startCount}`), [
    ...["--roles", "worker", "--join", join, "--addr", `${host}:${portBase + HTTP_OFFSET}`],
    ...["--listen", `${host}:${portBase + WORKER_OFFSET}`, "--driver", "process", ...flags],
  ]);
}

const submit = async (...words: readonly string[]): Promise<string> =>
  (await cluster.nl(["submit", ...words])).stdout.trim();

async function fetchJob(id: string) {
  const found = await cluster.client().getJob(id);
  return found.ok ? found.value.job : undefined;
}

async function workerIds(): Promise<readonly string[]> {
  const listed = await cluster.client().listNodes();
  if (!listed.ok) throw new Error(listed.error.message);
  return listed.value.nodes.filter(({ peerId }) => peerId === 0).map(({ id }) => id);
}
