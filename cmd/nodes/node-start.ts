import { basename, dirname } from "node:path";
import { unreachable } from "../../engine/lib/assert.ts";
import { personalOwner } from "../../engine/node/known-servers.ts";
import { findAgentPid } from "../agent/agent-process.ts";
import type { Args } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { Interrupted, ignoringClosedPipe } from "../cli/interrupted.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { selfProgram } from "../cli/process/self-command.ts";
import type { CommandContext, World } from "../cli/world.ts";
import { type Installation, isOfThisMachine } from "../cluster/add/installation.ts";
import { installedProgram, NodeService } from "../cluster/add/node-service.ts";
import { FORCE_ARG } from "../cluster/rolling/upgrade-obstacles.ts";
import { agentPid } from "../data-root/node-process.ts";
import { rejectClusterElsewhere, rejectNodeElsewhere } from "../data-root/other-machine.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { Steps } from "../print/steps.ts";
import { bringUp } from "../up/bring-up.ts";
import { checkUpgrade } from "../up/check-upgrade.ts";
import { awaitExitingAgent } from "../up/exiting-agent.ts";
import { requireLocalNode } from "../up/local-node.ts";
import { controlUnit, type InstalledUnit, isUnitActive, journalCommand } from "./installed-unit.ts";
import { NODE_DIR_ARG } from "./machine-nodes.ts";
import { nodeSetup, startHint } from "./node-setup.ts";
import { NODE_POSITIONAL, requireOwner, type SelectedNode, selectNode } from "./select-node.ts";

const START_MILLIS = 60_000;
const POLL_MILLIS = 200;

const FLAGS = { dir: NODE_DIR_ARG, force: FORCE_ARG };

type NodeStartArgs = Args<typeof FLAGS>;

export const nodeStart = command({
  name: "start",
  summary: "Start a stopped node on this machine",
  operation: "local",
  examples: ["nl node start", "nl node start n2", "nl node start --dir /var/lib/nl/n1"],
  args: FLAGS,
  positionals: NODE_POSITIONAL,
  async run(args, baseWorld) {
    const world = ignoringClosedPipe(baseWorld);
    const node = selectNode({ args, world });
    const { directory, nodeId, isJoined } = node;
    const [root, name] = [dirname(directory), basename(directory)];
    await awaitExitingAgent(root, name, new Steps(world));
    if ((isJoined ? findAgentPid(directory) : agentPid(root, name)) !== null) {
      const hint = isJoined ? "see: nl doctor" : "see: nl status";
      throw nlFailure("wrong_state", `${nodeId} is already running`, hint);
    }
    if (isJoined) rejectNodeElsewhere(directory);
    else rejectClusterElsewhere(root);
    await withRootLock(isJoined ? directory : root, world, () => start(node, { args, world }));
  },
});

function start(node: SelectedNode, context: CommandContext<NodeStartArgs>): Promise<void> {
  const { world } = context;
  const setup = nodeSetup(node.directory, world.env);
  switch (setup.kind) {
    case "up":
      return startLocal(node, context);
    case "added":
      return startAdded(node, setup.installation, world);
    case "service":
      return startService(node, setup.unit, world);
    case "manual":
      throw nlFailure(
        "wrong_state",
        `${node.nodeId} has no service, so its settings are unknown`,
        `run ${startHint(node.directory, context)}; for a service: nl help systemd`,
      );
    default:
      return unreachable(setup);
  }
}

async function startLocal(
  { directory }: SelectedNode,
  { args, world }: CommandContext<NodeStartArgs>,
): Promise<void> {
  const root = dirname(directory);
  const { cluster, id: only } = requireLocalNode(root, basename(directory));
  const options = { root, cluster, only, isNew: false, steps: new Steps(world), world };
  await checkUpgrade(options, args.force === true);
  await bringUp(options);
}

async function startAdded(
  { directory, nodeId }: SelectedNode,
  { flags }: Installation,
  world: World,
): Promise<void> {
  if (!isOfThisMachine(directory)) {
    throw nlFailure(
      "refused",
      `${directory} belongs to a node on another machine`,
      "run this there",
    );
  }
  requireOwner(directory);
  const isPersonal = personalOwner(directory) !== null;
  const program = isPersonal ? selfProgram() : installedProgram();
  const { how } = await new NodeService(program, directory, { isPersonal }).start(flags);
  world.err(`started ${nodeId} (${how})\n`);
}

async function startService(
  { directory, nodeId }: SelectedNode,
  unit: InstalledUnit,
  world: World,
): Promise<void> {
  controlUnit(unit, "start", world.env);
  const giveUpAt = performance.now() + START_MILLIS;
  // An agent writes its pid file once it serves.
  while (agentPid(dirname(directory), basename(directory)) === null) {
    if (world.interrupted.aborted) throw new Interrupted(`${nodeId} is still starting`);
    if (performance.now() > giveUpAt || !isUnitActive(unit, world.env)) {
      throw nlFailure("refused", `${nodeId} has not started`, `see: ${journalCommand(unit)}`);
    }
    await Bun.sleep(POLL_MILLIS);
  }
  world.err(`started ${nodeId} (systemd ${unit.manager} service)\n`);
}
