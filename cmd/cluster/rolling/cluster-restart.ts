import { type Args, switchFlag, valueFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { deadlineFlag } from "../../nodes/drain.ts";
import { HOSTS_MAX } from "../add/open-host.ts";
import { DRY_RUN_ARG, runRolling } from "./run-rolling.ts";

const FLAGS = {
  reboot: switchFlag("Drain each node, and reboot its machine"),
  deadline: valueFlag("TIME", "Time for running jobs to finish before a reboot (default none)"),
  timeout: valueFlag("TIME", "Time for a node to return (default 2m, or 15m with --reboot)"),
  "dry-run": DRY_RUN_ARG,
};

export type ClusterRestartArgs = Args<typeof FLAGS>;

export const clusterRestart = command({
  name: "restart",
  summary: "Restart nodes one by one, or drain them and reboot their machines",
  operation: "Cluster.ListNodeHosts",
  examples: [
    "nl cluster restart",
    "nl cluster restart --reboot --dry-run",
    "nl cluster restart --reboot --deadline 2h w1 w2",
  ],
  args: FLAGS,
  positionals: { name: "NODE", min: 0, max: HOSTS_MAX },
  run(args, world) {
    const goal = args.reboot ? "rebooted" : "restarted";
    const deadline = deadlineFlag(args.deadline ?? null);
    if (deadline !== null && goal !== "rebooted") {
      throw new UsageError("--deadline requires --reboot", "jobs keep running during a restart");
    }
    const names = args.positionals;
    return runRolling({ goal, deadline, names, binary: null, given: [] }, { args, world });
  },
});
