import { basename, dirname } from "node:path";
import { splitAddress } from "../../engine/lib/network/host-of.ts";
import { moveNode } from "../../engine/node/join-node.ts";
import { isWorkerOnly } from "../../engine/node/known-servers.ts";
import { type NodeAddresses, readNodeAddresses } from "../../engine/node/node-addresses.ts";
import { findAgentPid, readAgentStart } from "../agent/agent-process.ts";
import { saveMovedMembers } from "../agent/moved-members.ts";
import { requireUsableAddress } from "../agent/own-address.ts";
import { HTTP_OFFSET, LISTEN_ARGS, listenAddresses } from "../agent/settings/listen-addresses.ts";
import { type Args, type FlagValue, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { parseAddresses } from "../cli/input/address-flag.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { shellWord } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import type { World } from "../cli/world.ts";
import { type Installation, readInstallation } from "../cluster/add/installation.ts";
import { installedProgram, NodeService } from "../cluster/add/node-service.ts";
import { agentPid } from "../data-root/node-process.ts";
import { rejectNodeElsewhere } from "../data-root/other-machine.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { type MachineNode, machineNodes, NODE_DIR_ARG, onlyNode } from "./machine-nodes.ts";
import { requireOwner } from "./select-node.ts";

const START_MILLIS = 60_000;
const POLL_MILLIS = 100;

const FLAGS = {
  ...LISTEN_ARGS,
  http: valueFlag(
    "HOST:PORT",
    "HTTPS address (default: the --listen port + 10; a custom port is kept)",
  ),
  dir: NODE_DIR_ARG,
};

type NodeMoveArgs = Args<typeof FLAGS>;

export const nodeMove = command({
  name: "move",
  ignoresContext: true,
  summary: "Set a new address for the node on this machine",
  operation: "local",
  examples: [
    "nl node move --listen 10.1.0.1:7171",
    "nl node move --listen 10.1.0.1:7171 --addr 10.1.0.2:7171,10.1.0.3:7171",
  ],
  args: FLAGS,
  run(args, world) {
    const nodes = machineNodes({ args, world });
    const joined = nodes.filter(({ isJoined }) => isJoined);
    if (joined.length === 0 && nodes.length > 0)
      throw nlFailure("wrong_state", "nl up manages this node", "use: nl up --listen HOST");
    const node = onlyNode(joined);
    return withRootLock(node.directory, world, () => move(node, args, world));
  },
});

async function move(node: MachineNode, args: NodeMoveArgs, world: World): Promise<void> {
  const { directory, nodeId } = node;
  const given = listenAddresses(args);
  if (given === null) throw new UsageError("--listen is missing", "see: nl help runbook");
  const saved = readNodeAddresses(directory);
  const addresses =
    saved.ok && args.http === undefined ? withSavedHttpPort(given, saved.value) : given;
  const { rpcAddress } = addresses;
  const others = args.addr;
  const members = others === undefined ? [] : parseAddresses(others);
  const installed = readInstallation(directory);
  requireMovable(node, installed);
  const pid = findAgentPid(directory);
  const started = pid === null ? undefined : readAgentStart(pid)?.args;
  await requireUsable(directory, rpcAddress, started?.bind ?? installed?.flags["bind"]);
  // A waiting agent continues as soon as the address is saved.
  saveMovedMembers(directory, members);
  orFail(await moveNode(directory, addresses, null));
  if (started?.listen !== undefined)
    world.err("! remove --listen from the agent's command line, or its next start undoes this\n");
  if (pid !== null && !node.isRunning) await awaitServing(node);
  else if (installed !== null)
    await new NodeService(installedProgram(), directory).start(installed.flags);
  else {
    world.err(`${nodeId} has the address ${rpcAddress}; start its agent, without --listen\n`);
    return;
  }
  world.err(`${nodeId} is running at ${rpcAddress}\n`);
}

/** Firewalls and bookmarks name a custom HTTPS port, so it moves to the new host. */
export function withSavedHttpPort(wanted: NodeAddresses, saved: NodeAddresses): NodeAddresses {
  const { port } = splitAddress(saved.httpAddress);
  if (port === splitAddress(saved.rpcAddress).port + HTTP_OFFSET) return wanted;
  return { ...wanted, httpAddress: wanted.httpAddress.replace(/\d+$/, `${port}`) };
}

function requireMovable(
  { directory, nodeId, isRunning }: MachineNode,
  installed: Installation | null,
): void {
  rejectNodeElsewhere(directory);
  requireOwner(directory);
  if (isRunning && installed === null) {
    const hint = "stop its agent, repeat this command, and start the agent; its jobs keep running";
    throw nlFailure(
      "wrong_state",
      `${nodeId} is running, and nl did not install its service`,
      hint,
    );
  }
}

/** A worker node also runs without a port. The node itself may occupy the port already. */
async function requireUsable(
  directory: string,
  address: string,
  bind: FlagValue | undefined,
): Promise<void> {
  const saved = readNodeAddresses(directory);
  if (isWorkerOnly(directory) || (saved.ok && saved.value.rpcAddress === address)) return;
  const isSamePort =
    saved.ok && splitAddress(saved.value.rpcAddress).port === splitAddress(address).port;
  const bindHost = typeof bind === "string" ? bind : null;
  if (bindHost === null || !isSamePort) await requireUsableAddress(address, { bindHost });
}

async function awaitServing({ directory, nodeId }: MachineNode): Promise<void> {
  const giveUpAt = performance.now() + START_MILLIS;
  while (agentPid(dirname(directory), basename(directory)) === null) {
    if (performance.now() > giveUpAt || findAgentPid(directory) === null) {
      const problem = `the address is saved, but ${nodeId} has not started`;
      throw nlFailure(
        "refused",
        problem,
        `see its log, or: nl doctor --dir ${shellWord(directory)}`,
      );
    }
    await Bun.sleep(POLL_MILLIS);
  }
}
