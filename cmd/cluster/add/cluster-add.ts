import { SETTING_ARGS, SETTINGS_REPEAT } from "../../agent/settings/settings.ts";
import { command, switchFlag, valueFlag } from "../../cli/command.ts";
import { givenDuration } from "../../cli/input/duration-flag.ts";
import type { Invocation } from "../../cli/invocation.ts";
import { orFail } from "../../cli/nl-failure.ts";
import { asTyped } from "../../cli/program-name.ts";
import { EXIT_FAILED, EXIT_INTERRUPTED, reportError } from "../../cli/report-error.ts";
import { UsageError } from "../../cli/usage-error.ts";
import type { World } from "../../cli/world.ts";
import { expireMembers } from "../../connection/known-members.ts";
import { withClient } from "../../connection/with-client.ts";
import { dataRoot } from "../../data-root/data-root.ts";
import { targetedCluster } from "../../jobs/submit/remedy-hint.ts";
import { outputFormat, type Printing, printRows } from "../../print/print.ts";
import { describeTolerance } from "../cluster-members.ts";
import { type AddPlan, type AddResult, HostAddition } from "./host-addition.ts";
import { HostProgress } from "./host-progress.ts";
import type { NodeFlags } from "./messages.ts";
import { readNodeBinary } from "./node-binary.ts";
import { requireSsh } from "./open-host.ts";
import { checkDestination } from "./ssh-session.ts";
import { Turns } from "./turns.ts";

const HOSTS_MAX = 1_000;
const PARALLEL_HOSTS = 8;

/** Passed to the host, which validates them. */
const NODE_ARGS = {
  name: valueFlag("NODE", "Name of the new node (one host only)"),
  listen: valueFlag("HOST:PORT", "gRPC address of the new node (one host only)"),
  config: valueFlag("FILE", "Configuration file on the host"),
  ...SETTING_ARGS,
} as const;

export const clusterAdd = command({
  name: "add",
  summary: "Add machines to the cluster over SSH, or upgrade their nodes",
  operation: "Cluster.CreateJoinToken",
  examples: [
    "nl cluster add me@box",
    "nl cluster add --label gpu=a100 --allow gpus gpu1 gpu2",
    "nl cluster add --server root@two root@three",
    "nl cluster add --binary nl-linux-arm64 pi@raspberry",
  ],
  args: {
    server: switchFlag("Add servers, which vote, instead of worker nodes"),
    binary: valueFlag("FILE", "Binary of nl to install (default: this one)"),
    timeout: valueFlag("TIME", "Time for a node to run its test job (default 2m)"),
    ...NODE_ARGS,
  },
  repeat: SETTINGS_REPEAT,
  positionals: { name: "HOST", min: 1, max: HOSTS_MAX },
  run: runAdd,
});

async function runAdd(invocation: Invocation, world: World): Promise<number> {
  const hosts = [...new Set(invocation.positionals)];
  checkArguments(invocation, hosts);
  const format = outputFormat(invocation);
  const timeoutMillis = givenDuration("timeout", invocation.text("timeout") ?? "2m");
  requireSsh(world, "nl cluster join");
  const binary = await readNodeBinary(invocation.text("binary"));
  return withClient({ invocation, world }, async (client) => {
    // Fail before any host is contacted if the cluster is down.
    orFail(await client.listMembers());
    const plan: AddPlan = {
      client,
      world,
      binary,
      timeoutMillis,
      flags: nodeFlags(invocation),
      isServer: invocation.isSet("server"),
      progress: new HostProgress(world),
      logins: new Turns(world.errIsTerminal ? 1 : PARALLEL_HOSTS),
      serverRestarts: new Turns(1),
      claimed: new Set(),
    };
    const turns = new Turns(PARALLEL_HOSTS);
    const results = await Promise.all(
      hosts.map((host) => turns.take(() => new HostAddition(host, plan).run())),
    );
    printRows(results, PRINTING, { invocation, world });
    const errors = results.flatMap(({ error }) => error ?? []);
    for (const error of errors) reportError(error, world, format);
    if (plan.isServer) await reportServers(plan, invocation);
    if (errors.length === 0) return 0;
    return world.interrupted.aborted ? EXIT_INTERRUPTED : EXIT_FAILED;
  });
}

function checkArguments(invocation: Invocation, hosts: readonly string[]): void {
  for (const host of hosts) checkDestination(host);
  const single = ["name", "listen"].find((flag) => invocation.isGiven(flag));
  if (single !== undefined && hosts.length > 1) {
    throw new UsageError(`--${single} applies to one host`, "add the hosts one by one");
  }
  const roles = invocation.text("roles");
  if (roles !== null && (roles === "worker") === invocation.isSet("server")) {
    throw new UsageError(
      `--roles ${roles} ${roles === "worker" ? "cannot be used with" : "requires"} --server`,
    );
  }
}

const nodeFlags = (invocation: Invocation): NodeFlags =>
  Object.fromEntries(
    Object.keys(NODE_ARGS)
      .filter((name) => invocation.isGiven(name))
      .map((name) => [
        name,
        invocation.toggle(name) ?? invocation.text(name) ?? invocation.list(name),
      ]),
  );

async function reportServers({ client, world }: AddPlan, invocation: Invocation): Promise<void> {
  expireMembers(dataRoot(invocation.text("data"), world.env));
  const { settings = {} } = targetedCluster(invocation, world) ?? {};
  const names = Object.keys(settings).join(" ");
  if (names !== "")
    world.err(`! the settings of nl up are not copied; give them as flags: ${names}\n`);
  const { members } = orFail(await client.listMembers());
  const voters = members.filter(({ role }) => role === "voter" || role === "leader");
  world.err(`${asTyped(describeTolerance(voters.length), world.env)}\n`);
}

const PRINTING: Printing<AddResult> = {
  columns: [
    { title: "HOST", value: ({ host }) => host },
    { title: "NODE", value: ({ node }) => node ?? "-" },
    { title: "RESULT", value: ({ result }) => result },
  ],
  data: ({ host, node, result, error }) => ({
    host,
    node,
    result,
    failedStep: error?.step ?? null,
  }),
  name: ({ node }) => node ?? "",
};
