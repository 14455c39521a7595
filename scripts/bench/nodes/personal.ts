import { mkdirSync } from "node:fs";
import { join } from "node:path";
import { Turns } from "../../../cmd/cluster/add/turns.ts";
import { stopCluster } from "../../../cmd/up/stop-cluster.ts";
import { writeBootTools } from "../../../tests/cluster/harness/boot-tools.ts";
import { usageOf } from "../idle.ts";
import { CpuMeter, hostTreeMillis } from "../lab/cpu-meter.ts";
import type { Lab } from "../lab/lab.ts";
import { PROGRAMS } from "../lab/map-peers.ts";
import { need } from "../lab/running-cluster.ts";
import { median, millis, ratio, table } from "../lab/statistics.ts";
import { requireTargets } from "../lab/targets.ts";
import {
  connectClient,
  nlCommand,
  processesOf,
  run,
  type UpCluster,
  up,
} from "../lab/up-cluster.ts";
import type { BenchOptions } from "../options.ts";
import { planJoins } from "./worker-fleet.ts";
import { agentWords } from "./workers.ts";

const WORKERS = 20;
const JOBS = Number(process.env["NL_BENCH_JOBS"] ?? 1_000);
const CPU_RATIO_MAX = 1.1;
const PARALLEL_STARTS = 3;
/** A process is not idle until the runtime has collected the garbage of its start (`IDLE_SETTINGS`). */
const STARTUP_MILLIS = 80_000;

type Worker = UpCluster["nodes"][number];

type Bench = {
  readonly lab: Lab;
  readonly cluster: UpCluster;
  readonly meter: CpuMeter;
  readonly rounds: number;
  /** The argv of nl, up to its command. */
  readonly nl: readonly string[];
};

/** CPU time per job. `own` is the part that the personal workers' processes have used. */
type Sample = { readonly total: number; readonly own: number };

/** What idle personal workers cost. The maps without them run before and after, to cancel drift. */
export async function benchPersonal(lab: Lab, options: BenchOptions): Promise<void> {
  const { binary, rounds } = options;
  const count = options.workers.at(-1) ?? WORKERS;
  const meter = new CpuMeter(lab);
  const cluster = await up(lab, { name: "up", binary, driver: "process" });
  const bench = { lab, cluster, meter, rounds, nl: nlCommand(binary, "--data", cluster.root) };
  const ordinary = await startOrdinary(bench, binary);
  await runMap(bench);
  const before = await measure(bench, []);
  writeBootTools(join(lab.directory, "bin"));
  const turns = new Turns(PARALLEL_STARTS);
  const users = Array.from({ length: count }, (_, i) => `user${i}`);
  const workers = await Promise.all(
    users.map((user) => turns.take(() => startPersonal(bench, user))),
  );
  const [starting] = await Promise.all([
    measure({ ...bench, rounds: 1 }, workers),
    Bun.sleep(STARTUP_MILLIS),
  ]);
  await runMap(bench);
  const during = await measure(bench, workers);
  const [personalSize, ordinarySize] = [median(workers.map(megabytes)), megabytes(ordinary)];
  await removePersonal(bench, users);
  const after = await measure(bench, []);

  console.log(`${count} idle personal workers; maps of ${JOBS} items; CPU in ms per job`);
  const rows = Object.entries({ before, starting, during, after }).flatMap(([phase, samples]) =>
    samples.map(({ total, own }) => [phase, millis(total), millis(own)]),
  );
  console.log(table([["", "total", "in personal workers"], ...rows]));
  const cost = meanTotal(during) / meanTotal([...before, ...after]);
  requireTargets([
    {
      name: "CPU time with / without them",
      value: ratio(cost),
      target: `≤ ${CPU_RATIO_MAX}`,
      holds: cost <= CPU_RATIO_MAX,
    },
    {
      name: "anonymous memory of agent and task host",
      value: `${personalSize} MB`,
      target: `≤ ${ordinarySize} MB (ordinary worker)`,
      holds: personalSize <= ordinarySize,
    },
  ]);
}

/** Like a personal worker, it runs one job. The drain then keeps it idle. */
async function startOrdinary({ lab, cluster, nl }: Bench, binary: string | null): Promise<Worker> {
  const client = connectClient(cluster);
  const [plan] = await planJoins(client, 1).finally(() => client.close());
  if (plan === undefined) throw new Error("no join was planned");
  lab.start(plan.name, nlCommand(binary, ...agentWords(cluster.root, plan)));
  await succeed([...nl, "run", "--require", `node=${plan.name}`, "--", "true"]);
  await succeed([...nl, "drain", plan.name]);
  return processesOf(cluster.root, plan.name);
}

async function startPersonal({ lab, cluster, nl }: Bench, user: string): Promise<Worker> {
  const home = join(lab.directory, user);
  mkdirSync(home);
  await succeed([...nl, "certs", "issue", "--user", user, "--role", "submitter", "--out", home]);
  await succeed([
    ...["env", `HOME=${home}`, `PATH=${join(lab.directory, "bin")}:${process.env["PATH"]}`],
    ...[`NL_CERT=${home}/client.pem`, `NL_KEY=${home}/client-key.pem`],
    // Below the cluster's root, it is stopped with the cluster.
    ...[...nl, "worker", "up", "--yes", "--dir", join(cluster.root, user)],
  ]);
  return processesOf(cluster.root, user);
}

async function removePersonal({ cluster }: Bench, users: readonly string[]): Promise<void> {
  const client = connectClient(cluster);
  for (const { id, owner } of need(await client.listNodes()).nodes) {
    if (owner) need(await client.removeMember({ nodeId: id, deadlineMillis: 1 }));
  }
  client.close();
  await stopCluster(cluster.root, { graceMillis: 0, only: users });
}

async function measure(bench: Bench, workers: readonly Worker[]): Promise<readonly Sample[]> {
  const { cluster, meter, rounds } = bench;
  const hosts = (nodes: readonly Worker[]): number =>
    sum(nodes.map(({ host }) => hostTreeMillis(host)));
  const read = (): Sample => ({
    total: meter.startedMillis() + hosts([...cluster.nodes, ...workers]),
    own: hosts(workers) + sum(workers.map(({ agent }) => usageOf(agent).cpuMillis)),
  });
  const samples: Sample[] = [];
  for (let round = 0; round < rounds; round++) {
    const from = read();
    await runMap(bench);
    const to = read();
    samples.push({ total: (to.total - from.total) / JOBS, own: (to.own - from.own) / JOBS });
  }
  return samples;
}

const runMap = ({ nl }: Bench): Promise<void> =>
  succeed(["sh", "-c", `seq ${JOBS} | "$@" map -- ${PROGRAMS.output} >/dev/null`, "sh", ...nl]);

async function succeed(argv: readonly string[]): Promise<void> {
  const { exitCode, output } = await run(argv);
  if (exitCode !== 0) throw new Error(`${argv.join(" ")} failed (${exitCode}):\n${output}`);
}

const megabytes = ({ agent, host }: Worker): number =>
  Math.round((usageOf(agent).anonymousBytes + usageOf(host).anonymousBytes) / 2 ** 20);

const meanTotal = (samples: readonly Sample[]): number =>
  sum(samples.map(({ total }) => total)) / samples.length;

const sum = (values: readonly number[]): number => values.reduce((a, b) => a + b, 0);
