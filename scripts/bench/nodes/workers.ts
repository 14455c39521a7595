import { readFileSync } from "node:fs";
import { join } from "node:path";
import { nodeDirectory } from "../../../cmd/data-root/cluster-file.ts";
import type { Client } from "../../../engine/client/client.ts";
import type { Lab, Started } from "../lab/lab.ts";
import { isSequence, JOBS } from "../lab/map-cases.ts";
import { PROGRAMS } from "../lab/map-peers.ts";
import { need, pollUntil } from "../lab/running-cluster.ts";
import { rate } from "../lab/statistics.ts";
import { requireTargets, type TargetResult } from "../lab/targets.ts";
import { connectClient, nlCommand, run, up } from "../lab/up-cluster.ts";
import type { BenchOptions } from "../options.ts";
import { planJoins, type WorkerJoin } from "./worker-fleet.ts";

const WORKERS = 45;
const JOIN_MILLIS_MAX = 600_000;
const MAP_MILLIS_MAX = 1_200_000;
const NODES_POLL_MILLIS = 2_000;

type Mapping = {
  readonly client: Client;
  /** The argv of nl, up to its command. */
  readonly nl: readonly string[];
  readonly outputPath: string;
};

/** Checks that maps on many real worker nodes print all of their output, and nothing else. */
export async function benchWorkers(lab: Lab, options: BenchOptions): Promise<void> {
  const { binary, rounds, workers } = options;
  const count = workers.at(-1) ?? WORKERS;
  const cluster = await up(lab, { name: "up", binary, driver: "process" });
  const client = connectClient(cluster);
  lab.onClose(async () => client.close());
  // Below the cluster's root, they and their task hosts are stopped with it.
  const start = (plan: WorkerJoin): Started =>
    lab.start(plan.name, nlCommand(binary, ...agentWords(cluster.root, plan)));
  const processes = (await planJoins(client, count)).map(start);
  await pollUntil(lab, { processes, millis: JOIN_MILLIS_MAX }, async () => {
    await Bun.sleep(NODES_POLL_MILLIS);
    const ready = need(await client.listNodes()).nodes.filter(({ drivers }) => drivers.length > 0);
    return ready.length === count + cluster.nodes.length || null;
  });
  const nl = nlCommand(binary, "--data", cluster.root);
  const results: TargetResult[] = [];
  for (let round = 1; round <= rounds; round++) {
    const result = await checkMap({ client, nl, outputPath: join(lab.directory, "out") });
    console.error(`  map ${round}: ${result.value}`);
    results.push({ name: `map ${round}`, ...result });
  }
  console.log(`${count} worker nodes and ${cluster.nodes.length} servers; maps of ${JOBS} items`);
  requireTargets(results);
}

export const agentWords = (
  root: string,
  { name, token, members, rpcAddress }: WorkerJoin,
): string[] => [
  ...["agent", "--dir", nodeDirectory(root, name), "--name", name, "--roles", "worker"],
  ...["--driver", "process", "--web", "off", "--listen", rpcAddress],
  ...["--join", token, "--addr", members.join(",")],
];

async function checkMap({ client, nl, outputPath }: Mapping): Promise<Omit<TargetResult, "name">> {
  const script = `seq ${JOBS} | "$@" map -- ${PROGRAMS.output} >"$0"`;
  const mapping = run(["sh", "-c", script, outputPath, ...nl], MAP_MILLIS_MAX);
  const unhealthy = await watchNodes(client, mapping);
  const { exitCode, output: stderr, millis } = await mapping;
  if (stderr !== "") console.error(stderr);
  const problems = [
    ...(exitCode === 0 ? [] : [`exit code ${exitCode}`]),
    ...(isSequence(readFileSync(outputPath, "utf8"), JOBS) ? [] : ["wrong output"]),
    ...(stderr.includes("unreachable") ? ["reports an unreachable node"] : []),
    ...unhealthy,
  ];
  return {
    value: [`${rate((JOBS * 1000) / millis)} jobs/s`, ...problems].join(", "),
    target: "exact output, no unreachable node",
    holds: problems.length === 0,
  };
}

/** The nodes that the cluster lists as unreachable or lost at some time before `end` settles. */
async function watchNodes(client: Client, end: Promise<unknown>): Promise<ReadonlySet<string>> {
  const unhealthy = new Set<string>();
  const ended = end.then(() => true);
  for (let hasEnded = false; !hasEnded;) {
    hasEnded = await Promise.race([ended, Bun.sleep(NODES_POLL_MILLIS).then(() => false)]);
    for (const { id, liveness, unreachable } of need(await client.listNodes()).nodes) {
      if (unreachable) unhealthy.add(`${id} unreachable`);
      if (liveness === "lost") unhealthy.add(`${id} lost`);
    }
  }
  return unhealthy;
}
