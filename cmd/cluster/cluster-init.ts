import { existsSync, readdirSync } from "node:fs";
import { join, resolve } from "node:path";
import type { NodeId } from "../../engine/model/ids.ts";
import { createCluster } from "../../engine/node/create-cluster.ts";
import { certificateUser } from "../access/user-name.ts";
import { LISTEN_ARGS, listenAddresses } from "../agent/settings/listen-addresses.ts";
import { valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { programName, shellWord } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";

export const clusterInit = command({
  name: "init",
  summary: "Create a new cluster with this machine as its first server",
  operation: "local",
  examples: [
    "nl cluster init --dir /var/lib/nl --listen 10.0.0.1:7171",
    "nl cluster init --name prod --dir ./prod --listen 10.0.0.1:7171",
  ],
  args: {
    dir: valueFlag("DIR", "Directory in which to create n1 (node data) and client (credentials)"),
    name: valueFlag("NAME", "Cluster name (default nl)"),
    ...LISTEN_ARGS,
  },
  async run(args, world) {
    const given = args.dir;
    const addresses = listenAddresses(args);
    if (given === undefined)
      throw new UsageError("--dir is missing", "for example: --dir /var/lib/nl");
    if (addresses === null) {
      throw new UsageError(
        "--listen is missing",
        "specify the address that other machines connect to: --listen 10.0.0.1:7171",
      );
    }
    const directory = resolve(given);
    if (existsSync(directory) && readdirSync(directory).length > 0) {
      throw nlFailure(
        "refused",
        `${directory} is not empty`,
        "nothing was changed; specify another directory",
      );
    }
    const name = args.name ?? "nl";
    const clusterId = orFail(
      await createCluster({
        directory,
        name,
        user: certificateUser(world.env),
        nodes: [{ id: "n1" as NodeId, ...addresses }],
      }),
    );
    const program = programName(world.env);
    world.err(`created cluster ${clusterId} with one server, n1\n\n`);
    world.err(`  start it     ${program} agent --dir ${shellWord(join(directory, "n1"))}\n`);
    // Use environment variables, so that commands printed later also target this cluster.
    const environment = `NL_ADDR=${addresses.rpcAddress} NL_DATA_DIR=${shellWord(directory)}`;
    world.err(`  use it       export ${environment}; ${program} status\n`);
    world.err(`  add servers  ${program} cluster join\n\n`);
    world.err("! a single server cannot tolerate a failure: add two more\n");
    world.out(`${directory}\n`);
  },
});
