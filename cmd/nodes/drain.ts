import type { Client, Node } from "../../engine/client/client.ts";
import { parseDeadline } from "../../engine/documents/durations.ts";
import { cleanLine } from "../../engine/lib/text/clean-text.ts";
import {
  allowedMillis,
  type DrainChange,
  deadlineText,
  drainRequest,
  isDefaultDeadline,
  quorumWarning,
} from "../../engine/model/node/drain-request.ts";
import { machineId } from "../../engine/model/node/machine-id.ts";
import { namedNode, namedNodes } from "../../engine/model/node/named-node.ts";
import { silenceOf } from "../../engine/model/node/node-status.ts";
import { switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { answered, TIMEOUT_ARG, type WaitLimit, waitLimit } from "../cli/input/wait-timeout.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import { EXIT_INTERRUPTED, EXIT_NOT_MET } from "../cli/report-error.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { describePersonal } from "../worker/describe-personal.ts";
import { reportRunningJobs } from "./report-running-jobs.ts";

const POLL_MILLIS = 500;

export const drain = command({
  name: "drain",
  summary: "Drain nodes: stop scheduling jobs on them and wait until they are empty",
  operation: "Nodes.DrainNode",
  examples: [
    "nl drain n3",
    "nl drain box --deadline 5m --message 'new kernel'",
    "nl drain n4 n5 --deadline none --detach",
  ],
  args: {
    deadline: valueFlag(
      "TIME",
      "Time until all jobs are stopped, or none (default 1h for jobs that start again)",
    ),
    message: valueFlag("TEXT", "Reason for the drain, shown to other users"),
    detach: switchFlag("Start the drain and return without waiting", "d"),
    timeout: TIMEOUT_ARG,
  },
  positionals: { name: "NODE|HOST", min: 1, max: Number.POSITIVE_INFINITY },
  async run(args, world) {
    const deadline = deadlineFlag(args.deadline ?? null);
    const change = { deadline, message: args.message ?? null };
    const limit = waitLimit(args, world);
    return withClient({ args, world }, async (client) => {
      const { nodes } = await answered(client.listNodes(), { limit, world });
      const { positionals: names } = args;
      const named = findNodes(nodes, names);
      await startDrains(client, named, { change, world, limit, names });
      const ids = [...named].map(({ id }) => id);
      const silent = new Set([...named].filter(silenceOf).map(({ id }) => id));
      warnOfPersonalWorkers(nodes, named, world);
      const warning = await checkQuorum(client, ids, limit);
      if (warning) world.err(`warning: ${warning}\n`);
      if (args.detach) return 0;
      let exitCode = 0;
      for (const nodeId of ids)
        exitCode ||= await watchDrain(client, { nodeId, world, limit, names, silent });
      // A server may have failed during the wait.
      const latest = await checkQuorum(client, ids, limit);
      if (latest && latest !== warning) world.err(`warning: ${latest}\n`);
      return exitCode;
    });
  },
});

export function deadlineFlag(text: string | null): DrainChange["deadline"] {
  const parsed = text === null ? null : parseDeadline(text);
  if (parsed === null || parsed.ok) return parsed?.value ?? null;
  throw new UsageError(
    `--deadline "${text}" ${parsed.error}`,
    "use a duration such as 90s or 1h30m, or none",
  );
}

type Starting = Omit<Watching, "nodeId"> & { readonly change: DrainChange };

/** All at once, or a stopped job could start again on a node whose turn has not come. */
async function startDrains(
  client: Client,
  nodes: ReadonlySet<Node>,
  starting: Starting,
): Promise<void> {
  const results = await Promise.allSettled([...nodes].map((one) => start(client, one, starting)));
  for (const result of results) if (result.status === "rejected") throw result.reason;
}

async function start(client: Client, node: Node, starting: Starting): Promise<void> {
  const { change, world, limit } = starting;
  const request = drainRequest(node, change, world.now());
  const isUnchanged = node.drain !== undefined && request.keepDeadline && request.keepMessage;
  if (!isUnchanged) await answered(client.drainNode(request), { limit, world });
  const deadlineMillis = allowedMillis(node, request);
  const details = [deadlineText(deadlineMillis), cleanLine(request.message)].filter(Boolean);
  const undo = undoing({ ...starting, nodeId: node.id });
  world.err(`${node.id} is draining (${details.join(": ")}); ${undo}\n`);
  const silence = silenceOf(node);
  if (silence !== null) world.err(`warning: ${silence}\n`);
  if (deadlineMillis === null) return;
  const started = {
    nodeId: node.id,
    deadlineMillis,
    isDefaultDeadline: isDefaultDeadline(node, change.deadline),
  };
  await limit.within(reportRunningJobs(client, started, world));
}

/** A drain often precedes a reboot, which would also stop the jobs of these workers. */
function warnOfPersonalWorkers(
  nodes: readonly Node[],
  named: ReadonlySet<Node>,
  world: World,
): void {
  const machines = new Set([...named].filter(({ owner }) => !owner).map(machineId));
  machines.delete("");
  const open = nodes.filter(
    (node) => node.owner && !node.drain && !named.has(node) && machines.has(machineId(node)),
  );
  if (open.length === 0) return;
  const also = `${programName(world.env)} drain ${open.map(({ id }) => id).join(" ")}`;
  world.err(
    `warning: the same machine has ${describePersonal(open)}; to empty it, also run: ${also}\n`,
  );
}

/** Only the leader knows at once which voters respond. The drain does not depend on the answer. */
async function checkQuorum(
  client: Client,
  ids: readonly string[],
  limit: WaitLimit,
): Promise<string> {
  const listed = limit.signal.aborted ? null : await limit.within(client.listMembers());
  if (listed === null) return "";
  if (!listed.ok) return "cannot check whether the cluster would keep its quorum";
  const voters = listed.value.members
    .filter(({ role }) => role === "leader" || role === "voter")
    .map(({ nodeId, active }) => ({ nodeId, isUp: active }));
  return voters.length === 1 ? "" : quorumWarning(voters, ids);
}

type Watching = {
  readonly nodeId: string;
  readonly world: World;
  readonly limit: WaitLimit;
  /** The nodes and hosts that the user has named, if they are more than this node. */
  readonly names?: readonly string[];
  /** The nodes whose silence has been reported. */
  readonly silent?: ReadonlySet<string>;
};

/** Reports `drained` only when the node is empty, and reports a timeout as a timeout. */
export async function watchDrain(
  client: Pick<Client, "listNodes">,
  watching: Watching,
): Promise<number> {
  const { nodeId, world } = watching;
  let reported = "number of remaining jobs unknown";
  const onLeft = (left: string): void => {
    world.err(`draining ${nodeId}: ${left}\n`);
    reported = left;
  };
  const onUncopied = (warning: string): void => world.err(`warning: ${warning}\n`);
  // The leader needs some seconds to notice that a node has died.
  let isReported = watching.silent?.has(nodeId) ?? false;
  const onNode = (node: Node): void => {
    const silence = isReported ? null : silenceOf(node);
    if (silence !== null) world.err(`warning: ${silence}\n`);
    isReported ||= silence !== null;
  };
  if (!(await becomesDrained(client, { ...watching, onLeft, onUncopied, onNode })))
    return leaveDraining(reported, watching);
  world.err(`${nodeId} is drained; ${undoing(watching)}\n`);
  return 0;
}

type Emptying = Pick<Watching, "nodeId" | "limit"> & {
  /** Called whenever the number of remaining jobs changes. */
  readonly onLeft: (left: string) => void;
  /** Called if the drain leaves data on the node that no other node could take. */
  readonly onUncopied: (warning: string) => void;
  /** Called with the result of each poll. */
  readonly onNode?: (node: Node) => void;
};

/** Returns true once the node is empty, or false if the wait ends first. */
export async function becomesDrained(
  client: Pick<Client, "listNodes">,
  { nodeId, limit, onLeft, onUncopied, onNode }: Emptying,
): Promise<boolean> {
  let reported = "";
  while (!limit.signal.aborted) {
    const listed = await limit.within(client.listNodes());
    if (listed !== null) {
      const node = findNode(orFail(listed).nodes, nodeId);
      onNode?.(node);
      if (isDrained(node, onUncopied)) return true;
      const left = remainingWork(node);
      if (left !== reported) onLeft(left);
      reported = left;
    }
    await limit.within(Bun.sleep(POLL_MILLIS));
  }
  return false;
}

function remainingWork({ id, liveness, running, assigned }: Node): string {
  if (running + assigned === 0) return "copying its data to other nodes";
  const left = `${running + assigned} left`;
  // A job that outlives the lease cannot be stopped from here, so no deadline ends this wait.
  return liveness === "lost"
    ? `${left} until the node returns (if it will not: nl cluster leave ${id})`
    : left;
}

function isDrained(node: Node, onUncopied: Emptying["onUncopied"]): boolean {
  const { id, eligibility, liveness, uncopiedData } = node;
  if (eligibility === "drained" && uncopiedData) {
    onUncopied(
      liveness === "lost"
        ? `${id} is lost, and no available node has ${uncopiedData}`
        : `no other server could take a copy, so only ${id} has ${uncopiedData}`,
    );
  }
  if (eligibility !== "ready") return eligibility === "drained";
  throw nlFailure("refused", `the drain of ${id} was undone`, "run nl drain to start it again");
}

function leaveDraining(left: string, watching: Watching): number {
  const { nodeId, world } = watching;
  if (world.interrupted.aborted) {
    world.err(`${nodeId} is still draining; ${undoing(watching)}\n`);
    return EXIT_INTERRUPTED;
  }
  world.err(`${nodeId} is not drained yet (${left}); the drain continues\n`);
  return EXIT_NOT_MET;
}

const undoing = ({ nodeId, world, names = [nodeId] }: Watching): string =>
  `undo: ${programName(world.env)} undrain ${names.join(" ")}`;

/** A host name means all of its nodes. */
export const findNodes = (nodes: readonly Node[], names: readonly string[]): ReadonlySet<Node> =>
  new Set(names.flatMap((name) => orFail(namedNodes(nodes, name))));

export const findNode = (nodes: readonly Node[], name: string): Node =>
  orFail(namedNode(nodes, name));
