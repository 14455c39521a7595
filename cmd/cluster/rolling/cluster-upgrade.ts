import { listFlag, valueFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { UsageError } from "../../cli/usage-error.ts";
import { readNodeBinary } from "../add/node-binary.ts";
import { HOSTS_MAX } from "../add/open-host.ts";
import { checkDestination } from "../add/ssh-session.ts";
import { DRY_RUN_ARG, runRolling } from "./run-rolling.ts";
import { FORCE_ARG } from "./upgrade-obstacles.ts";

export const clusterUpgrade = command({
  name: "upgrade",
  summary: "Upgrade all nodes one by one; name only hosts that are not yet recorded",
  operation: "Cluster.ListNodeHosts",
  examples: [
    "nl cluster upgrade --dry-run",
    "nl cluster upgrade",
    "nl cluster upgrade root@one root@two root@three me@box",
  ],
  args: {
    binary: valueFlag("FILE", "Binary of nl to install (default: this one)"),
    dir: valueFlag("DIR", "Data directory on the named hosts, if nl cluster add was given one"),
    skip: listFlag("NODE", "Leave this node as it is"),
    timeout: valueFlag("TIME", "Time for a node to run its test job (default 2m)"),
    "dry-run": DRY_RUN_ARG,
    force: FORCE_ARG,
  },
  positionals: { name: "HOST", min: 0, max: HOSTS_MAX },
  async run(args, world) {
    const hosts = [...new Set(args.positionals)];
    const directory = args.dir ?? null;
    for (const host of hosts) checkDestination(host);
    if (directory !== null && hosts.length === 0) {
      throw new UsageError("--dir applies only to named hosts", "name them, or omit --dir");
    }
    const given = hosts.map((destination) => ({ destination, directory, nodeId: null }));
    const binary = await readNodeBinary(args.binary ?? null);
    const skip = args.skip ?? [];
    const isForced = args.force === true;
    const request = { goal: "upgraded", binary, given, skip, isForced, names: [] } as const;
    return runRolling(request, { args, world });
  },
});
