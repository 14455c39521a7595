import { command, switchFlag, valueFlag } from "../../cli/command.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { deadlineFlag } from "../../nodes/drain.ts";
import { HOSTS_MAX } from "../add/open-host.ts";
import { DRY_RUN_ARG, runRolling } from "./run-rolling.ts";

export const clusterRestart = command({
  name: "restart",
  summary: "Restart nodes one by one, or drain them and reboot their machines",
  operation: "Cluster.ListNodeHosts",
  examples: [
    "nl cluster restart",
    "nl cluster restart --reboot --dry-run",
    "nl cluster restart --reboot --deadline 2h w1 w2",
  ],
  args: {
    reboot: switchFlag("Drain each node, and reboot its machine"),
    deadline: valueFlag("TIME", "Time for running jobs to finish before a reboot (default none)"),
    timeout: valueFlag("TIME", "Time for a node to return (default 2m, or 15m with --reboot)"),
    "dry-run": DRY_RUN_ARG,
  },
  positionals: { name: "NODE", min: 0, max: HOSTS_MAX },
  run(invocation, world) {
    const goal = invocation.isSet("reboot") ? "rebooted" : "restarted";
    const deadline = deadlineFlag(invocation.text("deadline"));
    if (deadline !== null && goal !== "rebooted") {
      throw new UsageError("--deadline requires --reboot", "jobs keep running during a restart");
    }
    const names = invocation.positionals;
    return runRolling({ goal, deadline, names, binary: null, given: [] }, { invocation, world });
  },
});
