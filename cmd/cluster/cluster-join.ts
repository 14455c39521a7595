import { isLoopback } from "../../engine/model/node/is-loopback.ts";
import { integerFlag, switchFlag, valueFlag } from "../cli/args.ts";
import { command } from "../cli/command.ts";
import { durationFlag } from "../cli/input/duration-flag.ts";
import { orFail } from "../cli/nl-failure.ts";
import { asTyped, programName } from "../cli/program-name.ts";
import { UsageError } from "../cli/usage-error.ts";
import { usingClient } from "../connection/with-client.ts";
import { printRecord } from "../print/print.ts";
import { shortTime } from "../print/short-time.ts";
import { listenHint } from "../up/listen-host.ts";
import { joinAddresses, LOOPBACK_ONLY } from "./join-addresses.ts";

export const clusterJoin = command({
  name: "join",
  summary: "Create a join token and print the command to run on the new node",
  operation: "Cluster.CreateJoinToken",
  examples: [
    "nl cluster join",
    "nl cluster join --worker --uses 20",
    "nl cluster join --worker --temporary --uses 1000 --expires 30d",
    "nl cluster join --expires 24h --uses 2",
    "nl cluster join --revoke 01j9xk5a",
  ],
  args: {
    expires: valueFlag("TIME", "Lifetime of the token (default 1h)"),
    uses: integerFlag("Number of nodes that can join with the token (default 1)", {
      min: 1,
      max: 1_000,
    }),
    worker: switchFlag("Create a token for worker nodes, which do not vote or replicate the log"),
    temporary: switchFlag(
      "With --worker: the workers come and go, and are removed when they stay lost",
    ),
    revoke: valueFlag("TOKEN", "Revoke this join token"),
  },
  run: usingClient(async (client, { args, world }) => {
    const revoked = args.revoke;
    if (revoked !== undefined) {
      const [id = ""] = revoked.split(".");
      orFail(await client.revokeJoinToken(id));
      world.err(`token ${id} revoked\n`);
      return;
    }
    const lifetimeMillis = durationFlag("expires", args.expires ?? "1h");
    if (lifetimeMillis === 0) {
      throw new UsageError("--expires must be greater than zero", "for example: 10m, 1h");
    }
    const role = args.worker ? "worker" : "server";
    const temporary = args.temporary === true;
    if (temporary && role !== "worker") {
      throw new UsageError("only workers can be temporary", "add --worker");
    }
    const uses = args.uses ?? 1;
    const made = orFail(await client.createJoinToken({ lifetimeMillis, uses, role, temporary }));
    const addresses = joinAddresses(made.addresses);
    const line = `${programName(world.env)} ${joining({ ...made, addresses }, role)}`;
    const isLocal = addresses.every(isLoopback);
    if (isLocal) world.err(`! ${LOOPBACK_ONLY}; ${asTyped(listenHint(), world.env)}\n`);
    world.err(
      `run this on ${isLocal ? "the same" : "the new"} machine (see nl agent --help --all for its ` +
        "directory, address and labels):\n\n",
    );
    printRecord(
      { fields: [["", line]], data: { ...made, command: line }, name: made.token },
      { args, world },
    );
    const until = shortTime(made.expiresAt);
    world.err(
      `\nthe token can be used ${uses === 1 ? "once" : `${uses} times`} and expires ${until} ` +
        "UTC\n",
    );
  }),
});

const joining = (
  { token, addresses }: { readonly token: string; readonly addresses: readonly string[] },
  role: "server" | "worker",
): string =>
  `agent --join ${token} --addr ${addresses.join(",")}` +
  `${role === "worker" ? " --roles worker" : ""}`;
