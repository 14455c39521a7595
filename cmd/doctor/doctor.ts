import { existsSync } from "node:fs";
import { orNull } from "../../engine/lib/result.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import type { Losses } from "../../engine/model/node/losses.ts";
import { namedNode } from "../../engine/model/node/named-node.ts";
import { personalOwner } from "../../engine/node/known-servers.ts";
import { installedRules } from "../../engine/node/zones/installed-rules.ts";
import { tryDrivers } from "../../engine/task-host/server/run-task-host.ts";
import { type Args, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped } from "../cli/program-name.ts";
import { EXIT_FAILED } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { readLosses } from "../cluster/report-losses.ts";
import { addressesNamed, knownAddresses } from "../connection/connect.ts";
import { withClient } from "../connection/with-client.ts";
import { clusterFile } from "../data-root/cluster-file.ts";
import { dataRoot, nearestExisting } from "../data-root/data-root.ts";
import { type MachineNode, machineNodes, NODE_DIR_ARG } from "../nodes/machine-nodes.ts";
import { isForPeople, outputFormat, printRecord } from "../print/print.ts";
import { ProgressLine } from "../print/progress-line.ts";
import { localNodeIds } from "../up/restart-hint.ts";
import { findBoot, findCluster } from "./check-cluster.ts";
import { findOldLines } from "./check-crontab.ts";
import { findDrivers, hasSandbox } from "./check-drivers.ts";
import { findMissingGroups } from "./check-groups.ts";
import { findAddresses, findLosses, lossTable } from "./check-losses.ts";
import { findMachine, findNetwork } from "./check-machine.ts";
import { findAgent, findRemotely, findStatus, findStrayClock, wasRemoved } from "./check-node.ts";
import { findSchedules } from "./check-schedules.ts";
import { nodesIn, withStoreLimit } from "./check-space.ts";
import { findLocalZone, findTimeZones } from "./check-time-zones.ts";
import { type Finding, failure, fine, warning } from "./finding.ts";
import { listMembers, type ReachedCluster, reachCluster } from "./reach-cluster.ts";
import { realDrivers } from "./real-drivers.ts";
import { withTrials } from "./with-trials.ts";
import { writeBundle } from "./write-bundle.ts";

const FLAGS = {
  node: valueFlag("NODE", "Run the checks on this node of the cluster (administrators only)"),
  bundle: valueFlag("FILE", "Also write a support bundle of the cluster, without secrets"),
  dir: NODE_DIR_ARG,
};

type DoctorArgs = Args<typeof FLAGS>;

export const doctor = command({
  name: "doctor",
  summary: "Check the setup of this machine or of a node, and suggest fixes",
  operation: "local",
  examples: [
    "nl doctor",
    "nl doctor -o json",
    "nl doctor --node n2",
    "nl doctor --bundle nl-report.txt",
  ],
  args: FLAGS,
  run(args, world) {
    const name = args.node;
    if (name === undefined) return checkMachine({ args, world });
    if (args.bundle !== undefined) {
      throw new UsageError("--node cannot be used with --bundle", "a bundle covers every node");
    }
    if (args.dir !== undefined) {
      throw new UsageError(
        "--node cannot be used with --dir",
        "--dir is for a node on this machine",
      );
    }
    return checkNode(name, { args, world });
  },
});

const checkNode = (name: string, context: CommandContext<DoctorArgs>): Promise<number> =>
  withClient(context, async (client) => {
    const { nodes } = orFail(await client.listNodes({ stale: true }));
    const node = orFail(namedNode(nodes, name));
    const progress = new ProgressLine(context.world);
    progress.show(null, `checking ${node.id}`);
    const findings = await findRemotely(client, node);
    progress.clear();
    const own = await withStoreLimit(orFail(findings), client, [node.id]);
    return report([findStatus(node), ...own], context);
  });

