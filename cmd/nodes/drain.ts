import type { Client, Node } from "../../engine/client/client.ts";
import { command, switchFlag, valueFlag } from "../cli/command.ts";
import { givenDuration } from "../cli/input/duration-flag.ts";
import { answered, TIMEOUT_ARG, type WaitLimit, waitLimit } from "../cli/input/wait-timeout.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import { EXIT_INTERRUPTED, EXIT_NOT_MET } from "../cli/report-error.ts";
import type { World } from "../cli/world.ts";
import { withClient } from "../connection/with-client.ts";
import { reportRunningJobs } from "./report-running-jobs.ts";

const DEADLINE_DEFAULT = "1h";
const POLL_MILLIS = 500;

export const drain = command({
  name: "drain",
  summary: "Drain a node: stop scheduling jobs on it and wait until it is empty",
  operation: "Nodes.DrainNode",
  examples: ["nl drain n3", "nl drain n3 --deadline 5m", "nl drain n3 --detach"],
  args: {
    deadline: valueFlag("TIME", "Time allowed for running jobs to finish (default 1h)"),
    message: valueFlag("TEXT", "Reason for the drain, shown to other users"),
    detach: switchFlag("Start the drain and return without waiting", "d"),
    timeout: TIMEOUT_ARG,
  },
  positionals: { name: "NODE", min: 1, max: 1 },
  async run(invocation, world) {
    const nodeId = invocation.first();
    const deadline = invocation.text("deadline") ?? DEADLINE_DEFAULT;
    const request = {
      nodeId,
      deadlineMillis: givenDuration("deadline", deadline),
      message: invocation.text("message") ?? "",
    };
    const limit = waitLimit(invocation, world);
    return withClient({ invocation, world }, async (client) => {
      await answered(client.drainNode(request), { limit, world });
      await limit.within(reportRunningJobs(client, request, world));
      if (invocation.isSet("detach")) {
        world.err(`${nodeId} is draining; ${undoing(nodeId, world)}\n`);
        return 0;
      }
      return watchDrain(client, { nodeId, world, limit });
    });
  },
});

type Watching = { readonly nodeId: string; readonly world: World; readonly limit: WaitLimit };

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
  if (!(await becomesDrained(client, { ...watching, onLeft, onUncopied })))
    return leaveDraining(reported, watching);
  world.err(`${nodeId} is drained; ${undoing(nodeId, world)}\n`);
  return 0;
}

type Emptying = Pick<Watching, "nodeId" | "limit"> & {
  /** Called whenever the number of remaining jobs changes. */
  readonly onLeft: (left: string) => void;
  /** Called if the drain leaves data on the node that no other node could take. */
  readonly onUncopied: (warning: string) => void;
};

/** Returns true once the node is empty, or false if the wait ends first. */
export async function becomesDrained(
  client: Pick<Client, "listNodes">,
  { nodeId, limit, onLeft, onUncopied }: Emptying,
): Promise<boolean> {
  let reported = "";
  for (;;) {
    const listed = await limit.within(client.listNodes());
    if (listed !== null) {
      const node = findNode(orFail(listed).nodes, nodeId);
      if (isDrained(node, onUncopied)) return true;
      const left = remainingWork(node);
      if (left !== reported) onLeft(left);
      reported = left;
    }
    if (limit.signal.aborted) return false;
    await limit.within(Bun.sleep(POLL_MILLIS));
  }
}

const remainingWork = ({ running, assigned }: Node): string =>
  running + assigned === 0 ? "copying its data to other nodes" : `${running + assigned} left`;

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

function leaveDraining(left: string, { nodeId, world }: Watching): number {
  if (world.interrupted.aborted) {
    world.err(`${nodeId} is still draining; ${undoing(nodeId, world)}\n`);
    return EXIT_INTERRUPTED;
  }
  world.err(`${nodeId} is not drained yet (${left}); the drain continues\n`);
  return EXIT_NOT_MET;
}

const undoing = (nodeId: string, { env }: World): string =>
  `undo: ${programName(env)} undrain ${nodeId}`;

export function findNode(nodes: readonly Node[], nodeId: string): Node {
  const node = nodes.find(({ id }) => id === nodeId);
  if (node !== undefined) return node;
  const known = nodes.map(({ id }) => id).join(", ");
  throw nlFailure("not_found", `no node "${nodeId}"`, `available nodes: ${known}`);
}
