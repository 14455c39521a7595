import { nodeEnvironment } from "../../../engine/model/node/runtime-environment.ts";
import { EXECUTABLE_PATH } from "../../../engine/task-host/executable.ts";
import { firstArgument } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { NlFailure } from "../../cli/nl-failure.ts";
import { selfCommand } from "../../cli/process/self-command.ts";
import { EXIT_FAILED } from "../../cli/report-error.ts";
import { agentFile, nodeDirectory } from "../../data-root/cluster-file.ts";
import { dataRoot } from "../../data-root/data-root.ts";
import { agentPid } from "../../data-root/node-process.ts";
import { rejectClusterElsewhere } from "../../data-root/other-machine.ts";
import { writeProcessFile } from "../../data-root/process-file.ts";
import { requireLocalNode } from "../local-node.ts";
import { isNodeVariable } from "../saved-variables.ts";
import { agentOptions, rejectionOf } from "../start-nodes.ts";

/** The units run this instead of `nl agent`, so that they need no change when a setting changes. */
export const nodeRun = command({
  name: "run",
  ignoresContext: true,
  summary: "Run a node of the local cluster in the foreground (started by systemd)",
  operation: "local",
  examples: [],
  positionals: { name: "NODE", min: 1, max: 1 },
  async run(args, world) {
    const root = dataRoot(args.data, world.env);
    const { cluster, ...node } = requireLocalNode(root, firstArgument(args));
    const pid = agentPid(root, node.id) ?? process.pid;
    if (pid !== process.pid) {
      world.err(`${node.id} is already running (pid ${pid})\n`);
      return 0;
    }
    rejectClusterElsewhere(root);
    writeProcessFile(agentFile(root, node.id), pid);
    const rejection = await rejectionOf({ root, cluster, isNew: false }, node.id);
    if (rejection !== null) throw new NlFailure(rejection);
    // The saved variables take precedence over those of the service manager.
    const own = Object.entries(world.env).filter(([name]) => !isNodeVariable(name));
    const { flags, settings } = agentOptions({ root, cluster }, node, Object.fromEntries(own));
    const argv = selfCommand("agent", "--dir", nodeDirectory(root, node.id), ...flags);
    process.execve?.(EXECUTABLE_PATH, argv, nodeEnvironment({ ...world.env, ...settings }));
    return EXIT_FAILED;
  },
});