async function checkMachine(context: CommandContext<DoctorArgs>): Promise<number> {
  const { args, world } = context;
  const root = dataRoot(args.data, world.env);
  const here = machineNodes(context);
  const hasCluster = existsSync(clusterFile(root)) && args.dir === undefined;
  const own = hasCluster ? undefined : (here.find(({ isRunning }) => isRunning) ?? here[0]);
  const cluster = await reachCluster(context, own);
  try {
    const [members, losses] = cluster.ok
      ? await Promise.all([
          listMembers(cluster.value),
          readLosses(cluster.value.client, cluster.value.status),
        ])
      : [null, null];
    const clock = cluster.ok ? findStrayClock(cluster.value.status, here) : null;
    const directory = own?.directory ?? root;
    const ofMachine = (await findHere(directory, here, addressesNamed(args, world))).map(
      (finding) => (finding.check === "clock" && clock) || finding,
    );
    const joined = here.filter(({ isJoined }) => isJoined);
    const findings = [
      ...(cluster.ok
        ? await withStoreLimit(
            ofMachine,
            cluster.value.client,
            idsIn(directory, here, cluster.value),
          )
        : ofMachine),
      ...(await Promise.all(joined.map((node) => findAgent(node, members)))),
      ...findMissingGroups(here.map((node) => node.directory)),
      ...findCluster(cluster, localNodeIds(args, world), outputFormat(args) === "table"),
      ...(cluster.ok ? await findRisks(cluster.value, losses, context) : []),
      findTimeZones(installedRules().version, cluster.ok ? cluster.value.status : null),
      findLocalZone(world.env["TZ"]),
      ...findBoot(context),
      ...findOldLines(world.env),
    ];
    const code = report(findings, context, losses);
    const file = args.bundle;
    const present = here.filter((node) => !wasRemoved(node, members));
    if (file !== undefined)
      await writeBundle(file, { root, findings, cluster, here: present }, world);
    return code;
  } finally {
    if (cluster.ok) cluster.value.client.close();
  }
}

/** The checks of schedules, and of what the loss of a machine would stop. */
async function findRisks(
  cluster: ReachedCluster,
  losses: Losses | null,
  { args, world }: CommandContext<DoctorArgs>,
): Promise<readonly Finding[]> {
  const isRemote = addressesNamed(args, world) && args.dir === undefined;
  return [
    ...(await findSchedules(cluster)),
    ...findLosses(losses),
    ...(isRemote && losses !== null
      ? findAddresses(knownAddresses(args, world), cluster.status.peers, losses.machines)
      : []),
  ];
}

/** The nodes in a data directory. None unless all of them belong to the cluster. */
function idsIn(root: string, here: readonly MachineNode[], { status }: ReachedCluster): string[] {
  const nodes = here.filter(({ directory }) => nodesIn(root).includes(directory));
  const areMembers = nodes.every(({ clusterId }) => clusterId === status.clusterId);
  return areMembers ? nodes.map(({ nodeId }) => nodeId) : [];
}

async function findHere(
  root: string,
  nodes: readonly MachineNode[],
  isRemote: boolean,
): Promise<readonly Finding[]> {
  if (process.platform !== "linux") {
    return [
      failure("jobs", "run on Linux only: on this system nl works as a client of remote clusters"),
    ];
  }
  const { statuses, features } = await tryDrivers(nearestExisting(root), { withFeatures: true });
  const { hosts, silent } = await realDrivers(nodes);
  // A personal worker uses neither Docker nor a sandbox, so advice about them would mislead.
  const isPersonal =
    nodes.length > 0 &&
    nodes.every(({ directory }) => orNull(() => personalOwner(directory)) !== null) &&
    hosts.flat().some(({ name, usable }) => usable && name === "plain");
  const findings = [
    ...(isPersonal
      ? [fine("jobs", "run under your account on your personal worker, without a sandbox")]
      : findDrivers(statuses, hosts)),
    ...silent.map((id) =>
      warning("node", `the task host of ${id} does not respond, so its drivers are unknown`),
    ),
    ...(isPersonal ? [] : [findNetwork(hasSandbox(statuses))]),
    ...(await findMachine(root, isRemote || nodes.length > 0)),
  ];
  return withTrials(findings, features);
}

/** Prints the findings, and returns the exit code. */
function report(
  findings: readonly Finding[],
  context: CommandContext<DoctorArgs>,
  losses: Losses | null = null,
): number {
  const canRunJobs = findings.every(({ state }) => state !== "failure");
  if (isForPeople(outputFormat(context.args))) print(findings, losses, context.world);
  else {
    const name = canRunJobs ? "ready" : "not-ready";
    printRecord({ fields: [], data: { canRunJobs, findings, losses }, name }, context);
  }
  return canRunJobs ? 0 : EXIT_FAILED;
}

const MARKS = { ok: "✓", warning: "!", failure: "✗" } as const;

function print(findings: readonly Finding[], losses: Losses | null, world: World): void {
  const width = Math.max(...findings.map(({ check }) => check.length));
  for (const { state, check, detail, fix } of findings) {
    world.out(`${MARKS[state]} ${cleanLine(check).padEnd(width)}  ${cleanLine(detail)}\n`);
    if (fix !== "") world.out(`${" ".repeat(width + 4)}→ ${asTyped(fix, world.env)}\n`);
  }
  if (losses !== null) world.out(lossTable(losses));
}
