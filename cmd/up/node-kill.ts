import { firstArgument } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { programName } from "../cli/program-name.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { agentPid, signal } from "../data-root/node-process.ts";
import { waitForExit } from "../data-root/process-file.ts";
import { stopUnits } from "./at-boot/managed-nodes.ts";
import { NodeUnits } from "./at-boot/node-units.ts";
import { requireLocalNode } from "./local-node.ts";

export const nodeKill = command({
  name: "kill",
  summary: "Kill a node of the local cluster (SIGKILL) to test failover",
  operation: "local",
  examples: ["nl node kill n2", "nl node start n2"],
  positionals: { name: "NODE", min: 1, max: 1 },
  async run(args, world) {
    const root = dataRoot(args.data, world.env);
    const { id } = requireLocalNode(root, firstArgument(args));
    const pid = agentPid(root, id);
    if (pid === null) {
      throw nlFailure("wrong_state", `${id} is not running`, `start it: nl node start ${id}`);
    }
    signal(pid, "SIGKILL");
    await waitForExit(pid, 5_000);
    stopUnits(new NodeUnits(root, world.env), [id]);
    const again = `${programName(world.env)} node start ${id}`;
    world.err(`killed ${id} (pid ${pid}); its tasks keep running. Start it again: ${again}\n`);
  },
});
