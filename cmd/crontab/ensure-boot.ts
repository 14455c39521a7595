import { dirname } from "node:path";
import { withoutSettings } from "../agent/settings/settings.ts";
import { nlFailure } from "../cli/nl-failure.ts";
import type { CommandContext } from "../cli/world.ts";
import { readInstallation } from "../cluster/add/installation.ts";
import { UNSUPERVISED, WITH_CRON } from "../cluster/add/node-service.ts";
import { localNodes } from "../data-root/cluster-file.ts";
import { withRootLock } from "../data-root/root-lock.ts";
import { type MachineNode, machineNodes } from "../nodes/machine-nodes.ts";
import type { Steps } from "../print/steps.ts";
import { readBootFile } from "../up/at-boot/boot-file.ts";
import { bootState } from "../up/at-boot/boot-state.ts";
import { cronWord } from "../up/at-boot/cron-line.ts";
import { NodeUnits } from "../up/at-boot/node-units.ts";
import { enableAtBoot } from "../up/at-boot/set-at-boot.ts";
import { up } from "../up/up.ts";
import { workerCommand } from "../worker/worker-directory.ts";
import { readInstalled } from "./crontab-text.ts";

/** Makes sure that a node starts at boot. Returns the directory for `Adoption.runner`. */
export async function ensureBoot(
  { clusterId, nodeId }: Pick<MachineNode, "clusterId" | "nodeId">,
  context: CommandContext,
  steps: Steps,
): Promise<string> {
  const { world } = context;
  // A data directory that is named hides the nodes outside it.
  const everywhere = {
    args: { ...context.args, data: undefined },
    world: { ...world, env: { ...world.env, NL_DATA_DIR: "" } },
  };
  const node = [...machineNodes(context), ...machineNodes(everywhere)].find(
    (one) => one.clusterId === clusterId && one.nodeId === nodeId,
  );
  if (node?.isJoined === false) return startLocalCluster(dirname(node.directory), context, steps);
  const how = node && readInstallation(node.directory)?.how;
  if (node === undefined || how === undefined) {
    steps.warn(`the lines depend on ${nodeId}: check that it starts at boot (nl help nodes)`);
    return node?.directory ?? "";
  }
  const hasLine = readInstalled(world.env).some(
    (line) => line.startsWith("@reboot") && line.includes(cronWord(node.directory)),
  );
  if (how !== UNSUPERVISED && (how !== WITH_CRON || hasLine)) return node.directory;
  throw nlFailure(
    "wrong_state",
    `no line was moved, because ${nodeId} does not start at boot`,
    `run ${workerCommand("up", node.directory, world.env)}, then repeat this command`,
  );
}

async function startLocalCluster(
  root: string,
  { world }: CommandContext,
  steps: Steps,
): Promise<string> {
  const units = new NodeUnits(root, world.env);
  const nodes = localNodes(root);
  const ids = nodes.map(({ id }) => id);
  if (bootState(units, ids).ok) return root;
  await withRootLock(root, world, () => enableAtBoot(units, { nodes }, steps));
  if (readBootFile(root)?.method === "systemd") {
    // The agents have stopped, so that their units can start them.
    const silent = { ...world, env: withoutSettings(world.env), out: () => {}, err: () => {} };
    const start = () => up.start({ data: root, positionals: [], jobCommand: [] }, silent);
    await steps.step("starting the agents", start, () => "started the agents again");
  }
  return root;
}
