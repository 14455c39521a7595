import { afterAll, beforeAll, expect, test } from "bun:test";
import { readFileSync, statSync, writeFileSync } from "node:fs";
import { currentTaskHost } from "../../cmd/data-root/node-process.ts";
import { runsTier } from "../support/tier.ts";
import { Lab } from "./harness/lab.ts";
import { LocalCluster } from "./harness/local-cluster.ts";
import { isAlive } from "./harness/processes.ts";
import { installBinary, program } from "./harness/program.ts";
import { runNl } from "./harness/run-nl.ts";
import { until } from "./harness/until.ts";

/** `nl up` changes the settings of running nodes, while one job runs from the first test to the last. */

type Variables = Readonly<Record<string, string>>;

const lab = new Lab();
afterAll(() => lab.close());
const three = await LocalCluster.allocate(lab, "three");
let one: LocalCluster;
const clusters = () => ({ three, one });

async function startJob(cluster: LocalCluster, nodes: string): Promise<void> {
  expect(await cluster.up("--nodes", nodes, "--driver", "plain")).toMatchObject({ code: 0 });
  const script = `echo $$ >>${cluster.root}.pid; exec sleep 86400`;
  await cluster.nl(["submit", "--here", "--name", "long", "--", "sh", "-c", script]);
  await until("the job runs", async () => (await states(cluster)).includes("running"));
}

beforeAll(async () => {
  await startJob(three, "3");
  one = await LocalCluster.allocate(lab, "one");
  await startJob(one, "1");
});

const states = async (cluster: LocalCluster): Promise<string> =>
  (await cluster.nl(["ps", "--all", "--name", "long"])).stdout;

async function expectJobUntouched(cluster: LocalCluster): Promise<void> {
  const pids = readFileSync(`${cluster.root}.pid`, "utf8").trim().split("\n");
  expect(pids.map(Number).map(isAlive)).toEqual([true]);
  expect(await states(cluster)).toContain("running");
}

const variableOf = (pid: number, name: string): string | null =>
  new RegExp(`(?:^|\0)${name}=([^\0]*)`).exec(readFileSync(`/proc/${pid}/environ`, "utf8"))?.[1] ??
  null;

/** The distinct values that the agents run with. */
const inForce = (cluster: LocalCluster, name: string): readonly (string | null)[] => [
  ...new Set(cluster.nodeIds.map((id) => variableOf(cluster.agentPid(id), name))),
];

const up = (cluster: LocalCluster, env: Variables = {}) => cluster.nl(["up"], { env });
const agents = (cluster: LocalCluster) => cluster.nodeIds.map((id) => cluster.agentPid(id));

type Interruption = readonly [
  turn: number,
  signal: NodeJS.Signals,
  moment: "stops" | "has stopped",
];

/** Signals an `nl up` that changes keep-jobs, during the restart of one agent. */
async function interrupt(
  cluster: LocalCluster,
  value: string,
  [turn, signal, moment]: Interruption,
) {
  const before = agents(cluster);
  const env = { ...cluster.env, NL_KEEP_JOBS: value };
  const child = Bun.spawn([...program("up")], { env, stderr: "ignore" });
  const isStopping = () => readFileSync(cluster.clusterFile, "utf8").includes('"current"');
  const stopped = () => before.filter((pid) => !isAlive(pid)).length;
  const isDue = () =>
    stopped() >= turn || (moment === "stops" && stopped() === turn - 1 && isStopping());
  // An agent stops within the usual interval of `until`.
  while (!isDue() && child.exitCode === null) await Bun.sleep(2);
  child.kill(signal);
  expect(await child.exited).not.toBe(0);
}

test.each(["one", "three"] as const)("%s: a changed setting applies, once", async (name) => {
  const cluster = clusters()[name];

  const changed = await up(cluster, { NL_KEEP_JOBS: "30d" });
  const restarted = agents(cluster);
  const again = await up(cluster, { NL_KEEP_JOBS: "30d" });

  expect([changed.code, again.code], changed.stderr).toEqual([0, 0]);
  expect(changed.stderr).toContain(`restarted ${cluster.nodeIds.join(" ")}; 1 job keeps running`);
  expect(inForce(cluster, "NL_KEEP_JOBS")).toEqual(["30d"]);
  expect(agents(cluster)).toEqual(restarted);
  await expectJobUntouched(cluster);
});

test.each(["one", "three"] as const)("%s: if an agent fails, the settings return", async (name) => {
  const cluster = clusters()[name];
  const before = readFileSync(cluster.clusterFile, "utf8");
  // One node has already taken an unfinished change, which is undone as well.
  if (name === "three") await interrupt(cluster, "8d", [1, "SIGINT", "has stopped"]);
  using stack = new DisposableStack();
  for (const at of cluster.nodeIds.keys()) {
    const port = cluster.portBase + at;
    stack.use(Bun.listen({ hostname: "127.0.0.2", port, socket: { data() {} } }));
  }
  const env = { NL_KEEP_JOBS: "9d", NL_BIND: "127.0.0.2" };

  const { code, stderr } = await up(cluster, env);

  expect(code, stderr).toBe(1);
  expect(stderr).toContain("cannot listen on 127.0.0.2");
  expect(stderr).toContain("the previous settings are back");
  expect(inForce(cluster, "NL_KEEP_JOBS")).toEqual(["30d"]);
  expect(inForce(cluster, "NL_BIND")).toEqual([null]);
  expect(JSON.parse(readFileSync(cluster.clusterFile, "utf8"))).toEqual(JSON.parse(before));
  await expectJobUntouched(cluster);
});

