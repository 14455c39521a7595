import type { ResourcePool } from "../../engine/client/client.ts";
import { RESOURCE_AMOUNT_MAX } from "../../engine/documents/jobs/resource-rules.ts";
import { type Args, firstArgument, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { newNameNote } from "../cli/name-notes.ts";
import { nlFailure, orFail } from "../cli/nl-failure.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient, withClient } from "../connection/with-client.ts";
import { resolveNodeId } from "../nodes/resolve-node-id.ts";
import { numeric, type Printing, printRows } from "../print/print.ts";

export const resourceLs = command({
  name: "ls",
  summary: "List GPUs and named resources, and the jobs that hold them",
  operation: "Shares.ListResources",
  examples: ["nl resource ls"],
  run: usingClient(async (client, { args, world }) => {
    printRows(orFail(await client.listResources()).pools, PRINTING, { args, world });
  }),
});

export const resourceSet = command({
  name: "set",
  summary: "Set the amount of a named resource in the cluster or on a node",
  operation: "Shares.SetResource",
  examples: ["nl resource set db=10", "nl resource set licence=4 --node n1"],
  args: {
    node: valueFlag("NAME", "Set the amount on this node, or on each node with *"),
  },
  positionals: { name: "NAME=AMOUNT", min: 1, max: 1 },
  run: (args, world) => {
    const [, name = "", digits] = /^([^=]+)=(\d+)$/.exec(firstArgument(args)) ?? [];
    const amount = Number(digits);
    if (!(amount <= RESOURCE_AMOUNT_MAX)) {
      const hint = `for example db=10; the amount is a whole number up to ${RESOURCE_AMOUNT_MAX}`;
      throw new UsageError(`"${firstArgument(args)}" is not NAME=AMOUNT`, hint);
    }
    const given = readNodeFlag(args);
    return withClient({ args, world }, async (client) => {
      const node = await resolveNodeId(client, given);
      const known = orFail(await client.listResources()).resources.map((one) => one.name);
      const changes = [{ node, amount }];
      orFail(await client.setResource({ name, changes, replace: false, dryRun: false }));
      world.err(
        `${name}: ${amount} ${describeScope(node)}\n${newNameNote("resource", name, known)}`,
      );
    });
  },
});

const RESOURCE_RM_FLAGS = {
  node: valueFlag("NAME", "Remove only this node's amount"),
};

type ResourceRmArgs = Args<typeof RESOURCE_RM_FLAGS>;

export const resourceRm = command({
  name: "rm",
  summary: "Remove a named resource, or its amount on a node",
  operation: "Shares.SetResource",
  examples: ["nl resource rm db", "nl resource rm licence --node n1"],
  args: RESOURCE_RM_FLAGS,
  positionals: { name: "NAME", min: 1, max: 1 },
  run: (args, world) => {
    const [name, given] = [firstArgument(args), readNodeFlag(args)];
    const isWhole = given === "";
    return withClient({ args, world }, async (client) => {
      const node = await resolveNodeId(client, given);
      const what = isWhole ? `resource ${name}` : `amount of ${name} ${describeScope(node)}`;
      const { resources } = orFail(await client.listResources());
      const amounts = resources.find((one) => one.name === name)?.amounts ?? [];
      if (!amounts.some((one) => isWhole || one.node === node)) {
        throw nlFailure("not_found", `there is no ${what}`, "nl resource ls");
      }
      const changes = isWhole ? [] : [{ node, amount: undefined }];
      orFail(await client.setResource({ name, changes, replace: isWhole, dryRun: false }));
      world.err(`removed the ${what}\n`);
    });
  },
});

/** Empty for the cluster. An empty flag, as from an unset variable, must not select that. */
function readNodeFlag(args: ResourceRmArgs): string {
  const { node } = args;
  if (node === "") throw new UsageError("--node is empty", "omit it for the whole cluster");
  return node ?? "";
}

function describeScope(node: string): string {
  if (node === "") return "in the cluster";
  return node === "*" ? "on each node" : `on ${node}`;
}

const PRINTING: Printing<ResourcePool> = {
  columns: [
    { title: "RESOURCE", value: ({ name }) => name },
    { title: "NODE", value: ({ node }) => node || "(cluster)" },
    numeric("USED", ({ used, amount }) => `${used}/${amount}`),
    {
      title: "HELD BY",
      value: ({ holders }) => holders.map(({ jobId }) => jobId).join(","),
      shrinks: true,
    },
  ],
  name: ({ name }) => name,
};
