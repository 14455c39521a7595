import { command } from "../cli/command.ts";
import { ignoringClosedPipe } from "../cli/interrupted.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import { dataRoot } from "../data-root/data-root.ts";
import { agentPid } from "../data-root/node-process.ts";
import { rejectClusterElsewhere } from "../data-root/other-machine.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { Steps } from "../print/steps.ts";
import { bringUp } from "./bring-up.ts";
import { awaitExitingAgent } from "./exiting-agent.ts";
import { requireLocalNode } from "./local-node.ts";

export const nodeStart = command({
  name: "start",
  summary: "Start a stopped node of the local cluster",
  operation: "local",
  examples: ["nl node start n2"],
  positionals: { name: "NODE", min: 1, max: 1 },
  async run(invocation, baseWorld) {
    const world = ignoringClosedPipe(baseWorld);
    const root = dataRoot(invocation.text("data"), world.env);
    const node = requireLocalNode(root, invocation.first());
    const steps = new Steps(world);
    await awaitExitingAgent(root, node.id, steps);
    if (agentPid(root, node.id) !== null) {
      throw nlFailure("wrong_state", `${node.id} is already running`, "see: nl status");
    }
    rejectClusterElsewhere(root);
    const { cluster, id: only } = node;
    await withRootLock(root, world, () =>
      bringUp({ root, cluster, only, isNew: false, steps, world }),
    );
    return 0;
  },
});