/** SIGINT lets the last restart finish, which completes the command. */
const EVERY_INTERRUPTION = [1, 2, 3]
  .flatMap((turn) => [
    ["three", turn, "SIGINT", "has stopped"] as const,
    ["three", turn, "SIGKILL", "stops"] as const,
    ["three", turn, "SIGKILL", "has stopped"] as const,
  ])
  .filter(([, turn, signal]) => turn < 3 || signal !== "SIGINT");

let changeCount = 0;

test.each([
  ["one", 1, "SIGKILL", "stops"],
  ["one", 1, "SIGKILL", "has stopped"],
  ...(runsTier("release") ? EVERY_INTERRUPTION : [["three", 2, "SIGKILL", "stops"] as const]),
] as const)("%s: at restart %d, %s while the agent %s is repaired by nl up", async (...row) => {
  const [name, turn, signal, moment] = row;
  const [cluster, value] = [clusters()[name], `${40 + changeCount++}d`];
  await interrupt(cluster, value, [turn, signal, moment]);

  const repeated = await up(cluster);

  expect(repeated.code, repeated.stderr).toBe(0);
  expect(inForce(cluster, "NL_KEEP_JOBS")).toEqual([value]);
  expect(readFileSync(cluster.clusterFile, "utf8")).not.toContain("restart");
  await expectJobUntouched(cluster);
});

test("variables are saved privately, and apply at a restart from another shell", async () => {
  writeFileSync(lab.path("ca.pem"), readFileSync(`${one.clientDirectory}/ca.pem`));
  const [before, host] = [agents(one), currentTaskHost(one.root, "n1")];
  const docker = `unix://${lab.path("docker.sock")}`;

  const saved = await up(one, { NODE_EXTRA_CA_CERTS: "ca.pem", DOCKER_HOST: docker, AWS_X: "x" });
  const after = agents(one);
  const restart = await one.nl(["cluster", "restart", "-y"], { cwd: "/" });

  expect(saved.stderr).toMatch(/DOCKER_HOST NODE_EXTRA_CA_CERTS .*nl cluster restart/s);
  expect([after, restart.code]).toEqual([before, 0]);
  expect(inForce(one, "NODE_EXTRA_CA_CERTS")).toEqual([lab.path("ca.pem")]);
  expect(inForce(one, "AWS_X")).toEqual([null]);
  expect(currentTaskHost(one.root, "n1")).not.toBe(host);
  expect(statSync(one.clusterFile).mode & 0o777).toBe(0o600);
  expect((await up(one)).stderr).not.toContain("nl cluster restart");
  await expectJobUntouched(one);
});

test("nl up reports a busy port, and a config file that was edited since the start", async () => {
  using busy = Bun.listen({ hostname: "127.0.0.1", port: 0, socket: { data() {} } });
  const file = lab.path("node.yaml");
  writeFileSync(file, `compat: [conductor]\ncompat-port: ${busy.port}\n`);

  const started = await up(one, { NL_CONFIG: file });
  writeFileSync(file, "compat: [conductor]\n");
  const edited = await up(one);

  expect(started.stderr).toMatch(new RegExp(`port\\s+${busy.port}\\s+is\\s+in\\s+use`));
  expect(started.stderr).not.toContain("nl cluster restart");
  expect(edited.stderr).toMatch(/node\.yaml.*nl\s+cluster\s+restart/s);
  await expectJobUntouched(one);
});

test("a setting changes while a low disk rejects every job", async () => {
  const low = await up(one, { NL_MIN_FREE: "100000Gi" });
  const changed = await up(one, { NL_KEEP_JOBS: "7d" });
  const kept = inForce(one, "NL_KEEP_JOBS");
  const relieved = await up(one, { NL_MIN_FREE: "" });

  expect([low.code, changed.code, relieved.code], low.stderr).toEqual([0, 0, 0]);
  expect(changed.stderr).toContain("ran no job: the leader's disk is almost full");
  expect(kept).toEqual(["7d"]);
  await expectJobUntouched(one);
});

test("the ports change while a job keeps running, unless one of them is busy", async () => {
  const { portBase } = await LocalCluster.allocate(lab, "elsewhere");
  const move = () => three.nl(["up", "--port-base", `${portBase}`]);
  const before = agents(three);
  const busy = Bun.listen({ hostname: "127.0.0.1", port: portBase + 1, socket: { data() {} } });

  const rejected = await move();
  const after = agents(three);
  busy.stop(true);
  const moved = await move();

  expect([rejected.code, after, moved.code], moved.stderr).toEqual([1, before, 0]);
  expect(moved.stderr).toContain(`rpc    127.0.0.1:${portBase} `);
  await expectJobUntouched(three);
});

test("another build only suggests --upgrade, which then applies the setting", async () => {
  const other = lab.path("other", "nl");
  await installBinary(other);
  writeFileSync(other, "\0", { flag: "a" });
  const before = agents(one);
  const run = (words: readonly string[], env: Variables) =>
    runNl(words, { program: [other], env: { ...one.env, ...env }, cwd: lab.directory });

  const saved = await run(["up"], { NL_KEEP_JOBS: "90d" });
  const after = agents(one);
  const upgraded = await run(["up", "--upgrade"], {});

  expect([saved.code, after, upgraded.code], upgraded.stderr).toEqual([0, before, 0]);
  expect(saved.stderr).toMatch(/n1 still runs with the previous settings.*nl up --upgrade/s);
  expect(inForce(one, "NL_KEEP_JOBS")).toEqual(["90d"]);
  expect(readFileSync(one.clusterFile, "utf8")).not.toContain("restart");
  await expectJobUntouched(one);
});
