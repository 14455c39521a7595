import { existsSync } from "node:fs";
import { join, resolve } from "node:path";
import type { NodeId } from "../../../engine/model/ids.ts";
import { bunClock } from "../../../engine/node/bun-platform.ts";
import { firstArgument, listFlag, requiredValue, valueFlag } from "../../cli/args.ts";
import { command } from "../../cli/command.ts";
import { nlFailure, orFail } from "../../cli/nl-failure.ts";
import { UsageError } from "../../cli/usage-error.ts";

export const certsInit = command({
  name: "init",
  summary: "Create a CA and certificates for nodes and one administrator",
  operation: "local",
  examples: ["nl certs init --cluster prod --node n1=10.0.0.1 --node n2=10.0.0.2 ./certs"],
  args: {
    cluster: valueFlag("ID", "Cluster id to issue the certificates for"),
    node: listFlag("ID=HOST", "Node id and its address; may be repeated"),
    user: valueFlag("NAME", "Name of the administrator (default admin)"),
  },
  positionals: { name: "DIR", min: 1, max: 1 },
  async run(args, world) {
    const directory = resolve(firstArgument(args));
    const clusterId = requiredValue("cluster", args.cluster, "for example: --cluster prod");
    if (existsSync(join(directory, "ca.pem"))) {
      throw nlFailure(
        "wrong_state",
        `${directory} already contains a CA`,
        "nothing was changed; specify another directory",
      );
    }
    const { certificateSet } = await import("../../connection/certificate-set.ts");
    orFail(
      await certificateSet({
        directory,
        clusterId,
        nodes: (args.node ?? []).map(parseNode),
        user: args.user ?? "admin",
        now: bunClock().now(),
      }),
    );
    world.err(`created a CA for "${clusterId}" in ${directory}\n`);
    world.out(`${directory}\n`);
  },
});

function parseNode(text: string): { readonly id: NodeId; readonly host: string } {
  const [id, host, ...more] = text.split("=");
  if (id === undefined || id === "" || host === undefined || host === "" || more.length > 0) {
    throw new UsageError(`"${text}" is not ID=HOST`, "for example: --node n1=10.0.0.1");
  }
  return { id: id as NodeId, host };
}
